---
- name: Inspect the client path
  ignore_errors: true # noqa: ignore-errors the stages then run, and report the cause
  block:
    - name: Read the hosts
      ansible.builtin.import_tasks:
        file: read.yml

    - name: Compare the proxy and the peers with the inventory
      evnode.sequencer_ha.client_path:
        state: inspected
      timeout: 300
      register: clients_inspected
