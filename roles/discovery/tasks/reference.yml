---
- name: Report which member acts as the sequencer host
  ansible.builtin.debug:
    msg: "{{ discovery_reference.notice }}"

# Only the sequencer host is read in full. Included, because a skipped task would overwrite the first reading.
- name: Read the node's settings again as the source for other members
  ansible.builtin.include_tasks:
    file: read.yml
  when: discovery_self.sequencer is defined
