---
- name: Check that the halt leaves no quorum
  evnode.sequencer_ha.decide:
    about: check_halt
  run_once: true
  register: halt_scope

# With a mode, the lock is refused during a handover.
- name: Acquire the run lock on the reachable members
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    mode: "{{ discovery_self.sequencer.mode }}"
    take_over: "{{ evnode_take_over }}"
    urgent: true
  register: halt_locked
  failed_when: false
  ignore_unreachable: true
  any_errors_fatal: false # it would override ignore_unreachable
  when: inventory_hostname in halt_scope.members

- name: Refuse the halt during another run or a handover
  ansible.builtin.fail:
    msg: "{{ halt_refusals | first }}"
  vars:
    halt_refusals: >-
      {{ ansible_play_hosts | map('extract', hostvars, 'halt_locked') | selectattr('is_busy', 'defined')
         | map(attribute='msg') | list }}
  run_once: true # with ansible-core 2.16, any_errors_fatal would let the other members stop
  when: halt_refusals | length > 0

# A broken host must not keep the others from stopping. It counts as having missed the halt.
- name: Stop the members
  ignore_unreachable: true
  when: inventory_hostname in halt_scope.members
  block:
    - name: Keep the node from starting again
      evnode.sequencer_ha.halt:
        state: blocked
        client_unit: "{{ evnode_client_unit }}"
      timeout: 180
      register: halt_blocked
      ignore_errors: true

    # A task of its own, because the leader needs the followers until it is drained.
    - name: Drain the clients
      evnode.sequencer_ha.halt:
        state: drained
        intake_ports: "{{ evnode_intake_ports }}"
      timeout: 180
      register: halt_drained
      ignore_errors: true

    - name: Stop the node
      evnode.sequencer_ha.halt:
        state: stopped
      timeout: 300
      register: halt_stopped
      ignore_errors: true

- name: Find the last block
  evnode.sequencer_ha.decide:
    about: record_halt
  run_once: true
  register: halt_record

- name: Record the last block and the stopped members
  evnode.sequencer_ha.halt:
    state: recorded
    stopped: "{{ halt_record.stopped }}"
    height: "{{ halt_record.height | default(omit, true) }}"
    stored_heights: "{{ halt_record.stored_heights }}"
  timeout: 180
  register: halt_recorded
  ignore_errors: true # resume reads each member again, and trusts only the records of a quorum
  ignore_unreachable: true
  when: inventory_hostname in halt_record.stopped

- name: Report the unpublished blocks and the members that need attention
  ansible.builtin.debug:
    msg: "{{ halt_record.lines }}"
  run_once: true
  when: not ansible_check_mode
