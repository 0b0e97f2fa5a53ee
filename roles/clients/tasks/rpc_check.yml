---
- name: Read the hosts
  ansible.builtin.include_tasks:
    file: read.yml
  when: clients_read is not defined

- name: Check the RPC port and the load balancers
  evnode.sequencer_ha.decide:
    about: check_rpc_address
  run_once: true
  register: clients_rpc_checked

- name: Show the changes of the RPC address
  ansible.builtin.debug:
    msg: "{{ clients_rpc_checked.lines }}"
  run_once: true
  when: clients_rpc_checked.lines | length > 0
