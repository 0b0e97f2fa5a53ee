---
# On one member only, so that nothing of a program that turns out to be broken is left on the others.
- name: Copy the new program to this member
  ansible.builtin.copy:
    src: "{{ evnode_program }}"
    dest: "{{ restart_copy }}"
    owner: root
    group: root
    mode: "0700"
  when: restart_upgrades and not restart_from_url
- name: Download the new program to this member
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
- name: Have another member lead before this host boots
  evnode.sequencer_ha.member:
    state: relieved
    successor: "{{ groups['evnode_members'] | reject('eq', restart_member) | first }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_patience }}"
  when: evnode_reboot | bool
- name: Restart this member, and wait until it follows
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.raft_bootstrap
    tasks_from: join.yml
  vars:
    raft_bootstrap_leader_too: true
    raft_bootstrap_program: "{{ restart_copy }}"
    raft_bootstrap_program_sha256: "{{ restart_sha256 if evnode_program | length > 0 else '' }}"
  when: restart_upgrades or not evnode_reboot | bool
- name: Boot this host, and wait until its member follows
  ansible.builtin.include_tasks:
    file: boot.yml
  when: evnode_reboot | bool
