---
- name: Start stopped members first
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # this play handles unreachable hosts
  tags: [cutover]
  vars:
    stage_hides_tag: true # nothing is cut over here
  tasks:
    - name: "Skip: no member has to start before the others"
      ansible.builtin.meta: end_play
      when: not discovery_chain.outage or ansible_check_mode
    - name: Start members under a run lock of their own # the rest of the run may be refused
      when:
        - not discovery_self.unreachable | default(false)
        - inventory_hostname not in discovery_chain.down or inventory_hostname not in discovery_chain.unread
      block:
        - name: Start the members that cannot double-sign
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.recovery
          vars:
            recovery_tries_again: >-
              {{ 'repair' in evnode_run_tags or not (discovery_chain.unread or evnode_in_maintenance) }}
      always:
        - name: Release the run lock
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.lock
            tasks_from: release.yml
            rolespec_validate: false
    - name: Report the recovery and skip the other stages
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.recovery
        tasks_from: report.yml
      when:
        - discovery_chain.unread | length > 0 and discovery_chain.down | length == 0
        - (recovery_plan | default({})).start | default([]) | length > 0
