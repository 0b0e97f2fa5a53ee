---
- name: Check that the member is reachable
  ansible.builtin.assert:
    that:
      - evnode_maintenance not in discovery_chain.unread
    fail_msg: "{{ evnode_maintenance }} could not be queried. Bring its host back first. Nothing was changed."
    quiet: true
  run_once: true

- name: Acquire the run lock on the reachable members
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    take_over: "{{ evnode_take_over }}"

- name: Allow the member to start
  evnode.sequencer_ha.maintenance:
    unit: "{{ evnode_unit }}"
    name: "{{ inventory_hostname }}"
    members: "{{ evnode_in_maintenance | reject('eq', evnode_maintenance) | list }}"

- name: Start the member
  when: not ansible_check_mode and discovery_chain.state != 'single' and not hostvars[evnode_maintenance].discovery_self.halt | default(none)
  block:
    - name: Start the stopped members that are safe to start
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.recovery

    - name: Remove an abandoned block from the execution client
      evnode.sequencer_ha.member:
        state: client_repaired
        client: "{{ evnode_execution_client | default(omit, true) }}"
        timeout: "{{ evnode_block_timeout }}"
      when: inventory_hostname == evnode_maintenance and evnode_execution_rpc | length > 0

    - name: Wait for a new block on the member
      evnode.sequencer_ha.node_status_info:
        unit: "{{ evnode_unit }}"
        grow_by: 1
        grow_timeout: "{{ evnode_block_timeout if inventory_hostname in recovery_plan.start else 0 }}"
      timeout: "{{ evnode_block_timeout | int + 300 }}"
      register: maintenance_status
      when: inventory_hostname == evnode_maintenance

    - name: Check that the member has rejoined
      ansible.builtin.assert:
        that:
          - maintenance_status.status.raft is true
        fail_msg: "The maintenance of {{ evnode_maintenance }} has ended, but its node has not rejoined the cluster."
        quiet: true
      when: inventory_hostname == evnode_maintenance

    - name: Let the member's execution client reconnect
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.clients
        tasks_from: wait_for_peers.yml
      when: inventory_hostname == evnode_maintenance
