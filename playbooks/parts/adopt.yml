---
- name: Move the sequencer into a systemd unit
  hosts: evnode_sequencer
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tasks:
    - name: Plan and run the move
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.adopt
        rolespec_validate: false # the first play of every run has checked the settings
