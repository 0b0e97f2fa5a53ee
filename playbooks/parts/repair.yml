---
# The stages of stages.yml that apply to an existing cluster. It has no play that could start a migration.
- name: Start stopped members before a check can refuse the run
  ansible.builtin.import_playbook: outage.yml

- name: Check the repair
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # the run lock then fails on that host
  tasks:
    - name: Compare the hosts with the inventory
      block:
        - name: Check the chain's state and show the plan
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.plan
            tasks_from: repair.yml
            rolespec_validate: false
        - name: Skip the cleanup after a success
          ansible.builtin.meta: end_host
      always:
        - name: Clean up after a failure
          ansible.builtin.include_tasks:
            file: ../tasks/failed.yml

- name: Acquire the run lock, unless the cluster is up to date
  ansible.builtin.import_playbook: lock.yml

- name: Update the services of the single sequencer and its full nodes
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  tasks:
    - name: "Skip: this is a cluster"
      ansible.builtin.meta: end_play
      when: discovery_chain.state != 'single'
    - name: "Skip: a repair works without this member"
      ansible.builtin.meta: end_host
      when: inventory_hostname in discovery_chain.down
    - name: Update the installed services
      ansible.builtin.import_tasks:
        file: ../tasks/stage.yml
      vars:
        stage_role: services
        stage_tasks: update

- name: Restore and start the existing members, and route clients
  ansible.builtin.import_playbook: members.yml

- name: Verify block continuity
  ansible.builtin.import_playbook: verify.yml
  vars:
    verify_wanted: "{{ discovery_chain.state != 'single' and discovery_chain.down | length == 0 }}"

- name: Apply the final configuration
  ansible.builtin.import_playbook: finalize.yml

- name: Release the run lock
  ansible.builtin.import_playbook: end.yml

- name: Update the load balancers
  ansible.builtin.import_playbook: load_balancers.yml
