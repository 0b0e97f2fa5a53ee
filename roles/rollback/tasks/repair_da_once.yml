---
- name: Read the members' heights
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true

- name: Check that every member's DA node responds
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_node.yml

- name: Check that all members are in sync before the DA repair
  evnode.sequencer_ha.decide:
    about: plan_repair_before_rollback
  run_once: true
  register: rollback_repair

- name: Read the missed DA heights again
  when: evnode_is_sequencer and rollback_repair.start_height is defined
  vars:
    node_config_modes: [raft]
    node_config_stage: final
    node_config_previous: true # no member has tested pending changes of the inventory
  block:
    - name: Report the restart
      ansible.builtin.debug:
        msg: >-
          Restarting {{ inventory_hostname }}, because its DA-included height lags, at block {{ rollback_repair.included }}.
          The leadership transfers before the rollback each add a short downtime.

    - name: Set da.start_height
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.node_config
        tasks_from: write.yml
      vars:
        node_config_da_start_height: "{{ rollback_repair.start_height }}"

    - name: Restart the member and wait until it is in sync
      evnode.sequencer_ha.member:
        state: joined
        restart_reason: its DA-included height was frozen
        leader_too: true
        successor: "{{ rollback_repair.successor }}"
        intake_ports: "{{ evnode_intake_ports }}"
        timeout: "{{ evnode_block_timeout }}"
      register: rollback_restarted
      when: node_config_written is not failed and node_config_written is reachable

    - name: Remove da.start_height (no restart)
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.node_config
        tasks_from: write.yml
      vars:
        node_config_keep_time: true

    - name: Wait for the member's DA-included height to advance
      evnode.sequencer_ha.member:
        state: da_caught_up
        timeout: "{{ evnode_block_timeout }}"
      register: rollback_advanced
      when: rollback_restarted is not skipped and rollback_restarted is not failed and rollback_restarted is reachable

    # After a long freeze, the node has many DA heights to read.
    - name: Wait for the member's DA-included height to catch up
      evnode.sequencer_ha.da_info:
        inclusion_timeout: 300
      timeout: 360
      when: rollback_advanced is not skipped and rollback_advanced is not failed and rollback_advanced is reachable

- name: Make the sequencer's host the leader
  when: rollback_repair is not failed and hostvars[evnode_sequencer_host].rollback_restarted | default({}) is not failed
  block:
    - name: Transfer leadership to the sequencer's host
      ansible.builtin.import_tasks:
        file: lead.yml

    - name: Wait for the new leader's DA-included height to catch up
      evnode.sequencer_ha.member:
        state: da_caught_up
        timeout: "{{ evnode_block_timeout }}"
      when: evnode_is_sequencer and rollback_advanced is not failed

    - name: Read the members' heights again
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.verification
        tasks_from: in_sync.yml
      vars:
        verification_reads_da: true

- name: Check whether the DA-included height has frozen at a later block
  evnode.sequencer_ha.decide:
    about: check_refreeze_before_rollback
  run_once: true
  register: rollback_refreeze
