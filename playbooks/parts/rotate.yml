---
- name: Rotate secrets
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tasks:
    - name: Acquire the run lock
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: lock
    - name: Install the new secrets
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: rotate
        stage_left: Members that were not rotated yet keep the old secret. Fix the error above and run the same command again.
    - name: Release the run lock
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml

- name: Verify block continuity
  ansible.builtin.import_playbook: verify.yml
  when: evnode_new_jwt_secret_file | default('', true) | length > 0 # a new passphrase restarts nothing
