---
- name: Test the client path between the members
  ignore_errors: true # noqa: ignore-errors other checks report a host that cannot be read
  block:
    - name: Read the hosts
      ansible.builtin.import_tasks:
        file: read.yml

    - name: Connect to the other members' client ports
      evnode.sequencer_ha.client_path:
        state: probed
      timeout: 300
      register: clients_probed
