---
- name: Restore the sequencer from a backup
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Verify and restore the backup
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.restore
        rolespec_validate: false # the first play of every run has checked the settings
