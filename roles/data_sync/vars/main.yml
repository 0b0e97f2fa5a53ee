---
# A joiner is switched to follow only once its copy is complete, so a running follower needs no copy. The operator stops
# a follower to have its block store replaced.
data_sync_joiners: "{{ discovery_chain.joining | map('extract', hostvars, ['discovery_self', 'sequencer']) | list }}"
data_sync_following: >-
  {{ dict(discovery_chain.joining | zip(data_sync_joiners)) | dict2items | selectattr('value.mode', 'eq', 'follower')
     | rejectattr('value.active_state', 'in', ['inactive', 'failed']) | map(attribute='key') | list }}
data_sync_to: >-
  {{ evnode_cluster.members | selectattr('name', 'in', discovery_chain.joining)
     | rejectattr('name', 'in', data_sync_following) | list }}
data_sync_takes: "{{ inventory_hostname in data_sync_to | map(attribute='name') }}"
data_sync_source: "{{ discovery_chain.seed_from }}"
data_sync_serves: "{{ inventory_hostname == data_sync_source }}"
data_sync_client: "{{ evnode_execution_client | default(omit, true) }}"
data_sync_pause: "{{ 180 if evnode_execution_client else 60 }}" # an execution client is slow to close its database
data_sync_unlinked_heights: >-
  {{ discovery_chain.joining | map('extract', hostvars, ['data_sync_progress', 'unlinked_blocks']) | select('defined')
     | map('list') | flatten | map('int') | unique | list }}
