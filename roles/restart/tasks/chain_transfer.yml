---
- name: Read the cluster's chain file
  evnode.sequencer_ha.member_chain_file:
    state: exported
    client: "{{ evnode_execution_client }}"
    chain_sha256: "{{ restart_chain_transfer.sha256 }}"
  timeout: 300
  register: restart_chain_exported
  when: inventory_hostname == restart_chain_transfer.source

- name: Copy the chain file to the member
  evnode.sequencer_ha.member_chain_file:
    state: staged
    client: "{{ evnode_execution_client }}"
    chain_sha256: "{{ restart_chain_transfer.sha256 }}"
  timeout: 600
  register: restart_chain_staged
  when: inventory_hostname in restart_chain_transfer.uploads
