---
- name: Wait for a change of the Compose projects that an earlier run has started
  evnode.sequencer_ha.compose_projects:
    state: finished
    unit: "{{ evnode_unit }}"

- name: Discover how the sequencer runs
  evnode.sequencer_ha.adopt:
    state: "{{ adopt_state }}"
    unit: "{{ evnode_unit }}"
    overrides: "{{ evnode_overrides }}"
    timeout: "{{ evnode_health_timeout }}"
    approved_plan: "{{ evnode_approved_plan }}"
    edit_compose: "{{ evnode_edit_compose }}"
  check_mode: true
  changed_when: ansible_check_mode and adopt_plan.steps | default([]) | length > 0
  register: adopt_plan
- name: Show the plan of the move
  ansible.builtin.debug:
    msg: >-
      {{ adopt_plan.steps + adopt_plan.unit_text.splitlines() + ['To approve exactly this plan: evnode_approved_plan=' ~
         adopt_plan.fingerprint] if adopt_plan.steps else
         [adopt_plan.sentence] + adopt_plan.compose + adopt_plan.next_step }}
  vars:
    stage_progress: true

- name: Move the sequencer
  ansible.builtin.include_tasks:
    file: move.yml
  when: adopt_plan.steps | length > 0 and not ansible_check_mode

- name: Check the connections of the other containers
  ansible.builtin.include_tasks:
    file: connect.yml
  when: adopt_plan.steps | length == 0
