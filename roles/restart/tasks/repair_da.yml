---
# At every later start, the node would read the DA layer from that height again.
- name: Remove da.start_height from the member's files (no restart)
  ansible.builtin.include_tasks:
    file: write.yml
  vars:
    node_config_keep_time: true

- name: Wait for the member's DA-included height to catch up
  evnode.sequencer_ha.member:
    state: da_caught_up
    timeout: "{{ evnode_block_timeout }}"
