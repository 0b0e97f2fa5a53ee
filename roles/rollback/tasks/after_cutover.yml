---
- name: Report the reason for the automatic rollback
  ansible.builtin.debug:
    msg: "The new cluster did not produce a block in time, so this run rolls back to the single sequencer: {{ rollback_reason }}"
  run_once: true
- name: Discover the members' state again
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.discovery
    rolespec_validate: false # the first play of this run has done it
- name: Read the members' blocks
  ansible.builtin.include_tasks:
    file: check.yml
# A node that keeps crashing cannot confirm the last block. Its Raft log can, once the cluster has no quorum any more.
- name: Check the Raft logs of joiners that keep crashing
  when: rollback_check.crashing | length > 0
  block:
    - name: Take the joiners out of the new cluster
      evnode.sequencer_ha.member_unit:
        state: following
        cluster: "{{ rollback_cluster }}"
      register: rollback_withdrawn
      ignore_errors: true # the node may not start, and the next task reads the mode
      when: not evnode_is_sequencer
    - name: Read the members' blocks again
      ansible.builtin.include_tasks:
        file: check.yml
- name: Leave the new cluster
  ansible.builtin.include_tasks:
    file: main.yml
- name: Report that the migration was rolled back
  ansible.builtin.fail:
    msg: "The migration was rolled back, and the single sequencer is producing blocks. Cause: {{ rollback_reason }}."
  run_once: true
