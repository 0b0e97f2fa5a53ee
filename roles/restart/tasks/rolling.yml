---
- name: Check whether the member needs a restart
  evnode.sequencer_ha.member:
    state: restart_checked
    restart_reason: "{{ restart_predicted or restart_forced }}"
    program: "{{ restart_copy }}"
    program_sha256: "{{ restart_wanted_sha256 }}"
    client: "{{ evnode_execution_client | default(omit, true) }}"
  timeout: 300
  register: restart_examined

- name: Determine the order of the restarts
  evnode.sequencer_ha.decide:
    about: restart_steps
    needs: { chain: discovery_chain, before: restart_before, examined: restart_examined }
  run_once: true
  register: restart_ordered

- name: Show the steps that check mode skips
  ansible.builtin.debug:
    msg: "{{ restart_ordered.steps }}"
  run_once: true
  when: ansible_check_mode

- name: Restart the members one at a time, the leader last
  ansible.builtin.include_tasks:
    file: member.yml
  loop: "{{ [] if ansible_check_mode else restart_ordered.order }}"
  loop_control:
    loop_var: restart_member
