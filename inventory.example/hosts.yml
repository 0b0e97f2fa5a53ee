---
# The current sequencer and the new members. The total must be odd, and at least three.
# Settings are in group_vars/evnode_members.yml, which takes precedence over group variables in this file.
all:
  children:
    evnode_members:
      children:
        evnode_sequencer:
          hosts:
            node-1:
              ansible_host: 10.0.0.1
        evnode_joiners: # add two more hosts to tolerate two failures
          hosts:
            node-2:
              ansible_host: 10.0.0.2
            node-3:
              ansible_host: 10.0.0.3
