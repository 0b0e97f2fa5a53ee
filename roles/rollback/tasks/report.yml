---
- name: Report the result of the rollback
  ansible.builtin.assert:
    that:
      - rollback_missed | length == 0
    fail_msg: >-
      The single sequencer is producing blocks, and the old cluster can no longer produce any. These hosts were not
      cleaned up: {{ rollback_missed | join(', ') }}. Make them reachable, or name permanently lost hosts in
      evnode_rollback_lost, and run the same command again.
    success_msg: >-
      The single sequencer {{ 'would produce' if ansible_check_mode else 'is producing' }} blocks on {{ evnode_sequencer_host }}.
  vars:
    rollback_missed: >-
      {{ rollback_members | map('extract', hostvars) | rejectattr('rollback_left.changes', 'defined')
         | map(attribute='inventory_hostname') }}
  run_once: true
