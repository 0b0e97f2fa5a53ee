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
    about: restart_order
  run_once: true
  register: restart_ordered

- name: Show the steps
  ansible.builtin.debug:
    msg: "{{ restart_ordered.steps }}"
  vars:
    stage_progress: true
  run_once: true
  when: ansible_check_mode or restart_ordered.order | length > 0

- name: Write the configuration of members that need no restart or have no quorum
  ansible.builtin.include_tasks:
    file: write.yml
  when: inventory_hostname in restart_ordered.written_first and not ansible_check_mode

- name: Test the new settings by making an updated follower the leader
  ansible.builtin.include_tasks:
    file: prove.yml
  vars:
    restart_member: "{{ restart_ordered.canary }}"
  when: restart_ordered.canary not in restart_ordered.order + [none] and not ansible_check_mode

- name: Restart the members one at a time
  ansible.builtin.include_tasks:
    file: step.yml
  loop: "{{ [] if ansible_check_mode else restart_ordered.order }}"
  loop_control:
    loop_var: restart_member
    extended: true

- name: Revert the changed members after a failure
  ansible.builtin.include_tasks:
    file: revert.yml
  when: restart_error | length > 0
