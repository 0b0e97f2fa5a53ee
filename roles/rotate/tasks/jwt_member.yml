---
- name: Read the members' heights
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true
- name: Check that the other members are in sync
  evnode.sequencer_ha.decide:
    about: require_peers_in_sync
    values:
      member: "{{ rotate_member }}"
  run_once: true
- name: Suspend self-repair until the rotation is finished
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: change.yml
    rolespec_validate: false
  vars:
    lock_change_state: begun
    lock_changes: [jwt]
  when: rotate_member == rotate_restarted[0]
- name: Restart client and node with the new JWT secret
  evnode.sequencer_ha.secret_rotation:
    secret: jwt
    src: "{{ evnode_new_jwt_secret_file }}"
    client: "{{ evnode_execution_client }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  register: rotate_result
  ignore_errors: true # failed.yml reports it
  when: inventory_hostname == rotate_member
- name: Report a failed rotation
  ansible.builtin.include_tasks:
    file: failed.yml
  vars:
    rotate_secret: jwt
  when: hostvars[rotate_member].rotate_result is failed
