---
- name: Write the configuration of each mode separately
  evnode.sequencer_ha.member_config:
    cluster: "{{ rollback_cluster }}"
    peer_ids: "{{ evnode_peer_ids }}"
    round_trip_ms: "{{ evnode_max_rtt_ms }}"
    stage: final
    modes: ["{{ item }}"]
  loop: "{{ rollback_modes }}"
  register: rollback_updated
  no_log: "{{ evnode_secure_logging and not ansible_diff_mode }}" # the module masks the diff itself
  ignore_errors: true
- name: Warn about a configuration that was not updated
  ansible.builtin.debug:
    msg: >-
      WARNING: {{ inventory_hostname }} may start with outdated settings in mode {{ rollback_outdated | map(attribute='item')
      | join(' and ') }}, because its files could not be updated: {{ rollback_outdated[0].msg | default('no message') }}
  vars:
    rollback_outdated: "{{ rollback_updated.results | default([]) | select('failed') | list }}"
  when: rollback_outdated | length > 0
