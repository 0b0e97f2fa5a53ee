---
- name: Find the leader
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
  timeout: 300
  register: rotate_status

- name: Rotate the JWT secret one member at a time, the leader last
  ansible.builtin.include_tasks:
    file: jwt_member.yml
  loop: "{{ rotate_restarted }}"
  loop_control:
    loop_var: rotate_member
