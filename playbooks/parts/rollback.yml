---
# A separate play, so that its warnings are printed before anything stops.
- name: Check the rollback
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a member that is lost is counted, not dropped
  tasks:
    - name: "Skip: the rollback treats this member as lost"
      ansible.builtin.meta: end_host
      when: inventory_hostname in (hostvars['localhost'].discovery_request | default({})).lost | default([])
    - name: Check that a rollback is possible before making changes
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.rollback
        tasks_from: check.yml
      vars:
        rollback_cause: requested

- name: Roll back to the single sequencer
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a member that is lost is counted, not dropped
  tasks:
    - name: "Skip: the rollback treats this member as lost"
      ansible.builtin.meta: end_host
      when: inventory_hostname in (hostvars['localhost'].discovery_request | default({})).lost | default([])
    - name: Roll back under the run lock
      block:
        - name: Acquire the run lock
          ansible.builtin.import_role:
            name: evnode.sequencer_ha.lock
        - name: Require the run lock on every reachable member
          ansible.builtin.assert:
            that:
              - discovery_chain.cluster.members | map(attribute='name') | reject('in', ansible_play_hosts) | list | length == 0
            fail_msg: The run lock could not be acquired on every reachable member (see above). Nothing was changed.
            quiet: true
        - name: Run the rollback
          ansible.builtin.import_role:
            name: evnode.sequencer_ha.rollback
          vars:
            rollback_cause: requested
        - name: Release the run lock
          ansible.builtin.import_role:
            name: evnode.sequencer_ha.lock
            tasks_from: release.yml
        - name: Report the result of the rollback
          ansible.builtin.import_role:
            name: evnode.sequencer_ha.rollback
            tasks_from: report.yml
        - name: Skip the cleanup after a success
          ansible.builtin.meta: end_host
      always:
        - name: Clean up after a failure
          ansible.builtin.include_tasks:
            file: ../tasks/failed.yml

- name: Update the load balancers
  ansible.builtin.import_playbook: load_balancers.yml
