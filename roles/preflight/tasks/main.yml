---
- name: "Skip: the cluster matches the inventory"
  ansible.builtin.meta: end_play
  when: discovery_chain.state == 'cluster' and not discovery_chain.unread and 'preflight' not in evnode_run_tags

# The checks send the JWT secret and the DA token.
- name: Check that SSH verifies the new hosts
  evnode.sequencer_ha.decide:
    about: require_verified_joiners
  run_once: true
  when: discovery_chain.joining | length > 0

# Included: a task that is skipped registers a result, and an unreachable host would count as one that gave no answer.
- name: Inspect the hosts and the network
  ansible.builtin.include_tasks:
    file: read.yml
  when: not discovery_self.unreachable | default(false) # an earlier task has already waited for it

- name: Evaluate the preflight checks
  evnode.sequencer_ha.decide:
    about: preflight
  run_once: true
  register: preflight_result

# This run may have started members, and ends here.
- name: Show the health of the cluster
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: health.yml
    rolespec_validate: false
  when: preflight_result.blocked and (discovery_chain.outage or discovery_chain.state not in ['single', 'unknown'])

- name: Stop if a preflight check failed
  ansible.builtin.assert:
    that:
      - not preflight_result.blocked
    fail_msg: "{{ preflight_result.table }}"
    success_msg: "{{ preflight_result.table }}"
  run_once: true
