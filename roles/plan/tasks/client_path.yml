---
# Without preflight, it is unknown which ports the proxy has, and whether a proxy or peers are possible at all.
- name: Read the client path of the reachable members
  when: inventory_hostname not in discovery_chain.down
  ignore_errors: true # noqa: ignore-errors the stage clients reports the cause
  block:
    - name: Read the hosts
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.clients
        tasks_from: read.yml
        rolespec_validate: false
