---
- name: Estimate the source's stop and disk space
  evnode.sequencer_ha.store_copy:
    state: estimated
    profile: "{{ evnode_node }}"
    client: "{{ evnode_execution_client | default(omit, true) }}"
    stop: "{{ rebuild_plan.stop }}"
  register: rebuild_estimated
  when: inventory_hostname == discovery_chain.seed_from

- name: Check the member's disk space for the execution client's data
  evnode.sequencer_ha.store_copy:
    state: fits
    profile: "{{ evnode_node }}"
    client: "{{ evnode_execution_client }}"
    client_bytes: "{{ hostvars[discovery_chain.seed_from].rebuild_estimated.client_bytes }}"
  when: evnode_joins and evnode_execution_client | length > 0

- name: Test the ports of the copy
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.data_sync
    tasks_from: probe.yml

- name: Show the estimate
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }}: {{ rebuild_estimated.estimate }}"
  when: inventory_hostname == discovery_chain.seed_from and ansible_check_mode # a real run shows it before the copy
