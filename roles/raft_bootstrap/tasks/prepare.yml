---
# These tasks do not interrupt block production.
- name: Check that Ansible has a fork for each member
  ansible.builtin.assert:
    that:
      - ansible_forks | int >= groups['evnode_members'] | length
    fail_msg: >-
      The cutover needs at least {{ groups['evnode_members'] | length }} Ansible forks, but this run has {{
      ansible_forks }}. It is a single task that must run on all members at the same time. Raise forks in ansible.cfg or
      pass --forks, and run again.
    quiet: true
  run_once: true

- name: Write the cluster membership to the member's Raft log
  evnode.sequencer_ha.member_raft:
    state: sealed

# After the seal, so that the guard finds a Raft log in which nothing has happened.
- name: Start the guard and the watch service
  evnode.sequencer_ha.member_services:
    state: guarded
    watch_port: "{{ evnode_http_port }}"

- name: Install the Raft firewall
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.raft_ports
    tasks_from: before_cutover.yml
    rolespec_validate: false
  when: evnode_close_raft_ports | bool and discovery_chain.state != 'replace'

# Not before every member is ready: until then the sequencer's unit is unchanged.
- name: Add the systemd drop-in to the sequencer's unit (no restart)
  evnode.sequencer_ha.member_unit:
    state: installed
  when: evnode_is_sequencer and not evnode_node.provisioned
