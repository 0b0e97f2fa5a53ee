---
- name: Release the run lock
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true
  tasks:
    - name: "Skip: this run holds no lock"
      ansible.builtin.meta: end_play
      when: not (discovery_chain | default({})).changes | default(false) or plan_inspection.is_up_to_date | default(false)
    - name: "Skip: a repair works without this member"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down and inventory_hostname in discovery_chain.unread
    - name: Release the run lock
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
