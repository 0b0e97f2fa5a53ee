---
# The binary is copied to one member at a time, so that a broken one never reaches the others.
- name: Copy the new binary to the member
  ansible.builtin.copy:
    src: "{{ evnode_program }}"
    dest: "{{ restart_copy }}"
    owner: root
    group: root
    mode: "0700"
  when: restart_upgrades and not restart_from_url
- name: Download the new binary on the member
  ansible.builtin.get_url:
    url: "{{ evnode_program }}"
    checksum: "sha256:{{ restart_sha256 }}"
    dest: "{{ restart_copy }}"
    owner: root
    group: root
    mode: "0700"
  timeout: 1800
  when: restart_upgrades and restart_from_url
- name: Check the ev-node version of the new binary
  evnode.sequencer_ha.member:
    state: binary_checked
    program: "{{ restart_copy }}"
    program_sha256: "{{ restart_sha256 }}"
  when: restart_upgrades
- name: Transfer leadership before the reboot
  evnode.sequencer_ha.member:
    state: leadership_transferred
    successor: "{{ restart_gate.successor | default(omit) }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  when: restart_reboots
- name: Write the member's new configuration
  ansible.builtin.include_tasks:
    file: write.yml
  vars:
    node_config_da_start_height: "{{ restart_scope.frozen[inventory_hostname] | default(0) }}"
  when: restart_predicted | length > 0 or restart_repairs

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
    client: "{{ evnode_execution_client | default(omit, true) }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  register: restart_joined
  ignore_errors: true # revert.yml reports it
  when: restart_upgrades or inventory_hostname in restart_ordered.changed_members or not restart_reboots
- name: Reboot the host and wait until the member is in sync
  ansible.builtin.include_tasks:
    file: boot.yml
  when: restart_reboots and restart_joined is not failed

- name: Wait for the DA-included height
  ansible.builtin.include_tasks:
    file: repair_da.yml
  when: restart_repairs and restart_joined is not failed

- name: Show the progress
  ansible.builtin.debug:
    msg: "{{ ansible_loop.index }} of {{ ansible_loop.length }}: {{ inventory_hostname }} is back in sync."
  vars:
    stage_progress: true
  when: restart_joined is not failed
