---
finalize_modes: [follower, raft] # a rollback needs the mode follower
finalize_leads: "{{ (verification_status | default({})).status.leader | default(false, true) }}"
finalize_changed: >-
  {{ (node_config_checked | default({})).states | default({}) | dict2items | selectattr('value.changes') | map(attribute='key') | list }}
# A member gets new settings only together with a restart that proves them, and that can be reverted.
finalize_is_unproven: >-
  {{ discovery_chain.state != 'single' and inventory_hostname in finalize_changed
     and inventory_hostname not in (restart_scope | default({})).selected | default([]) and recovery_rewritten is not defined }}
