---
- name: Read the blocks since the start of the run
  when: inventory_hostname in restart_ordered.order[-1:]
  block:
    - name: Read the current height
      evnode.sequencer_ha.node_status_info:
        unit: "{{ evnode_unit }}"
      timeout: 300
      register: restart_now
    - name: Read the newest blocks
      evnode.sequencer_ha.node_status_info:
        unit: "{{ evnode_unit }}"
        # With a margin, because the chain grows between the two tasks.
        newest: "{{ [(restart_now.status.height or 0) - restart_first_height | int + 100, 2000] | min }}"
      timeout: 300
      register: restart_after

- name: Summarize the restarts and the downtime
  evnode.sequencer_ha.decide:
    about: restart_report
  run_once: true
  register: restart_reported

- name: Report the result of the restart
  ansible.builtin.debug:
    msg: "{{ restart_reported.lines }}"
  run_once: true
