---
- name: Compare the configuration with the inventory
  evnode.sequencer_ha.decide:
    about: config
    needs: { chain: discovery_chain }
    values:
      strict: "{{ node_config_strict | bool }}"
  run_once: true
  register: node_config_checked

- name: Show the configuration changes
  ansible.builtin.debug:
    msg: "{{ node_config_checked.lines }}"
  run_once: true
  when: node_config_checked.lines | length > 0
