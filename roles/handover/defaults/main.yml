---
handover_to: cluster # or single
handover_cluster: "{{ evnode_cluster }}"
handover_members: "{{ handover_cluster.members }}"
handover_floor: 0 # the highest block that is known to exist
handover_trust: false # continue from the sequencer's block store, without the other members' confirmation
handover_planned: false # abort a rollback if the target's execution client keeps an abandoned block
