---
# The first pass of a backup holds no lock, and fails at its end if its follower has become the leader.
- name: Suspend the member's self-repair during the backup
  evnode.sequencer_ha.run_lock:
    state: backup
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    timeout: "{{ evnode_copy_timeout }}"
  when: lookup('evnode.sequencer_ha.run_value', 'self_repair')
