---
- name: Stop the server of an interrupted copy
  evnode.sequencer_ha.store_copy:
    state: closed
    profile: "{{ evnode_node }}"
    client: "{{ data_sync_client }}"
  changed_when: false # the copy would replace it
  when: data_sync_serves

- name: Open the ports of the copy
  evnode.sequencer_ha.probe_ports:
    state: present
    address: "{{ evnode_me.address }}"
    ports: "{{ lookup('evnode.sequencer_ha.run_value', 'copy_source_endpoints') | map(attribute='port') | list }}"
  timeout: 300
  register: data_sync_listener
  when: data_sync_serves

- name: Connect to the ports of the copy
  evnode.sequencer_ha.rtt_info:
    peers: []
    endpoints: "{{ lookup('evnode.sequencer_ha.run_value', 'copy_source_endpoints') }}"
  timeout: 300
  register: data_sync_probed
  when: evnode_joins

- name: Close the ports of the copy
  evnode.sequencer_ha.probe_ports:
    state: absent
  timeout: 300
  when: data_sync_serves

- name: Check the ports of the copy
  evnode.sequencer_ha.decide:
    about: check_copy_ports
  run_once: true
