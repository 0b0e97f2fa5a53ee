---
# Included, because a task that is skipped on the other members would overwrite their results.
- name: Restart the member and wait until it is in sync
  evnode.sequencer_ha.member:
    state: joined
    restart_reason: "{{ restart_predicted or restart_forced }}"
    members_down: "{{ restart_scope.down }}"
    leader_too: true
    successor: "{{ restart_gate.successor | default(omit) }}"
    program: "{{ restart_copy }}"
    program_sha256: "{{ restart_wanted_sha256 }}"
    allow_unguarded: "{{ evnode_allow_unguarded }}"
    has_run: "{{ restart_upgrade.has_run | default(false) }}"
    client: "{{ evnode_execution_client | default(omit, true) }}"
    client_sha256: "{{ restart_client_sha256 }}"
    chain_sha256: "{{ restart_chain_sha256 }}"
    chain_revert_s: "{{ restart_chain.activates_at | default(0) - now().timestamp() }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  register: restart_joined
  ignore_errors: true # revert.yml reports it
  when: >-
    restart_upgrades or restart_upgrades_client or restart_chain_sha256 | length > 0
    or inventory_hostname in restart_ordered.changed_members or not restart_reboots
