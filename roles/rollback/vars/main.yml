---
# The cluster to leave. In a membership change, evnode_cluster is already the new one.
rollback_cluster: "{{ discovery_chain.old or evnode_cluster }}"
# After a failed cutover, the sequencer restarts exactly what ran before: the inventory's settings may be the cause.
rollback_modes: "{{ ['single', 'follower'] if evnode_is_sequencer and raft_bootstrap_outcome is not defined else ['follower'] }}"
