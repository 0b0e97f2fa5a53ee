---
# Not action.yml, whose lock needs the sequencer host.
- name: Halt the chain
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tasks:
    - name: "Skip: this host could not be queried"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.unread
    - name: Stop all members
      ansible.builtin.include_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: halt
        stage_left: This run has not halted the chain. The error above says how to continue.
    - name: Release the run lock
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
      ignore_unreachable: true # the health check reports it
