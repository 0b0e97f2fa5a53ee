---
# A member that rejects the new secret keeps its previous one. If it was the first, nothing is left unfinished.
- name: Check whether any member has the new secret
  evnode.sequencer_ha.secret_rotation:
    secret: "{{ rotate_secret }}"
    src: "{{ evnode_new_jwt_secret_file if rotate_secret == 'jwt' else evnode_new_passphrase_file }}"
    client: "{{ evnode_execution_client if rotate_secret == 'jwt' else omit }}"
  check_mode: true
  changed_when: false
  timeout: 300
  register: rotate_rechecked
  ignore_errors: true # the first error matters more

- name: End the suspension of self-repair
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: change.yml
    rolespec_validate: false
  vars:
    lock_change_state: reverted
    lock_changes: ["{{ rotate_secret }}"]
  when: lookup('evnode.sequencer_ha.run_value', 'is_rotation_reverted')

- name: Report the error
  ansible.builtin.fail:
    msg: "{{ rotate_result.msg }}"
  when: inventory_hostname == rotate_member
