---
- name: Check the forwards, and wait up to 90 s for the peers to reconnect
  evnode.sequencer_ha.adopt:
    state: connected
    unit: "{{ evnode_unit }}"
  register: adopt_connected

- name: Report the repaired forwards
  ansible.builtin.debug:
    msg: "{{ adopt_connected.steps }}"
  when: adopt_connected.steps | length > 0
