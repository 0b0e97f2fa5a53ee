---
# Fewer than a quorum run, or a host is off. Members that are stopped start first and together: one alone could not lead,
# and block production must resume even if this run later refuses to continue.
- name: Acquire the run lock on the reachable members
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    take_over: "{{ evnode_take_over }}"
    urgent: true

- name: Give the members the cluster's chain rules
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: missing_rules.yml
  when: discovery_chain.execution_rpc | length > 0 and not ansible_check_mode

- name: Read the members' Raft state
  ansible.builtin.import_tasks:
    file: read.yml

- name: Decide which members may start
  evnode.sequencer_ha.decide:
    about: recover_from_outage
  run_once: true
  register: recovery_plan

- name: Start the member's node
  ansible.builtin.systemd_service:
    name: "{{ evnode_unit }}.service"
    state: started
  register: recovery_started
  ignore_errors: true # the next task fails, unless a later stage tries again
  when: inventory_hostname in recovery_plan.start and inventory_hostname not in recovery_plan.rejoin

# On all hosts: ignore_errors lets an unreachable one drop out, and ansible-core 2.16 continues beside a failed one.
- name: Fail if a node could not be started
  ansible.builtin.fail:
    msg: >-
      {{ recovery_unstarted[0] ~ ': ' ~ hostvars[recovery_unstarted[0]].recovery_started.msg
         if recovery_unstarted else recovery_dropped | join(', ') ~ ' became unreachable.' }}
  vars:
    recovery_dropped: "{{ recovery_plan.start | reject('in', ansible_play_hosts) | list }}"
  run_once: true
  when: not recovery_tries_again | bool and (recovery_unstarted | length > 0 or recovery_dropped | length > 0)

- name: Rejoin a member that an interrupted rollback left as a full node
  evnode.sequencer_ha.member:
    state: joined
    timeout: "{{ evnode_block_timeout }}"
  when: inventory_hostname in recovery_plan.rejoin

- name: Report which members were started
  ansible.builtin.debug:
    msg: >-
      {{ 'Could not start ' ~ recovery_unstarted | join(', ') ~ ' yet. The run tries again after it has restored the files.'
         if recovery_unstarted else recovery_plan.sentence }}
  run_once: true
  when: recovery_plan.sentence | length > 0
