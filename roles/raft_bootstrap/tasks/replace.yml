---
- name: Write the cluster membership to the new member's Raft log
  ansible.builtin.include_tasks:
    file: prepare.yml
  when: evnode_joins

- name: Read the other members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  when: not evnode_joins

- name: Check that enough members have all committed Raft entries
  evnode.sequencer_ha.decide:
    about: check_replacement
  run_once: true

- name: Start the new member
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: join.yml
  when: evnode_joins and not ansible_check_mode
