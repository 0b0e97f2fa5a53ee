---
- name: Back up a member
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  vars:
    stage_left: No backup was written. Fix the error above and run the same command again.
  tasks:
    - name: "Skip: this member is down"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down
    - name: Suspend self-repair
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: backup.yml
    - name: Copy the data of a running follower or a halted member
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: backup
        stage_tasks: "{{ 'halted' if lookup('evnode.sequencer_ha.run_value', 'is_halted') else 'main' }}"
    - name: "Skip: check mode stops no follower"
      ansible.builtin.meta: end_play
      when: ansible_check_mode
    - name: Acquire the run lock
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: lock
      when: backup_halted is not defined
    - name: Stop the follower and copy the data written since the first pass
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: backup
        stage_tasks: checkpoint
      when: backup_halted is not defined
    - name: Release the run lock
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
    - name: Complete the backup
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: backup
        stage_tasks: finish

- name: Check the inventory's choice about secrets
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # an unreachable host is reported as a finding
  tasks:
    - name: "Skip: the inventory has decided"
      ansible.builtin.meta: end_play
      when: lookup('evnode.sequencer_ha.run_value', 'has_secrets_choice')
    - name: Fail until the inventory has decided
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.backup
        tasks_from: choice.yml
        rolespec_validate: false
