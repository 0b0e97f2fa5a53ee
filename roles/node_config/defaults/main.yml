---
# The planned or running cluster. By default, the files are those for its first start.
node_config_cluster: "{{ evnode_cluster }}"
node_config_modes: "{{ ['single', 'follower', 'raft'] if evnode_is_sequencer else ['follower', 'raft'] }}"
node_config_stage: first
node_config_after_restart: false # whether this run has restarted every node
node_config_previous: false # whether to keep the settings from before this run
node_config_da_start_height: 0
node_config_keep_time: false # whether the running node needs no restart for the new files
# Whether invalid settings fail the run. They must not keep it from starting stopped members.
node_config_strict: "{{ discovery_chain.starting | length == 0 }}"
