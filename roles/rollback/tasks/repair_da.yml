---
# A rollback is the emergency exit, so every wait has a limit, and a failure stops it only with evnode_repair_da.
- name: Repair the DA-included height
  ignore_errors: true # noqa: ignore-errors the evaluation reports them
  block:
    - name: Try the repair
      ansible.builtin.import_tasks:
        file: repair_da_once.yml

    # No loop: Ansible would evaluate all its conditions before the first pass.
    - name: Try the repair a second time
      ansible.builtin.include_tasks:
        file: repair_da_once.yml
      when: rollback_refreeze.is_refrozen | default(false)

    - name: Try the repair a third time
      ansible.builtin.include_tasks:
        file: repair_da_once.yml
      when: rollback_refreeze.is_refrozen | default(false)

- name: Check that the sequencer's host leads and its DA-included height is current
  evnode.sequencer_ha.decide:
    about: evaluate_repair_before_rollback
  run_once: true
  register: rollback_repair_outcome
  ignore_errors: true

- name: Stop the rollback if the requested DA repair has failed
  ansible.builtin.fail:
    msg: "{{ rollback_repair_outcome.msg }}"
  run_once: true
  when: evnode_repair_da | bool and rollback_repair_outcome is failed

- name: Report the result of the DA repair
  ansible.builtin.debug:
    msg: "{{ rollback_repair_outcome.msg if rollback_repair_outcome is failed else rollback_repair_outcome.lines }}"
  run_once: true
