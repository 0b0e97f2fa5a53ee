---
- name: Check that the halt leaves no quorum
  evnode.sequencer_ha.decide:
    about: check_halt
  run_once: true
  register: maintenance_scope

# With a mode, the lock is refused during a handover.
- name: Acquire the run lock on the reachable members
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    mode: "{{ discovery_self.sequencer.mode }}"
    take_over: "{{ evnode_take_over }}"
    urgent: true

- name: Keep the node from starting again
  evnode.sequencer_ha.halt:
    state: blocked
    client_unit: "{{ evnode_client_unit }}"
  when: inventory_hostname in maintenance_scope.members

# A task of its own, because the leader needs the followers until it is drained.
- name: Drain the clients
  evnode.sequencer_ha.halt:
    state: drained
    intake_ports: "{{ evnode_intake_ports }}"
  when: inventory_hostname in maintenance_scope.members

- name: Stop the node
  evnode.sequencer_ha.halt:
    state: stopped
  register: maintenance_stopped
  when: inventory_hostname in maintenance_scope.members

- name: Find the last block
  evnode.sequencer_ha.decide:
    about: record_halt
  run_once: true
  register: maintenance_record

- name: Record the last block and the stopped members
  evnode.sequencer_ha.halt:
    state: recorded
    stopped: "{{ maintenance_record.stopped }}"
    height: "{{ maintenance_record.height | default(omit, true) }}"
