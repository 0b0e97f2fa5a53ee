---
- name: Reach the removed members
  ansible.builtin.import_tasks:
    file: add_removed.yml
# Removed members can no longer win an election. Reachable ones become full nodes anyway, so that they do not look like members.
- name: Turn the removed members into full nodes without the signing key
  evnode.sequencer_ha.member_removal:
    state: dismissed
    cluster: "{{ discovery_chain.removals.cluster }}"
    role: joiner
    environment: []
  delegate_to: "evnode-old-{{ item.key }}"
  loop: "{{ discovery_chain.removals.members | dict2items }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true # without it, run_once ends the run at an unreachable host
  failed_when: false
  register: rollback_fenced
- name: List the removed hosts that still have the signing key
  ansible.builtin.debug:
    msg: >-
      {{ rollback_unfenced | join(', ') }} {{ 'were' if rollback_unfenced | length > 1 else 'was' }} removed from the
      cluster, but could not be reached or cleaned up. A removed host can no longer be elected, but it still has the
      signing key. Wipe or destroy it, including every copy of its disk.
  vars:
    rollback_unfenced: "{{ rollback_fenced.results | default([]) | rejectattr('changes', 'defined') | map(attribute='item.key') | list }}"
  run_once: true
  when: rollback_unfenced | length > 0
- name: Delete the record of the removed members
  evnode.sequencer_ha.member_removal:
    state: removals_recorded
  when: evnode_is_sequencer
