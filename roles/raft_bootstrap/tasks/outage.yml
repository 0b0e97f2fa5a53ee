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
  ignore_errors: true # the next task fails, unless a later stage tries again
  when: inventory_hostname in raft_bootstrap_recovery.start and inventory_hostname not in raft_bootstrap_recovery.rejoin

# On all hosts: ignore_errors lets an unreachable one drop out, and ansible-core 2.16 continues beside a failed one.
- name: Fail if a node could not be started
  ansible.builtin.fail:
    msg: >-
      {{ raft_bootstrap_unstarted[0] ~ ': ' ~ hostvars[raft_bootstrap_unstarted[0]].raft_bootstrap_started.msg
         if raft_bootstrap_unstarted else raft_bootstrap_dropped | join(', ') ~ ' became unreachable.' }}
  vars:
    raft_bootstrap_dropped: "{{ raft_bootstrap_recovery.start | reject('in', ansible_play_hosts) | list }}"
  run_once: true
  when: not raft_bootstrap_tries_again | bool and (raft_bootstrap_unstarted | length > 0 or raft_bootstrap_dropped | length > 0)

- name: Rejoin a member that an interrupted rollback left as a full node
  evnode.sequencer_ha.member:
    state: joined
    timeout: "{{ evnode_block_timeout }}"
  when: inventory_hostname in raft_bootstrap_recovery.rejoin

- name: Report which members were started
  ansible.builtin.debug:
    msg: >-
      {{ 'Could not start ' ~ raft_bootstrap_unstarted | join(', ') ~ ' yet. The run tries again after it has restored the files.'
         if raft_bootstrap_unstarted else raft_bootstrap_recovery.sentence }}
  run_once: true
  when: raft_bootstrap_recovery.sentence | length > 0
