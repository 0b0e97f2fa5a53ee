---
# On one member only, so that nothing of a program that turns out to be broken is left on the others.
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
    state: inspected
    program: "{{ restart_copy }}"
    program_sha256: "{{ restart_sha256 }}"
  when: restart_upgrades
- name: Transfer leadership before the reboot
  evnode.sequencer_ha.member:
    state: relieved
    successor: "{{ groups['evnode_members'] | reject('eq', restart_member) | first }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_patience }}"
  when: evnode_reboot | bool
- name: Restart the member and wait for the sync
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.raft_bootstrap
    tasks_from: join.yml
  vars:
    raft_bootstrap_leader_too: true
    raft_bootstrap_program: "{{ restart_copy }}"
    raft_bootstrap_program_sha256: "{{ restart_sha256 if evnode_program | length > 0 else '' }}"
  when: restart_upgrades or not evnode_reboot | bool
- name: Reboot the host and wait for the sync
  ansible.builtin.include_tasks:
    file: boot.yml
  when: evnode_reboot | bool
