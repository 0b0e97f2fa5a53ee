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
  when: handover_result is defined and (handover_result is failed or handover_result is unreachable)

# While a member is unreachable, the sequencer's host keeps serving the handover's result, which that member waits for.
- name: Remove the cluster's files and restore the sequencer's unit
  evnode.sequencer_ha.member_removal:
    state: cleaned_up
    cluster: "{{ rollback_cluster }}"
    watch_port: "{{ evnode_http_port }}"
  register: rollback_left
  # In a membership change, ansible_play_hosts also has the removed members.
  when: >-
    not evnode_is_sequencer or rollback_members | select('in', ansible_play_hosts)
    | map('extract', hostvars, 'rollback_awaited') | select('failed') | length == 0

# It never reads the DA layer, so a block that it has not seen included by its next check stays so.
- name: Check that the single sequencer's DA-included height advances
  evnode.sequencer_ha.da_info:
    inclusion_timeout: "{{ [2 * evnode_node.da_block_time_s | default(6, true) + 3, 60] | min }}"
  timeout: 120
  register: rollback_included
  ignore_errors: true # the health check reports the result
  when: evnode_is_sequencer and rollback_cause == 'requested' and rollback_outcome is defined
