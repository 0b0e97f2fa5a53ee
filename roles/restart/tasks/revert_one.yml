---
- name: Restart the member and wait until it is in sync
  evnode.sequencer_ha.member:
    state: joined
    members_down: "{{ restart_scope.down }}"
    leader_too: true
    successor: "{{ restart_gate.successor | default(omit) }}"
    client: "{{ evnode_execution_client if inventory_hostname in restart_revert.clients | combine(restart_revert.chains) else omit }}"
    client_sha256: "{{ restart_revert.clients[inventory_hostname] | default('') }}"
    chain_sha256: "{{ restart_revert.chains[inventory_hostname] | default('') }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  register: restart_restored
  ignore_errors: true # revert.yml reports it, after the first error

- name: Delete the execution client's failed binary
  evnode.sequencer_ha.member_binary:
    state: client_upgrade_completed
    client: "{{ evnode_execution_client }}"
    client_sha256: "{{ restart_revert.clients[inventory_hostname] }}"
  timeout: 300
  when: inventory_hostname in restart_revert.clients and restart_restored is not failed
