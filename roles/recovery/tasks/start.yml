---
# The files on disk come first, because an outage is no time for new settings. But they may be what stops the node.
- name: Start the member # noqa: ignore-errors the next tasks report a failure, or retry
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.restart
    tasks_from: join.yml
  ignore_errors: true

- name: Fail if a member could not be started
  ansible.builtin.fail:
    msg: "{{ restart_rejoined.msg }}"
  when:
    - restart_rejoined is failed
    - (node_config_checked | default({})).states[inventory_hostname].changes | default([]) | length == 0

- name: Start the member with the settings in the inventory
  ansible.builtin.include_tasks:
    file: start_again.yml
  when: restart_rejoined is failed
