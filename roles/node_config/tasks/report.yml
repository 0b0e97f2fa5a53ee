---
- name: Read the configuration again
  ansible.builtin.import_tasks:
    file: read.yml

- name: List the restarted members and the pending restarts
  evnode.sequencer_ha.decide:
    about: config_applied
    needs: { checked: node_config_checked }
  run_once: true
  register: node_config_applied

- name: Show the restarted members and the pending restarts
  ansible.builtin.debug:
    msg: "{{ node_config_applied.lines }}"
  run_once: true
  when: node_config_applied.lines | length > 0
