---
- name: Look for nodes on every reachable host
  evnode.sequencer_ha.restore:
    state: surveyed
    unit: "{{ evnode_unit }}"
  timeout: 300
  register: restore_survey
  ignore_errors: true # the next task reports it
  ignore_unreachable: true # a lost host

# With --limit, the sequencer may not be in the play. Another host then reports the refusal.
- name: Verify the backup, the key and the host
  evnode.sequencer_ha.restore:
    state: checked
    unit: "{{ evnode_unit }}"
  timeout: "{{ evnode_copy_timeout }}"
  register: restore_checked
  when: evnode_is_sequencer or ansible_limit is defined

- name: Show the restore plan
  ansible.builtin.debug:
    msg: "{{ restore_checked.summary + (['A real run starts a full node, and asks you to confirm its height.'] if ansible_check_mode else []) }}"
  when: evnode_is_sequencer

- name: Restore the sequencer
  when: evnode_is_sequencer and not ansible_check_mode
  block:
    - name: Acquire the run lock
      evnode.sequencer_ha.run_lock:
        unit: "{{ evnode_unit }}"
        run: restore
        take_over: "{{ evnode_take_over }}"
    - name: Sync the node as a full node
      ansible.builtin.include_tasks:
        file: follow.yml
      when: not restore_is_committed
    - name: Start block production at the confirmed height
      evnode.sequencer_ha.restore:
        state: producing
        unit: "{{ evnode_unit }}"
      register: restore_started
    - name: Report the restore
      ansible.builtin.debug:
        msg: "{{ restore_started.summary }}"
  always:
    - name: Release the run lock
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
      vars:
        discovery_chain:
          run: restore
