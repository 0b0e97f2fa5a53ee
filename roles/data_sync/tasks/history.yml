---
# A joiner has a block that is not the parent of its next block. It is on a fork, unless it got that block from the sequencer.
- name: Read the same blocks on the sequencer
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    heights: "{{ data_sync_unlinked_heights }}"
    ask_raft: false
  register: data_sync_reference
  timeout: 300
  when: evnode_is_sequencer

- name: Check that the new member has the sequencer's blocks
  ansible.builtin.assert:
    that:
      - data_sync_reference_headers.get(item.key, {}).get('header_digest') == item.value
    fail_msg: >-
      {{ inventory_hostname }} holds a different history: its block {{ item.key }} is not the parent of the next block,
      and does not match the sequencer's. On {{ inventory_hostname }}, run `systemctl stop {{ evnode_unit }}.service`.
      Then run the playbook again with -e evnode_seed=copy, which replaces the block store of a stopped joiner.
    quiet: true
  loop: "{{ data_sync_progress.unlinked_blocks | default({}) | dict2items }}"
  loop_control:
    label: "block {{ item.key }}"
  vars:
    data_sync_reference_headers: "{{ hostvars[evnode_sequencer_host].data_sync_reference.status.headers }}"
