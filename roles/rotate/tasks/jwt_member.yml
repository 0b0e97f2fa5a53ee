---
- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
- name: Check that the other members are in sync
  evnode.sequencer_ha.decide:
    about: require_peers_in_sync
    values:
      member: "{{ rotate_member }}"
  run_once: true
- name: Restart client and node with the new JWT secret
  evnode.sequencer_ha.secret_rotation:
    secret: jwt
    src: "{{ evnode_new_jwt_secret_file }}"
    client: "{{ evnode_execution_client }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  when: inventory_hostname == rotate_member
