---
- name: Run a failover drill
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
    - name: Inject leader failures
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: drill
        stage_left: >-
          The injected failure ends by itself after ten seconds. Check with --tags status that all members are back in
          sync.
    - name: Release the run lock
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
