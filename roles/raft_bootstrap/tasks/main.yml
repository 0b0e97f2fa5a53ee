---
- name: Skip the handover in check mode
  ansible.builtin.meta: end_play
  when: ansible_check_mode

- name: Cut over to the cluster
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.handover

- name: Evaluate the handover results
  evnode.sequencer_ha.decide:
    about: cutover_outcome
    values:
      rollback: "{{ rollback_outcome | default({}) }}"
  run_once: true
  register: raft_bootstrap_outcome

- name: Report the result of the cutover
  ansible.builtin.debug:
    msg: "{{ raft_bootstrap_outcome.summary }}"
  run_once: true
  when: raft_bootstrap_outcome.verdict == 'healthy' # a failure is reported below, with its consequence

- name: Recover from a failed cutover
  ansible.builtin.include_tasks:
    file: failed.yml
  when: raft_bootstrap_outcome.verdict != 'healthy'

- name: Start the members that missed the cutover
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: join.yml
  when: inventory_hostname in raft_bootstrap_outcome.stragglers
