---
- name: Report where the old data is
  ansible.builtin.debug:
    msg: >-
      The old data of {{ inventory_hostname }} is in {{ rebuild_emptied.moved.values() | join(' and ') }}. Delete it when
      you no longer need it, and never move it back: the member would vote with an outdated Raft log.
  when: evnode_joins and rebuild_emptied.moved | length > 0

- name: Update the member's execution client
  ansible.builtin.include_tasks:
    file: client_binary.yml
  when:
    - evnode_copies and hostvars[discovery_chain.joining[0]].rebuild_emptied.is_empty
    - evnode_node.execution | default(none, true) is not none

- name: Give the members the cluster's chain rules
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: missing_rules.yml
  when: discovery_chain.execution_rpc | length > 0

- name: Copy the chain data
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.data_sync
    tasks_from: copy.yml
  vars:
    data_sync_to: "{{ evnode_cluster.members | selectattr('name', 'in', discovery_chain.joining) | list }}"
    data_sync_stop: "{{ rebuild_plan.stop }}"
  when: evnode_copies and hostvars[discovery_chain.joining[0]].rebuild_emptied.is_empty

- name: Start the node as a full node
  evnode.sequencer_ha.member_unit:
    state: following
  when: evnode_joins

- name: Wait for the member to catch up
  evnode.sequencer_ha.follow_progress:
    unit: "{{ evnode_unit }}"
    target_height: "{{ rebuild_plan.height }}"
    target_hash: "{{ rebuild_plan.hash }}"
    timeout: "{{ evnode_follow_timeout }}"
  timeout: "{{ evnode_follow_timeout | int + 300 if evnode_follow_timeout | int > 0 else 0 }}"
  when: evnode_joins

- name: Join the member to the cluster
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.raft_bootstrap
    tasks_from: replace.yml

- name: Report the result of the rebuild
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }} was rebuilt and is in sync. Its peer ID is unchanged."
  when: evnode_joins
