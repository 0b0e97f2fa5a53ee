---
- name: Uninstall under the run lock
  when: evnode_uninstall | bool
  any_errors_fatal: true
  block:
    - name: Acquire the run lock
      evnode.sequencer_ha.run_lock:
        unit: "{{ evnode_unit }}"
        run: "{{ discovery_chain.run }}"
        take_over: "{{ evnode_take_over }}"

    - name: Remove the proxy, services and accounts
      evnode.sequencer_ha.adopt:
        state: uninstalled
        unit: "{{ evnode_unit }}"
  always:
    - name: Release the run lock
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.lock
        tasks_from: release.yml
        rolespec_validate: false

- name: List the files and packages that the uninstall does not remove
  ansible.builtin.debug:
    msg: "{{ provision_removal.lines }}"
  run_once: true
  when: not ansible_check_mode
