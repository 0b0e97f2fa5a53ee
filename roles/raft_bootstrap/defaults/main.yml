---
raft_bootstrap_to: cluster # or single
raft_bootstrap_cluster: "{{ evnode_cluster }}"
raft_bootstrap_members: "{{ raft_bootstrap_cluster.members }}"
raft_bootstrap_floor: 0 # the highest block that is known to exist
raft_bootstrap_trust: false # continue from the sequencer's block store, without the other members' confirmation
raft_bootstrap_planned: false # abort a rollback if the target's execution client keeps an abandoned block
raft_bootstrap_tries_again: false # a later stage restores the files of a member that fails to start, and reports it
