---
# The Raft membership is fixed when a cluster is created. A membership change therefore rolls back to the single sequencer,
# and then creates a new cluster from the inventory.
- name: Check the inventory's settings for the new cluster
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: check.yml
  when: node_config_checked is not defined
- name: Check that a rollback is possible
  ansible.builtin.include_tasks:
    file: check.yml
- name: Add the removed members to the in-memory inventory
  ansible.builtin.add_host:
    name: "evnode-old-{{ item.key }}"
    ansible_host: "{{ item.value | regex_replace(':[0-9]+$', '') | regex_replace('[][]', '') }}"
    ansible_user: "{{ rollback_reached_as.ansible_user | default(omit) }}"
    ansible_port: "{{ rollback_reached_as.ansible_port | default(omit) }}"
    ansible_password: "{{ rollback_reached_as.ansible_password | default(omit) }}"
    ansible_become_password: "{{ rollback_reached_as.ansible_become_password | default(omit) }}"
    ansible_ssh_private_key_file: "{{ rollback_reached_as.ansible_ssh_private_key_file | default(omit) }}"
    ansible_ssh_common_args: "{{ rollback_reached_as.ansible_ssh_common_args | default(omit) }}"
  vars:
    rollback_reached_as: "{{ hostvars[evnode_sequencer_host] }}"
  loop: "{{ discovery_chain.taken_out | dict2items }}"
  no_log: true # it may hold a password
  changed_when: false
# A removed member takes no part in the handover. As the leader, it would lose the transactions of its own clients.
- name: Transfer leadership away from a removed member
  evnode.sequencer_ha.member:
    state: leadership_transferred
    name: "{{ item.key }}"
    cluster: "{{ rollback_cluster | combine({'members': [rollback_removed]}, list_merge='append') }}"
    successor: "{{ evnode_sequencer_host }}"
    intake_ports: "{{ evnode_intake_ports }}"
    timeout: "{{ evnode_block_timeout }}"
  vars:
    rollback_removed:
      name: "{{ item.key }}"
      node_id: "{{ item.key }}"
      address: "{{ hostvars['evnode-old-' ~ item.key].ansible_host }}"
      raft_address: "{{ item.value }}"
  delegate_to: "evnode-old-{{ item.key }}"
  loop: "{{ discovery_chain.taken_out | dict2items }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # without it, run_once ends the run at an unreachable host
  failed_when: false # the handover then keeps the other members' clients away from it
  register: rollback_transferred
  when: >-
    ansible_play_hosts | map('extract', hostvars) | selectattr('rollback_status.status.leader', 'defined')
    | selectattr('rollback_status.status.leader') | list | length == 0
- name: Leave the old cluster
  ansible.builtin.include_tasks:
    file: main.yml
# Removed members can no longer win an election. Reachable ones become full nodes anyway, so that they do not look like members.
- name: Turn the removed members into full nodes
  evnode.sequencer_ha.member:
    state: cleaned_up
    cluster: "{{ rollback_cluster }}"
    role: joiner
  delegate_to: "evnode-old-{{ item.key }}"
  loop: "{{ discovery_chain.taken_out | dict2items }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # without it, run_once ends the run at an unreachable host
  failed_when: false
  register: rollback_fenced
- name: List the removed hosts that still have the signing key
  ansible.builtin.debug:
    msg: >-
      {{ rollback_unfenced | join(', ') }} {{ 'were' if rollback_unfenced | length > 1 else 'was' }} removed from the
      cluster, but could not be reached or cleaned up. A removed host can no longer be elected, but it still has the
      signing key. Wipe or destroy it, including every copy of its disk.
  vars:
    rollback_unfenced: "{{ rollback_fenced.results | default([]) | rejectattr('changes', 'defined') | map(attribute='item.key') | list }}"
  run_once: true
  when: rollback_unfenced | length > 0
- name: Discover the members' state again
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.discovery
    rolespec_validate: false # the first play of this run has done it
