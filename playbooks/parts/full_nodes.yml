---
- name: Give the full nodes all members as peers
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [finalize]
  tasks:
    - name: "Skip: no Compose project needs a change now"
      ansible.builtin.meta: end_play
      when: >-
        (discovery_chain.state == 'single' and raft_bootstrap_outcome is not defined)
        or plan_inspection.is_up_to_date | default(false) or discovery_chain.down | length > 0
        or not lookup('evnode.sequencer_ha.run_value', 'compose_hosts')
    - name: Change the Compose projects of the full nodes
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: full_nodes
        stage_left: >-
          The cluster is running, but a full node does not have all members as peers yet. Fix the error above and run the
          same command again.
