---
- name: Run preflight checks
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # an unreachable host is reported as a finding
  tasks:
    - name: "Skip: preflight was not requested"
      ansible.builtin.meta: end_play
      when: not preflight_wanted | default(true)
    - name: Check the hosts, the network and the sequencer
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.preflight
