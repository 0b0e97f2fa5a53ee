---
- name: Verify block continuity
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # a member that does not answer is a finding
  tasks:
    - name: "Skip: there is no complete cluster to verify"
      ansible.builtin.meta: end_play
      when: not verify_wanted | default(true)
    - name: "Skip: this member is down"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down
    - name: Verify the cluster
      block:
        - name: Compare the members
          ansible.builtin.import_role:
            name: evnode.sequencer_ha.verification
        - name: Keep the run lock for the next stage
          ansible.builtin.meta: end_host
      always:
        - name: Clean up after a failure
          ansible.builtin.include_tasks:
            file: ../tasks/failed.yml
