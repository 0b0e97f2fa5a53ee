---
# The members whose node main.yml could not start.
recovery_unstarted: >-
  {{ recovery_plan.start | map('extract', hostvars) | selectattr('recovery_started.failed', 'defined')
     | selectattr('recovery_started.failed') | map(attribute='inventory_hostname') | list }}
