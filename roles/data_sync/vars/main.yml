---
data_sync_to: "{{ lookup('evnode.sequencer_ha.run_value', 'joiners_without_data') }}"
data_sync_takes: "{{ inventory_hostname in data_sync_to | map(attribute='name') }}"
data_sync_source: "{{ discovery_chain.seed_from }}"
data_sync_serves: "{{ inventory_hostname == data_sync_source }}"
data_sync_client: "{{ evnode_execution_client if evnode_copies_client else omit }}"
data_sync_stop: "{{ lookup('evnode.sequencer_ha.run_value', 'copy_stop') }}"
data_sync_unlinked_heights: "{{ lookup('evnode.sequencer_ha.run_value', 'unlinked_heights') }}"
data_sync_stops_sequencer: >-
  {{ evnode_copies and discovery_chain.state == 'single' and data_sync_source == evnode_sequencer_host
     and data_sync_to | length > 0 }}
