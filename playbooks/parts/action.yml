---
# The play of an action that holds the run lock from start to end. It runs action_tasks (by default main) of action_role.
# action_title is the line in the output, and action_left the message after a failure.
- name: "{{ action_title | default('Run the requested action') }}"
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
    - name: Run the action
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: "{{ action_role }}"
        stage_tasks: "{{ action_tasks | default('main') }}"
        stage_left: "{{ action_left | default('Fix the error above and run the same command again.') }}"
    - name: Release the run lock
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
