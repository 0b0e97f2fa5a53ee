---
# Only on request, because it can take minutes and a rollback is the emergency exit.
- name: Read the members' heights
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true

- name: Check that all members are in sync before the DA repair
  evnode.sequencer_ha.decide:
    about: plan_repair_before_rollback
  run_once: true
  register: rollback_repair

- name: Check that every member's DA node responds
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.verification
    tasks_from: da_node.yml
  any_errors_fatal: true
  when: rollback_repair.start_height is defined

- name: Read the missed DA heights again
  when: evnode_is_sequencer and rollback_repair.start_height is defined
  any_errors_fatal: true
  vars:
    node_config_modes: [raft]
    node_config_stage: final
    node_config_previous: true # no member has tested pending changes of the inventory
  block:
    - name: Report the restart
      ansible.builtin.debug:
        msg: >-
          Restarting {{ inventory_hostname }}, because its DA-included height lags. The leadership transfers before the rollback each
          add a short downtime.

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

    - name: Remove da.start_height (no restart)
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.node_config
        tasks_from: write.yml
      vars:
        node_config_keep_time: true

    - name: Wait for the member's DA-included height to catch up
      evnode.sequencer_ha.member:
        state: da_caught_up
        timeout: "{{ evnode_block_timeout }}"

- name: Transfer leadership to the sequencer's host
  ansible.builtin.import_tasks:
    file: lead.yml

- name: Wait for the new leader's DA-included height to catch up
  evnode.sequencer_ha.member:
    state: da_caught_up
    timeout: "{{ evnode_block_timeout }}"
  failed_when: false # the check below has the remedy
  when: evnode_is_sequencer

- name: Read the members' heights again
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.verification
    tasks_from: in_sync.yml
  vars:
    verification_reads_da: true

- name: Check that the sequencer's host leads and its DA-included height is current
  evnode.sequencer_ha.decide:
    about: require_repaired
  run_once: true
