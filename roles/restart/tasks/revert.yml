---
- name: List the members to revert
  evnode.sequencer_ha.decide:
    about: plan_revert
  run_once: true
  register: restart_revert

- name: Restore the previous settings
  when: restart_revert.order | length > 0
  block:
    - name: Announce the revert
      ansible.builtin.debug:
        msg: "The change has failed. Restoring the previous settings of {{ restart_revert.order | join(', ') }}."
      vars:
        stage_progress: true
      run_once: true

    # Restarted nodes have new leases. Timeouts from a saved file, or from the first reading, could allow two leaders.
    - name: Read the members' Raft timeouts again
      evnode.sequencer_ha.sequencer_info:
        unit: "{{ evnode_unit }}"
        overrides: "{{ evnode_overrides }}"
        judge: false
        config: true
      timeout: 300
      register: discovery_self # noqa: var-naming[no-role-prefix] it keeps the configuration of the first reading
      no_log: true # it may hold a DA token

    # On all of them first: from then on a crash is harmless, even if this run dies.
    - name: Write the previous settings
      ansible.builtin.include_tasks:
        file: write.yml
      vars:
        restart_previous: true
      when: inventory_hostname in restart_revert.order

- name: Restart the reverted members one at a time
  ansible.builtin.include_tasks:
    file: revert_member.yml
  loop: "{{ (restart_revert.order + restart_revert.clients | list + restart_revert.chains | list) | unique }}"
  loop_control:
    loop_var: restart_member

- name: End the suspension of self-repair
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: change.yml
    rolespec_validate: false
  vars:
    lock_change_state: reverted
    lock_changes: "{{ restart_changes.reverted }}"
  when: restart_changes.reverted | length > 0

- name: Clean up the uploads for the execution clients
  ansible.builtin.include_tasks:
    file: remove_upload.yml
  when: restart_client_upgrade is defined or restart_chain is defined

- name: Report the failure
  evnode.sequencer_ha.decide:
    about: report_revert
  run_once: true
