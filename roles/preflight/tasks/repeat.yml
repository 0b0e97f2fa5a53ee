---
# For a run that has installed tools since its preflight.
- name: Inspect the hosts and the network again
  ansible.builtin.include_tasks:
    file: read.yml

- name: Evaluate the preflight checks again
  evnode.sequencer_ha.decide:
    about: preflight
  run_once: true
  register: preflight_repeated

- name: Stop if a preflight check fails with the new tools
  ansible.builtin.fail:
    msg: "{{ preflight_repeated.table }}"
  run_once: true
  when: preflight_repeated.blocked

- name: Show the checks again if there is a new warning
  ansible.builtin.debug:
    msg: "{{ preflight_repeated.table }}"
  run_once: true
  when: preflight_repeated.warning_ids | reject('in', preflight_result.warning_ids) | list | length > 0
