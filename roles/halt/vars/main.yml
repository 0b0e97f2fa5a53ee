---
# Whether this member has to get new blocks. An interrupted resume may already have started it.
halt_is_resumed: >-
  {{ inventory_hostname not in halt_plan.unwritable and (inventory_hostname in recovery_plan.start
     or (recovery_outage.report.runs and recovery_outage.report.mode == 'raft')) }}
