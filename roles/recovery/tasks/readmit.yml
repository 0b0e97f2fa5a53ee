---
# A member with a new Raft log votes for any candidate, like a replacement.
- name: Read the other members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  when: inventory_hostname not in recovery_lost.members

- name: Check that enough members have all committed Raft entries
  evnode.sequencer_ha.decide:
    about: check_readmission
  run_once: true

- name: Write a new Raft log
  evnode.sequencer_ha.member_raft:
    state: readmitted
  when: inventory_hostname in recovery_lost.members

- name: Start the member
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: join.yml
  when: inventory_hostname in recovery_lost.members and not ansible_check_mode
