---
# The Raft membership is fixed when a cluster is created. A membership change therefore rolls back to the single sequencer,
# and then creates a new cluster from the inventory.
- name: Check the inventory's settings for the new cluster
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: check.yml
  when: node_config_checked is not defined
- name: Check that a rollback is possible
  ansible.builtin.include_tasks:
    file: check.yml
# Also without any, which deletes the record of an earlier change that was abandoned.
- name: Record the removed members, in case this run is interrupted
  evnode.sequencer_ha.member_removal:
    state: removals_recorded
    cluster: "{{ rollback_cluster }}"
    taken_out: "{{ discovery_chain.taken_out }}"
  any_errors_fatal: true
  when: evnode_is_sequencer
- name: Reach the removed members
  ansible.builtin.import_tasks:
    file: add_removed.yml
# A removed member takes no part in the handover. As the leader, it would lose the transactions of its own clients.
- name: Transfer leadership away from a removed member
  evnode.sequencer_ha.member:
    state: leadership_transferred
    name: "{{ item.key }}"
    cluster: "{{ rollback_cluster | combine({'members': [rollback_removed]}, list_merge='append') }}"
    successor: "{{ evnode_sequencer_host }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
    environment: [] # a removed host gets no secret
  vars:
    rollback_removed:
      name: "{{ item.key }}"
      node_id: "{{ item.key }}"
      address: "{{ hostvars['evnode-old-' ~ item.key].ansible_host }}"
      raft_address: "{{ item.value }}"
  delegate_to: "evnode-old-{{ item.key }}"
  loop: "{{ discovery_chain.taken_out | dict2items }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # without it, run_once ends the run at an unreachable host
  failed_when: false # the handover then keeps the other members' clients away from it
  register: rollback_transferred
  when: >-
    ansible_play_hosts | map('extract', hostvars) | selectattr('rollback_status.status.leader', 'defined')
    | selectattr('rollback_status.status.leader') | list | length == 0
- name: Leave the old cluster
  ansible.builtin.include_tasks:
    file: main.yml
- name: Take the signing key from the removed members
  ansible.builtin.include_tasks:
    file: dismiss.yml
- name: Discover the members' state again
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.discovery
    rolespec_validate: false # the first play of this run has done it
