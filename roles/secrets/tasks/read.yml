---
# The contents stay in the controller's memory. They are registered and masked, but never set as a fact or written to disk.
- name: Read signer, passphrase, JWT, genesis and environment files
  evnode.sequencer_ha.secret_files:
    state: read
    paths: "{{ discovery_chain.secret_sources }}"
    root_paths: "{{ discovery_chain.secret_root_paths }}"
    user: "{{ evnode_node.user }}"
    group: "{{ evnode_node.group }}"
  register: secrets_read
  no_log: true # the module refuses anything else
  when: evnode_is_sequencer
