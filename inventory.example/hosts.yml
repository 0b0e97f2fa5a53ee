---
# Set your own names and addresses. The number of members must be odd, and at least three.
# If ansible_host is not the address at which the members reach each other, also set evnode_address for that host.
# Settings are in group_vars/evnode_members.yml, which takes precedence over group variables in this file.
all:
  children:
    evnode_members:
      children:
        evnode_sequencer: # the host that produces blocks today
          hosts:
            node-1:
              ansible_host: 10.0.0.1
        evnode_joiners: # the new members; add two more to tolerate two failures
          hosts:
            node-2:
              ansible_host: 10.0.0.2
            node-3:
              ansible_host: 10.0.0.3
    # Optional: hosts that give clients one RPC address, on port 8545. They get HAProxy, and must not be members.
    # evnode_load_balancers:
    #   hosts:
    #     lb-1:
    #       ansible_host: 10.0.0.4
