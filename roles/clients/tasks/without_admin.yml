---
# It also runs directly after a cutover, so it must not depend on discovery having found a cluster.
- name: Find the leader
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml

- name: Determine the order of the restarts
  evnode.sequencer_ha.decide:
    about: plan_admin_removal
  run_once: true
  register: clients_admin_removal

- name: Remove the admin API from the execution client's unit
  evnode.sequencer_ha.client_path:
    state: admin_removed
  when: inventory_hostname in clients_admin_removal.order

- name: Check that the node and its execution client can start
  evnode.sequencer_ha.member:
    state: restart_checked
    client: "{{ evnode_execution_client | default(omit, true) }}"
  timeout: 600
  register: clients_admin_examined
  when: inventory_hostname in clients_admin_removal.order and not ansible_check_mode

- name: Stop before any restart
  ansible.builtin.fail:
    msg: "{{ clients_admin_examined.start_error }}. No member was restarted."
  when: clients_admin_examined.start_error | default(none) is not none

- name: Restart the members one at a time
  ansible.builtin.include_tasks:
    file: without_admin_member.yml
  loop: "{{ [] if ansible_check_mode else clients_admin_removal.order }}"
  loop_control:
    loop_var: clients_member
