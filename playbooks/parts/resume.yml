---
- name: End a maintenance or a halt
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tasks:
    - name: "Skip: this host could not be queried"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.unread
    - name: Start the member or the chain
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: "{{ 'maintenance' if evnode_maintenance | default('', true) else 'halt' }}"
        stage_tasks: resume
        stage_left: Fix the error above and run the same command again.
    - name: Release the run lock
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
