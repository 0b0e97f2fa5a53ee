---
- name: Roll out changes with a rolling restart
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tasks:
    - name: "Skip: this member is down, and the others have a quorum"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down
    - name: Acquire the run lock
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: lock
    - name: Compare the members' secrets
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: secrets
        stage_tasks: compare
    - name: Restart the members that need a restart
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: restart
        stage_left: >-
          Members that were not restarted keep their previous binary and settings. Fix the error above and run the same
          command again.
    - name: Release the run lock
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml

- name: Verify block continuity
  ansible.builtin.import_playbook: verify.yml
