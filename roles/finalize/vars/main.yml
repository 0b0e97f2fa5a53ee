---
finalize_modes: [follower, raft] # a rollback needs the mode follower
finalize_leads: "{{ (verification_status | default({})).status.leader | default(false, true) }}"
