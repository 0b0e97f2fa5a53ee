---
- name: Delete the upload of the chain file, and the previous file
  evnode.sequencer_ha.member_chain_file:
    state: cleaned_up
    client: "{{ evnode_execution_client }}"
  timeout: 300
  when: inventory_hostname in restart_chain.uploads + restart_chain.leftovers and not ansible_check_mode
