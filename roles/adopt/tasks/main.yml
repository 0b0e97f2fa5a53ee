---
- name: Discover how the sequencer runs
  evnode.sequencer_ha.adopt:
    state: "{{ adopt_state }}"
    unit: "{{ evnode_unit }}"
    overrides: "{{ evnode_overrides }}"
    timeout: "{{ evnode_health_timeout }}"
    approved_plan: "{{ evnode_approved_plan }}"
  check_mode: true
  changed_when: false
  register: adopt_plan
- name: Show the plan of the move
  ansible.builtin.debug:
    msg: >-
      {{ adopt_plan.steps + adopt_plan.unit_text.splitlines() + ['To approve exactly this plan: evnode_approved_plan=' ~
         adopt_plan.fingerprint] if adopt_plan.steps else
         [adopt_plan.sentence] + adopt_plan.compose + adopt_plan.next_step }}

- name: Move the sequencer
  when: adopt_plan.steps | length > 0
  block:
    - name: Acquire the run lock
      evnode.sequencer_ha.run_lock:
        unit: "{{ evnode_unit }}"
        run: "{{ adopt_run }}"
        take_over: "{{ evnode_take_over }}"
    - name: Move the sequencer and wait for the next block
      evnode.sequencer_ha.adopt:
        state: "{{ adopt_state }}"
        unit: "{{ evnode_unit }}"
        overrides: "{{ evnode_overrides }}"
        timeout: "{{ evnode_health_timeout }}"
        approved_plan: "{{ evnode_approved_plan }}"
      register: adopt_moved
    - name: Report the result of the move
      ansible.builtin.debug:
        msg: "{{ [adopt_moved.sentence] + adopt_moved.compose + adopt_moved.next_step }}"
      when: not ansible_check_mode
  always:
    - name: Release the run lock
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
      vars:
        discovery_chain:
          run: "{{ adopt_run }}"

- name: Check the forwards, and wait up to 90 s for the peers to reconnect
  evnode.sequencer_ha.adopt:
    state: connected
    unit: "{{ evnode_unit }}"
  register: adopt_connected
  when: not (ansible_check_mode and adopt_plan.steps | length > 0)

- name: Report the repaired forwards
  ansible.builtin.debug:
    msg: "{{ adopt_connected.steps }}"
  when: adopt_connected.steps | default([]) | length > 0
