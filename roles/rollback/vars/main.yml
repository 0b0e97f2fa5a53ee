---
# The cluster to leave. In a membership change, evnode_cluster is already the new one.
rollback_cluster: "{{ discovery_chain.old or evnode_cluster }}"
# The inventory's members, without those in evnode_rollback_lost.
rollback_members: "{{ evnode_cluster.members | map(attribute='name') | list }}"
# After a failed cutover, block production has stopped, so no check refuses the rollback.
rollback_can_be_refused: "{{ rollback_cause != 'failed_cutover' }}"
rollback_repairs_da: "{{ rollback_cause == 'requested' and (evnode_repair_da | bool or rollback_check.repairs_da) }}"
# After a failed cutover, the sequencer restarts exactly what ran before: the inventory's settings may be the cause.
rollback_modes: "{{ ['single', 'follower'] if evnode_is_sequencer and rollback_cause != 'failed_cutover' else ['follower'] }}"
