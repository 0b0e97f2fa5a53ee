---
# A rollback is the handover of the cutover in reverse. No data is copied.
- name: Leave the cluster
  ansible.builtin.include_tasks:
    file: leave.yml
  when: discovery_chain.state != 'single'

- name: Wait for unreachable members that may be rebooting
  ansible.builtin.wait_for_connection:
    timeout: "{{ evnode_health_timeout | int }}"
  register: rollback_awaited
  ignore_errors: true # report.yml lists the host
  when: raft_bootstrap_handover is defined and (raft_bootstrap_handover is failed or raft_bootstrap_handover is unreachable)

# While a member is unreachable, the sequencer's host keeps serving the handover's result, which that member waits for.
- name: Remove the cluster's files and restore the sequencer's unit
  evnode.sequencer_ha.member:
    state: cleaned_up
    cluster: "{{ rollback_cluster }}"
    watch_port: "{{ evnode_http_port }}"
  register: rollback_left
  # In a membership change, ansible_play_hosts also has the removed members.
  when: >-
    not evnode_is_sequencer or rollback_members | select('in', ansible_play_hosts)
    | map('extract', hostvars, 'rollback_awaited') | select('failed') | length == 0
