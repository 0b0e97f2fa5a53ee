---
# A failure only warns, because a rollback is the emergency exit. The handover stops nothing if a mode has no files.
- name: Write the configuration for after the rollback
  evnode.sequencer_ha.member_config:
    cluster: "{{ rollback_cluster }}"
    peer_ids: "{{ evnode_peer_ids }}"
    round_trip_ms: "{{ evnode_max_rtt_ms }}"
    stage: final
    modes: "{{ rollback_modes }}"
  register: rollback_written
  no_log: "{{ evnode_secure_logging and not ansible_diff_mode }}" # the module masks the diff itself
  ignore_errors: true
  when: discovery_self.sequencer.mode | default('') in ['raft', 'follower']

- name: Write as many modes as possible
  ansible.builtin.include_tasks:
    file: each_mode.yml
  when: rollback_written is failed

- name: Skip the handover in check mode
  ansible.builtin.meta: end_play
  when: ansible_check_mode

- name: End all maintenance for a forced rollback
  evnode.sequencer_ha.maintenance:
    unit: "{{ evnode_unit }}"
    name: "{{ inventory_hostname }}"
    members: []
  when: evnode_in_maintenance | length > 0

- name: Repair the DA-included height of the sequencer's host
  ansible.builtin.include_tasks:
    file: repair_da.yml
  when: rollback_repairs_da

- name: Keep the single sequencer's DA-included height from freezing
  ansible.builtin.include_tasks:
    file: lead.yml
  when:
    - rollback_cause == 'requested' and evnode_rollback_trust | length == 0 and not rollback_repairs_da
    - discovery_chain.state == 'cluster'
    - hostvars[evnode_sequencer_host].rollback_status.status.leader | default(none) is false

# Otherwise the handover would fetch them during the downtime.
- name: Sync missing blocks (no downtime)
  ansible.builtin.include_tasks:
    file: catch_up.yml
  when: rollback_check.behind | length > 0

- name: Remove a member that never joined the cluster
  evnode.sequencer_ha.member_removal:
    state: cleaned_up
    cluster: "{{ rollback_cluster }}"
    watch_port: "{{ evnode_http_port }}"
    role: joiner # its unit stays as it is
  when: inventory_hostname in discovery_chain.waiting

- name: Hand block production over to the single sequencer
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.handover
  vars:
    handover_to: single
    handover_cluster: "{{ rollback_cluster }}"
    handover_members: "{{ rollback_cluster.members | selectattr('name', 'in', discovery_chain.raft_members) }}"
    handover_floor: "{{ rollback_check.floor }}"
    handover_planned: "{{ rollback_check.is_planned }}"
    handover_trust: "{{ evnode_rollback_trust | length > 0 or rollback_check.is_sequencer_complete }}"
  when: inventory_hostname in discovery_chain.raft_members

- name: Evaluate the handover results
  evnode.sequencer_ha.decide:
    about: rollback_outcome
  run_once: true
  register: rollback_outcome
- name: Check that the single sequencer is producing blocks
  ansible.builtin.assert:
    that:
      - rollback_outcome.verdict == 'healthy'
    fail_msg: "{{ rollback_outcome.sentence }}"
    quiet: true
  run_once: true
