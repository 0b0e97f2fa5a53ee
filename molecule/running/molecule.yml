---
# A running cluster: upgrade, reboot, alerts, and hosts that are changed by other tools, restored, or off.
verifier:
  name: testinfra
  directory: .
