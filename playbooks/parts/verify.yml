---
- name: Verify block continuity
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a member that does not answer is a finding
  tasks:
    - name: Compare the members
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.verification
