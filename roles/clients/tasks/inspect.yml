---
- name: Inspect the client path
  ignore_errors: true # noqa: ignore-errors the stages then run, and report the cause
  block:
    - name: Read the hosts
      ansible.builtin.include_tasks:
        file: read.yml
      when: clients_read.host is not defined # the plan has just read them

    - name: Compare the proxy and the peers with the inventory
      evnode.sequencer_ha.client_path:
        state: inspected
      timeout: 300
      register: clients_inspected
