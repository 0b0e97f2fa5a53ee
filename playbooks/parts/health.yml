---
- name: Check the health of the chain
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # an unreachable host is reported as a finding
  vars:
    health_tags: "{{ (hostvars['localhost'].discovery_request | default({})).tags | default([]) }}"
  tasks:
    - name: "Skip: status has shown the health, or this run is not about the chain"
      ansible.builtin.meta: end_play
      when: >-
        'status' in health_tags or (discovery_chain is not defined and 'adopt' not in health_tags
        and ('restore' not in health_tags or ansible_check_mode))
    - name: "Skip: the rollback treats this member as lost"
      ansible.builtin.meta: end_host
      when: inventory_hostname in (hostvars['localhost'].discovery_request | default({})).lost | default([])
    - name: Query every node
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.verification
        tasks_from: status.yml
