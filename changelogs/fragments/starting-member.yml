---
bugfixes:
  - The playbook ``resume`` could wait on the wrong port of a starting member, and then report that it had not rejoined the cluster.
