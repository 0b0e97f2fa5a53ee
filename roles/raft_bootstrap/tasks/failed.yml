---
- name: Restore the sequencer's original unit
  evnode.sequencer_ha.member:
    state: unmanaged
  when: raft_bootstrap_outcome.verdict == 'aborted' and evnode_is_sequencer and not evnode_node.provisioned

- name: Roll back to the single sequencer
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.rollback
    tasks_from: after_cutover.yml
  when: raft_bootstrap_outcome.verdict == 'unhealthy'

- name: Report the failure
  ansible.builtin.fail:
    msg: "{{ raft_bootstrap_outcome.sentence }}"
  run_once: true
