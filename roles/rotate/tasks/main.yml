---
- name: Check that the chain's state allows a rotation
  ansible.builtin.assert:
    that:
      - discovery_chain.state == 'cluster' or discovery_chain.state == 'single' and not rotate_jwt
    fail_msg: >-
      {{ 'Rotating the JWT secret needs a cluster, because it restarts the node. For a single sequencer, see '
         ~ 'docs/operate/rotation.md#limits.' if discovery_chain.state == 'single' else
         'The cluster is incomplete (state: ' ~ discovery_chain.state ~ '). Run '
         ~ lookup('evnode.sequencer_ha.run_value', 'commands').repair ~ ' first.' }}
      Nothing was changed.
    quiet: true
  run_once: true

- name: Check that the node has a passphrase to rotate
  ansible.builtin.assert:
    that:
      - evnode_node.signer.type == 'file' and evnode_node.signer.path is string and evnode_node.passphrase_file is string
    fail_msg: >-
      The node has no signing key file with a passphrase file, or their paths are unknown. A key in a KMS has no
      passphrase. Otherwise run
      {{ lookup('evnode.sequencer_ha.run_value', 'commands').preflight }} to see why. Nothing was changed.
    quiet: true
  run_once: true
  when: rotate_passphrase

- name: Check that the node has a JWT secret to rotate
  ansible.builtin.assert:
    that:
      - evnode_node.jwt_file is string and evnode_execution_rpc | length > 0
    fail_msg: >-
      The node has no execution client with a JWT secret file. Omit evnode_new_jwt_secret_file, or run
      {{ lookup('evnode.sequencer_ha.run_value', 'commands').preflight }}
      to see why the file was not found. Nothing was changed.
    quiet: true
  run_once: true
  when: rotate_jwt

- name: Check that the execution client's unit is known
  ansible.builtin.assert:
    that:
      - rotate_unknown | length == 0
    fail_msg: >-
      Rotating the JWT secret restarts the execution client, whose systemd unit was not found on
      {{ rotate_unknown | join(', ') }}. Set evnode_execution_service to that unit. Nothing was changed.
    quiet: true
  vars:
    rotate_unknown: "{{ ansible_play_hosts | reject('in', discovery_chain.execution_units) | list }}"
  run_once: true
  when: rotate_jwt and evnode_named_client_unit | length == 0

- name: Query the DA node
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_node.yml
  when: rotate_jwt

- name: Read the sequencer's signing key
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.secrets
    tasks_from: read.yml
  when: rotate_passphrase

- name: Check that the passphrase can be rotated on every member
  evnode.sequencer_ha.secret_rotation:
    secret: passphrase
    src: "{{ evnode_new_passphrase_file }}"
  check_mode: true
  changed_when: ansible_check_mode and rotate_passphrase_check.changes | default([]) | length > 0
  timeout: 300
  register: rotate_passphrase_check
  when: rotate_passphrase

- name: Check that the JWT secret can be rotated on every member
  evnode.sequencer_ha.secret_rotation:
    secret: jwt
    src: "{{ evnode_new_jwt_secret_file }}"
    client: "{{ evnode_execution_client }}"
  check_mode: true
  changed_when: ansible_check_mode and rotate_jwt_check.changes | default([]) | length > 0
  timeout: 300
  register: rotate_jwt_check
  when: rotate_jwt

- name: Rotate the passphrase
  ansible.builtin.include_tasks:
    file: passphrase.yml
  when: rotate_rekeyed | length > 0 and not ansible_check_mode

- name: End the suspension of self-repair for the passphrase
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: change.yml
    rolespec_validate: false
  vars:
    lock_change_state: finished
    lock_changes: [passphrase]
  when: rotate_passphrase and not ansible_check_mode

- name: Rotate the JWT secret
  ansible.builtin.include_tasks:
    file: jwt.yml
  when: rotate_restarted | length > 0 and not ansible_check_mode

- name: End the suspension of self-repair for the JWT secret
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: change.yml
    rolespec_validate: false
  vars:
    lock_change_state: finished
    lock_changes: [jwt]
  when: rotate_jwt and not ansible_check_mode

- name: Report the result of the rotation
  ansible.builtin.debug:
    msg: "{{ ([rotate_passphrase_result] if rotate_passphrase else []) + ([rotate_jwt_result] if rotate_jwt else []) }}"
  vars:
    rotate_verb: "{{ 'would be' if ansible_check_mode else 'was' }}"
    rotate_passphrase_result: >-
      {{ 'The passphrase ' ~ rotate_verb ~ ' rotated on ' ~ rotate_rekeyed | join(', ') ~ '. No restart is needed.'
         if rotate_rekeyed else 'Every host that has the signing key already uses the new passphrase.' }}
    rotate_jwt_result: >-
      {{ 'The JWT secret ' ~ rotate_verb ~ ' rotated on ' ~ rotate_restarted | join(', ') ~ ', with a restart of client and node.'
         if rotate_restarted else 'Every member already uses the new JWT secret.' }}
  run_once: true
