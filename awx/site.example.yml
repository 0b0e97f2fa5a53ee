# Copy this file to site.yml, and edit it.
---
awx_organization: Default
awx_scm_url: https://git.example.com/sequencer_ha.git # your copy of this repository
awx_scm_branch: main # or a commit
awx_scm_credential: "" # the name of a Source Control credential, if the repository needs one
awx_image: registry.example.com/evnode-sequencer-ha:2 # built from execution-environment.yml

awx_inventory: evnode
awx_inventory_path: inventory # in the repository; "" keeps an inventory that you maintain in AWX

# Names of what you have created in AWX.
awx_credentials: [evnode ssh] # a Machine credential, and a Vault credential if the inventory needs one
awx_notifications: [] # notification templates, for a failed status or backup

# The SSH host keys of all members and load balancers, as in a known_hosts file.
awx_known_hosts: |
  10.0.0.1 ssh-ed25519 <key>
