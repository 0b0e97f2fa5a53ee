---
# Whether this member has to get new blocks. An interrupted resume may already have started it.
maintenance_is_resumed: >-
  {{ inventory_hostname not in maintenance_plan.unwritable and (inventory_hostname in raft_bootstrap_recovery.start
     or (raft_bootstrap_outage.report.runs and raft_bootstrap_outage.report.mode == 'raft')) }}
