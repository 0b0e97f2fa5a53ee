---
- name: Rebuild a member's data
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
    - name: Move the member's data aside and sync it again
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: rebuild
        stage_left: The member was not rebuilt. Fix the error above and run the same command again.
    - name: Release the run lock
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml

- name: Verify block continuity
  ansible.builtin.import_playbook: verify.yml
