---
- name: Apply the final configuration
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [finalize]
  tasks:
    - name: "Skip: the cluster is up to date"
      ansible.builtin.meta: end_play
      when: plan_inspection.is_up_to_date | default(false)
    - name: "Skip: a repair restarts no node without all members, or with an unknown setting"
      ansible.builtin.meta: end_play
      when: discovery_chain.down | length > 0 or plan_repair.holds_settings | default(false)
    - name: Write the final configuration and restart the followers
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: finalize
        stage_left: >-
          Some members do not have their final Raft timeouts and peers yet. Fix the error above and run the same command
          again.
    - name: "Skip: the Raft firewall was installed before the cutover"
      ansible.builtin.meta: end_play
      when: >-
        ansible_play_hosts | map('extract', hostvars) | selectattr('raft_ports_prepared.is_restricted', 'defined')
        | selectattr('raft_ports_prepared.is_restricted') | list | length == groups['evnode_members'] | length
    - name: Configure the Raft firewall
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: raft_ports
        stage_tasks: "{{ 'main' if evnode_close_raft_ports | bool else 'open' }}"
        stage_left: >-
          The Raft firewall is incomplete, so hosts outside the cluster may still reach the Raft ports. Fix the error
          above and run the same command again.
