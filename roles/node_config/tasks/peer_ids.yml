---
- name: Read the peer ID from the node key
  evnode.sequencer_ha.peer_id_info:
    node_key: "{{ evnode_node.home }}/config/node_key.json"
    user: "{{ evnode_node.user }}"
    rpc_address: "{{ evnode_node.rpc_address if evnode_is_sequencer else omit }}"
  timeout: 300
  register: node_config_peer
  # Also on the sequencer, whose running node may use another key than the one in its key file. Preflight checks that too.
  when: not evnode_peer_ids[inventory_hostname] or evnode_is_sequencer and discovery_chain.state == 'single' and preflight_result is not defined

- name: Check that no two members share a peer ID
  ansible.builtin.assert:
    that:
      - evnode_peer_ids.values() | unique | length == evnode_peer_ids | length
    fail_msg: >-
      Each member needs a unique peer ID, but the IDs are {{ evnode_peer_ids | to_json }}. {{ node_config_remedy }}
    quiet: true
  vars:
    node_config_silent: "{{ evnode_peer_ids | dict2items | rejectattr('value') | map(attribute='key') | join(', ') }}"
    node_config_remedy: >-
      {{ 'Make ' ~ node_config_silent ~ ' reachable, or remove permanently lost hosts from the inventory, and run again.'
         if node_config_silent else
         'A node key was copied. Remove ' ~ evnode_node.home ~ '/config/node_key.json on all but one member, and run again.' }}
  run_once: true
  when: not ansible_check_mode # check mode does not create the keys of new hosts
