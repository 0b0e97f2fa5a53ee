---
- name: Remove the admin API, and open the RPC port
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tags: [finalize]
  tasks:
    - name: "Skip: the RPC port is open or not wanted, or there is no cluster yet"
      ansible.builtin.meta: end_play
      when: >-
        plan_inspection.is_up_to_date | default(false)
        or (discovery_chain.state in ['single', 'regroup', 'replace'] and ansible_check_mode)
        or (discovery_chain.state == 'single' and raft_bootstrap_outcome is not defined)
        or not lookup('evnode.sequencer_ha.run_value', 'is_rpc_port_pending')
    - name: Restart the execution clients, and update the proxy
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: clients
        stage_tasks: rpc_port
        stage_left: The RPC port is as it was before this run. Fix the error above and run the same command again.
