---
# Remove what the stages before the cutover installed on the joiners, above all the keys. Allowed only while the single
# sequencer produces blocks, because cluster members need these files. evnode_uninstall cleans the sequencer's host too.
- name: Remove keys and units from the joiners
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tasks:
    - name: Check whether the sequencer was adopted
      evnode.sequencer_ha.decide:
        about: plan_removal
      run_once: true
      any_errors_fatal: true
      register: provision_removal
    - name: Uninstall without the sequencer's unit
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.remove
        tasks_from: uninstall_after_undo.yml
        rolespec_validate: false
      when: provision_removal.is_undone
    - name: "Skip: the adoption is undone"
      ansible.builtin.meta: end_play
      when: provision_removal.is_undone
    - name: Acquire the run lock
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: lock
    - name: Remove under the run lock
      block:
        - name: Remove the keys, unit and configuration
          ansible.builtin.import_role:
            name: evnode.sequencer_ha.remove
      always:
        - name: Release the run lock
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.lock
            tasks_from: release.yml
            rolespec_validate: false

- name: Update the load balancers
  ansible.builtin.import_playbook: load_balancers.yml
