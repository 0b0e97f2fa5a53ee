---
# New members come from addresses that the rules of the running cluster do not accept yet.
- name: Read the members' source addresses
  ansible.builtin.import_tasks:
    file: read.yml
  vars:
    raft_ports_may_fail: true # preflight says why a host cannot be read

- name: Add the new members to the Raft firewall
  evnode.sequencer_ha.member:
    state: admitting
    addresses: "{{ raft_ports_compared.addresses[inventory_hostname] }}"
  register: raft_ports_admitted
  ignore_errors: true # preflight has a verdict for a port that is closed
