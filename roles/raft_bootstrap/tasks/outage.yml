---
# Fewer than a quorum run, or a host is off. Members that are stopped start first and together: one alone could not lead,
# and block production must resume even if this run later refuses to continue.
- name: Acquire the run lock on the reachable members
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    take_over: "{{ evnode_take_over }}"
    urgent: true

- name: Read the members' Raft state
  ansible.builtin.import_tasks:
    file: outage_read.yml

- name: Decide which members may start
  evnode.sequencer_ha.decide:
    about: recover_from_outage
  run_once: true
  register: raft_bootstrap_recovery

- name: Start the member's node
  ansible.builtin.systemd_service:
    name: "{{ evnode_unit }}.service"
    state: started
  register: raft_bootstrap_started
  ignore_errors: "{{ raft_bootstrap_tries_again }}"
  when: inventory_hostname in raft_bootstrap_recovery.start

- name: Report which members were started
  ansible.builtin.debug:
    msg: >-
      {{ 'Could not start ' ~ raft_bootstrap_unstarted | join(', ') ~ ' yet. The run tries again after it has restored the files.'
         if raft_bootstrap_unstarted else raft_bootstrap_recovery.sentence }}
  vars:
    raft_bootstrap_unstarted: >-
      {{ raft_bootstrap_recovery.start | map('extract', hostvars) | selectattr('raft_bootstrap_started.failed', 'defined')
         | selectattr('raft_bootstrap_started.failed') | map(attribute='inventory_hostname') | list
         if raft_bootstrap_tries_again else [] }}
  run_once: true
  when: raft_bootstrap_recovery.sentence | length > 0
