---
- name: Remove the leftovers of an earlier cluster
  evnode.sequencer_ha.member_removal:
    state: cleaned_up
    keep_staged: true
  when: evnode_joins and discovery_self.sequencer.mode != 'absent'

- name: Gather the configuration inputs
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: sources.yml
  when: not evnode_sources_known
- name: Write the full node configuration
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
  vars:
    node_config_modes: [follower]
  when: evnode_joins

- name: Close the new hosts' client ports
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: close.yml
  when: "'proxy' in evnode_client_parts"

# New clients get their peers before their nodes start. The proxy has to precede a checkpoint of the sequencer.
- name: Prepare the client path
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: "{{ 'main' if data_sync_stops_sequencer else 'peers' }}"
  vars:
    clients_only_joiners: true
  when: "'peers' in evnode_client_parts or ('proxy' in evnode_client_parts and data_sync_stops_sequencer)"

- name: Give the members the cluster's chain rules
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: missing_rules.yml
  when: discovery_chain.execution_rpc | length > 0 and discovery_chain.joining | length > 0 and not ansible_check_mode

- name: Copy the chain data
  ansible.builtin.include_tasks:
    file: copy.yml
  when: evnode_copies and data_sync_to | length > 0 and not ansible_check_mode

- name: Start the node as a full node
  evnode.sequencer_ha.member_unit:
    state: following
  # In check mode the files of a new host were predicted, not written.
  when: evnode_joins and not (ansible_check_mode and node_config_written is changed)

- name: Wait for the new member to catch up
  evnode.sequencer_ha.follow_progress:
    unit: "{{ evnode_unit }}"
    target_height: "{{ evnode_node.node.height | default(0, true) }}"
    target_hash: "{{ evnode_node.node.hash | default('', true) }}"
    timeout: "{{ evnode_follow_timeout }}"
    new_member: true
  register: data_sync_progress
  timeout: "{{ evnode_follow_timeout | int + 300 if evnode_follow_timeout | int > 0 else 0 }}"
  when: evnode_joins and not ansible_check_mode

- name: Compare the new members' history with the sequencer's
  ansible.builtin.include_tasks:
    file: history.yml
  when: data_sync_unlinked_heights | length > 0
