---
- name: Acquire the run lock on the reachable members
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    take_over: "{{ evnode_take_over }}"

- name: Read the new binary
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.restart
    tasks_from: checksum.yml
    public: true
  when: evnode_program | length > 0

- name: Read the checksums of the member's binaries
  evnode.sequencer_ha.halt:
    state: inspected
    client_unit: "{{ evnode_client_unit }}"
  timeout: 300
  register: maintenance_software
  when: discovery_self.sequencer.mode in ['raft', 'lost']

- name: Check that all members will run the same binaries
  evnode.sequencer_ha.decide:
    about: check_resume
    values:
      program_sha256: "{{ restart_sha256 if evnode_program else '' }}"
  run_once: true
  register: maintenance_plan

- name: Upgrade the member
  when: inventory_hostname in maintenance_plan.upgrade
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
    state: recorded
    stopped: "{{ maintenance_plan.stopped }}"
    height: "{{ maintenance_plan.height | default(omit, true) }}"

- name: Allow the node to start
  evnode.sequencer_ha.halt:
    state: absent

- name: Start the chain
  when: not ansible_check_mode and discovery_chain.state != 'single'
  block:
    - name: Start the stopped members that are safe to start
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.raft_bootstrap
        tasks_from: outage.yml

    - name: Wait until the node responds
      evnode.sequencer_ha.node_status_info:
        unit: "{{ evnode_unit }}"
        grow_by: 1
        grow_timeout: "{{ evnode_block_timeout }}"
      timeout: "{{ evnode_block_timeout | int + 300 }}"
      when: inventory_hostname in raft_bootstrap_recovery.start

    - name: Wait for new blocks
      evnode.sequencer_ha.node_status_info:
        unit: "{{ evnode_unit }}"
        grow_by: 2
        grow_timeout: "{{ evnode_block_timeout }}"
      timeout: "{{ evnode_block_timeout | int + 300 }}"
      register: maintenance_resumed
      when: inventory_hostname in raft_bootstrap_recovery.start

    - name: Check that the member has a block after the halt
      ansible.builtin.assert:
        that:
          - maintenance_resumed.status.height | default(0, true) > maintenance_plan.height | default(0, true)
        fail_msg: >-
          The halt has ended, but {{ inventory_hostname }} has no new block. See docs/operate/halt.md#if-the-chain-does-not-resume
        quiet: true
      when: inventory_hostname in raft_bootstrap_recovery.start

    - name: Delete the previous binary
      evnode.sequencer_ha.halt:
        state: upgrade_kept
        program_sha256: "{{ restart_sha256 }}"
      when: evnode_program | length > 0 and inventory_hostname in raft_bootstrap_recovery.start
