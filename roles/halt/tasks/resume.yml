---
- name: Acquire the run lock on the reachable members
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    take_over: "{{ evnode_take_over }}"
    urgent: "{{ lookup('evnode.sequencer_ha.run_value', 'is_halted') }}" # aborts a backup

- name: Read the new binary
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: checksum.yml
    public: true
  when: evnode_program | length > 0

- name: Read the member's checksums and last block
  evnode.sequencer_ha.halt:
    state: inspected
    client_unit: "{{ evnode_client_unit }}"
  timeout: 300
  register: halt_software
  when: discovery_self.sequencer.mode in ['raft', 'lost'] or (discovery_self.sequencer.mode == 'follower' and discovery_chain.state != 'single')

- name: Check that all members will execute each block by the same rules
  evnode.sequencer_ha.decide:
    about: check_resume
    values:
      program_sha256: "{{ restart_sha256 if evnode_program else '' }}"
  run_once: true
  register: halt_plan

- name: Show the warnings
  ansible.builtin.debug:
    msg: "{{ halt_plan.lines }}"
  run_once: true
  when: halt_plan.lines | length > 0

- name: Test the new binary
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: test_binary.yml
    public: true
  vars:
    restart_binary_host: "{{ halt_plan.test_host }}"
    restart_binary_sha256: "{{ halt_plan.new_binary }}"
  when: halt_plan.test_host is not none and halt_software is not skipped

- name: Upgrade the member
  when: inventory_hostname in halt_plan.upgrade
  block:
    - name: Transfer the new binary
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.restart
        tasks_from: transfer.yml
      vars:
        restart_upgrades: true

    - name: Install the new binary
      evnode.sequencer_ha.halt:
        state: upgraded
        program: "{{ restart_copy }}"
        program_sha256: "{{ restart_sha256 }}"

# If this run dies during the next task, no member that it has released may still count as stopped.
- name: Record which members stay stopped
  evnode.sequencer_ha.halt:
    state: resuming
    stopped: "{{ halt_plan.stopped }}"
    client_unit: "{{ evnode_client_unit }}"
  when: inventory_hostname not in halt_plan.unwritable

- name: Allow the node to start
  evnode.sequencer_ha.halt:
    state: absent
    client_unit: "{{ evnode_client_unit }}"
  when: inventory_hostname not in halt_plan.unwritable

- name: Start the chain
  when: not ansible_check_mode and discovery_chain.state != 'single'
  block:
    - name: Start the stopped members that are safe to start
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.recovery

    - name: Remove an abandoned block from the execution client
      evnode.sequencer_ha.member:
        state: client_repaired
        client: "{{ evnode_execution_client | default(omit, true) }}"
        timeout: "{{ evnode_block_timeout }}"
      when: halt_is_resumed and evnode_execution_rpc | length > 0

    - name: Wait until the node responds
      evnode.sequencer_ha.node_status_info:
        unit: "{{ evnode_unit }}"
        grow_by: 1
        grow_timeout: "{{ evnode_block_timeout }}"
      timeout: "{{ evnode_block_timeout | int + 300 }}"
      when: halt_is_resumed

    - name: Wait for new blocks
      evnode.sequencer_ha.node_status_info:
        unit: "{{ evnode_unit }}"
        grow_by: 2
        grow_timeout: "{{ evnode_block_timeout }}"
      timeout: "{{ evnode_block_timeout | int + 300 }}"
      register: halt_resumed
      when: halt_is_resumed

    - name: Check that the member has a block after the halt
      ansible.builtin.assert:
        that:
          - halt_resumed.status.height | default(0, true) > halt_plan.height | default(0, true)
        fail_msg: >-
          The halt has ended, but {{ inventory_hostname }} has no new block. See docs/operate/halt.md#if-the-chain-does-not-resume
        quiet: true
      when: halt_is_resumed

    - name: Delete the record of the halt
      evnode.sequencer_ha.halt:
        state: forgotten
      when: halt_is_resumed

    - name: Check that the guard reads the new leader's entries
      evnode.sequencer_ha.member_binary:
        state: guard_checked
        allow_unguarded: "{{ evnode_allow_unguarded }}"
        has_run: "{{ restart_binary_has_run | default(false) }}"
        timeout: "{{ evnode_block_timeout }}"
      register: halt_guarded
      ignore_errors: true # the next task adds the remedy
      when: halt_is_resumed and (evnode_program | length > 0 or halt_plan.new_binary is not none)

    - name: Report a guard that does not work with the new binary
      ansible.builtin.fail:
        msg: >-
          The chain has resumed, and no previous binary was deleted. To return to it, see
          docs/operate/halt.md#if-the-chain-does-not-resume. {{ halt_guarded.msg }}
      when: halt_guarded is failed

    - name: Delete the previous binary
      evnode.sequencer_ha.halt:
        state: upgrade_kept
        program_sha256: "{{ restart_sha256 }}"
      when: evnode_program | length > 0 and halt_is_resumed

    - name: End the suspension of self-repair after an upgrade
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.lock
        tasks_from: change.yml
        rolespec_validate: false
      vars:
        lock_change_state: finished
        lock_changes: [binary]
      when: evnode_program | length > 0 and halt_is_resumed

    - name: Check the DA polling of the new binary
      ansible.builtin.include_tasks:
        file: polling.yml
      when: evnode_da_polling | bool and inventory_hostname in halt_plan.upgrade[:1]

    - name: Let the execution clients reconnect
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.clients
        tasks_from: wait_for_peers.yml
      when: halt_is_resumed
