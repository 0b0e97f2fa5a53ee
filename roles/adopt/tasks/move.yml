---
- name: Move the sequencer under the run lock
  block:
    - name: Acquire the run lock
      evnode.sequencer_ha.run_lock:
        unit: "{{ evnode_unit }}"
        run: "{{ adopt_run }}"
        take_over: "{{ evnode_take_over }}"

    - name: Install the packages for the move
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.packages
        rolespec_validate: false
      vars:
        packages_wanted: "{{ adopt_plan.packages }}"
      when: adopt_plan.packages | length > 0

    - name: Change the Compose projects, and move the sequencer
      vars:
        stage_progress: true
      block:
        - name: Change the Compose projects so that no connection breaks
          evnode.sequencer_ha.adopt:
            state: prepared
            unit: "{{ evnode_unit }}"
            overrides: "{{ evnode_overrides }}"
            timeout: "{{ evnode_health_timeout }}"
            approved_plan: "{{ evnode_approved_plan }}"
            edit_compose: "{{ evnode_edit_compose }}"
          register: adopt_prepared
          when: adopt_plan.needs_preparation
        - name: Report the changed Compose projects
          ansible.builtin.debug:
            msg: "{{ adopt_prepared.steps }}"
          when: adopt_plan.needs_preparation

        - name: Move the sequencer and wait for the next block
          evnode.sequencer_ha.adopt:
            state: "{{ adopt_state }}"
            unit: "{{ evnode_unit }}"
            overrides: "{{ evnode_overrides }}"
            timeout: "{{ evnode_health_timeout }}"
            approved_plan: "{{ evnode_approved_plan and adopt_prepared.fingerprint | default(evnode_approved_plan) }}"
            edit_compose: "{{ evnode_edit_compose }}"
          register: adopt_moved
          when: adopt_plan.needs_move
        - name: Report the result of the move
          ansible.builtin.debug:
            msg: "{{ adopt_moved.sentence }}"
          when: adopt_plan.needs_move

        # Before the next task, which drains a full node: its pool empties only while it has a peer.
        - name: Check the connections of the other containers
          ansible.builtin.include_tasks:
            file: connect.yml
      always:
        - name: Disable the moved services in Compose, or restore the projects
          evnode.sequencer_ha.adopt:
            state: composed
            unit: "{{ evnode_unit }}"
            edit_compose: "{{ evnode_edit_compose }}"
          register: adopt_composed
        - name: Report the state of the Compose projects
          ansible.builtin.debug:
            msg: "{{ adopt_lines }}"
          vars:
            adopt_lines: >-
              {{ adopt_composed.steps + (adopt_composed.compose or adopt_moved.compose | default([]))
                 + adopt_moved.next_step | default([]) }}
          when: adopt_lines | length > 0
  always:
    - name: Release the run lock
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
      vars:
        discovery_chain:
          run: "{{ adopt_run }}"
