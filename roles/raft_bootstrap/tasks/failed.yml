---
- name: Restore the sequencer's original unit
  evnode.sequencer_ha.member_removal:
    state: unmanaged
  when: raft_bootstrap_outcome.verdict == 'aborted' and evnode_is_sequencer and not evnode_node.provisioned

- name: Remove the guard and the Raft firewall # noqa: ignore-errors
  evnode.sequencer_ha.member_services:
    state: unguarded
    watch_port: "{{ evnode_http_port }}"
  ignore_errors: true # neither affects a node without Raft, and the cause of the abort matters more
  when: raft_bootstrap_outcome.verdict == 'aborted'

- name: Roll back to the single sequencer
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.rollback
    tasks_from: after_cutover.yml
  vars:
    rollback_cause: failed_cutover
    rollback_reason: "{{ raft_bootstrap_outcome.reason }}"
    lock_may_be_lost: true
  when: raft_bootstrap_outcome.verdict == 'unhealthy'

- name: Report the failure
  ansible.builtin.fail:
    msg: "{{ raft_bootstrap_outcome.sentence }}"
  run_once: true
