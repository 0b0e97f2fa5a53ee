---
- name: Check the other members before the restart
  ansible.builtin.import_tasks:
    file: gate.yml

- name: Check that the new chain rules do not activate during the restart
  evnode.sequencer_ha.decide:
    about: require_time_for_restart
  run_once: true
  register: restart_chain_gate
  ignore_errors: true # revert.yml reports it
  when: restart_member in restart_chain.due | default({})

- name: Restart the member
  when: inventory_hostname == restart_member and restart_gate is not failed and restart_chain_gate is not failed
  block:
    # The binary is copied to one member at a time, so that a broken one never reaches the others.
    - name: Transfer the new binary
      ansible.builtin.import_tasks:
        file: transfer.yml
    - name: Transfer leadership before the reboot
      evnode.sequencer_ha.member:
        state: leadership_transferred
        successor: "{{ restart_gate.successor | default(omit) }}"
        intake_ports: "{{ evnode_intake_ports }}"
        timeout: "{{ evnode_block_timeout }}"
      when: restart_reboots
    - name: Write the member's new configuration
      ansible.builtin.include_tasks:
        file: write.yml
      vars:
        restart_da_start_height: "{{ restart_scope.frozen[inventory_hostname] | default(0) }}"
      when: restart_predicted | length > 0 or restart_repairs

    - name: Restart the node
      ansible.builtin.include_tasks:
        file: node.yml

    - name: Reboot the host and wait until the member is in sync
      when: restart_reboots and restart_joined is not failed
      block:
        - name: Renew the run lock before the reboot
          evnode.sequencer_ha.run_lock:
            state: renewed
            unit: "{{ evnode_unit }}"
            run: "{{ discovery_chain.run }}"
        - name: Reboot the host
          ansible.builtin.reboot:
            boot_time_command: systemctl show --property=UserspaceTimestamp # in a container, the kernel's boot id stays the same
            reboot_timeout: 1800
          vars:
            # The module compares the output of two commands. On a terminal, pam_systemd 258 adds escape sequences that differ
            # for each call, which would look like a completed reboot.
            ansible_ssh_use_tty: false
        - name: Acquire the run lock again after the reboot
          ansible.builtin.include_role:
            name: evnode.sequencer_ha.lock
        - name: Wait for the member to be in sync
          ansible.builtin.include_tasks:
            file: join.yml

    - name: Wait for the DA-included height
      when: restart_repairs and restart_joined is not failed
      block:
        # At every later start, the node would read the DA layer from that height again.
        - name: Remove da.start_height from the member's files (no restart)
          ansible.builtin.include_tasks:
            file: write.yml
          vars:
            restart_keep_time: true

        - name: Wait for the member's DA-included height to catch up
          evnode.sequencer_ha.member:
            state: da_caught_up
            timeout: "{{ evnode_block_timeout }}"

    - name: Show the progress
      ansible.builtin.debug:
        msg: "{{ ansible_loop.index }} of {{ ansible_loop.length }}: {{ inventory_hostname }} is back in sync."
      vars:
        stage_progress: true
      when: restart_joined is not failed
