---
- name: "Skip: there is no cluster yet"
  ansible.builtin.meta: end_play
  when: discovery_chain.state == 'single' and raft_bootstrap_outcome is not defined

- name: Gather the configuration inputs
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: sources
  vars:
    node_config_modes: "{{ finalize_modes }}"
  when: not evnode_sources_known

- name: Check the inventory's settings
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: check.yml
  when: node_config_checked is not defined and (discovery_chain.state != 'single' or preflight_result is not defined)

- name: Apply the changes in the inventory to one follower at a time
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
  vars:
    restart_only_followers: true
  when: finalize_changed | length > 0 and discovery_chain.state == 'cluster' and not ansible_check_mode

- name: Write the followers' final peers and Raft timeouts
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: write.yml
  vars:
    node_config_modes: "{{ finalize_modes }}"
    node_config_stage: final
    node_config_previous: "{{ finalize_is_unproven and not ansible_check_mode }}"
  when: not finalize_leads

- name: Restart the followers one at a time
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: join.yml
  # The leader is not restarted, but its client ports may still be closed.
  when: >-
    evnode_intake_ports | length > 0 if finalize_leads else
    discovery_self.sequencer.restart | length > 0
    or ((node_config_written is changed or node_config_written.restart_reason | length > 0) and not ansible_check_mode)

# Last: if its node exited while the others still had long timeouts, it could restart before they have elected a leader.
- name: Write the leader's final configuration (no restart)
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: write.yml
  vars:
    node_config_modes: "{{ finalize_modes }}"
    node_config_stage: final
    node_config_previous: "{{ finalize_is_unproven }}"
  when: finalize_leads

- name: Report the restarts
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.node_config
    tasks_from: report.yml
  when: discovery_chain.state != 'single' and not ansible_check_mode

- name: Install the remaining services
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.services
  when: discovery_chain.state != 'cluster'
