---
# The members whose node outage.yml could not start.
raft_bootstrap_unstarted: >-
  {{ raft_bootstrap_recovery.start | map('extract', hostvars) | selectattr('raft_bootstrap_started.failed', 'defined')
     | selectattr('raft_bootstrap_started.failed') | map(attribute='inventory_hostname') | list }}
