---
- name: Open the Raft firewall for new members
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # preflight names it
  tasks:
    - name: "Skip: no new member needs a Raft firewall rule"
      ansible.builtin.meta: end_play
      when: >-
        not preflight_wanted | default(true) or discovery_chain.state in ['committed', 'cluster']
        or (discovery_chain.cluster.number == 1 and discovery_chain.state != 'replace')
    - name: Allow new members in the Raft firewall
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.raft_ports
        tasks_from: lift.yml

- name: Run preflight checks
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # it is a finding
  tasks:
    - name: "Skip: preflight was not requested"
      ansible.builtin.meta: end_play
      when: not preflight_wanted | default(true)
    - name: Check the hosts, the network and the sequencer
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.preflight
