---
# The cluster to leave: where other members are to make a new one, that is not the one to be made.
rollback_cluster: "{{ discovery_chain.old or evnode_cluster }}"
# Where the stage finalize has run it has written how each member follows the chain, and the first sequencer kept its own files.
rollback_unprepared: >-
  {{ evnode_node.provisioned or discovery_chain.acting | map('extract', hostvars, ['discovery_self', 'sequencer', 'final'])
     | reject | length > 0 }}
# After a failed cutover, the sequencer restarts exactly what ran before: the inventory's settings may be the cause.
rollback_modes: "{{ ['single', 'follower'] if evnode_is_sequencer and raft_bootstrap_outcome is not defined else ['follower'] }}"
