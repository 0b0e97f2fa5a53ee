---
- name: Install the missing tools
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.packages
  vars:
    packages_wanted: "{{ tools_missing_packages }}"

- name: Report the installed packages
  ansible.builtin.debug:
    msg: Installed {{ tools_missing_packages | join(', ') }} on {{ inventory_hostname }}.
  when: tools_missing_packages | length > 0

- name: Repeat preflight, which has skipped the checks that need these tools
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.preflight
    tasks_from: repeat.yml
  when: preflight_result is defined

- name: Read the client path again
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: read.yml
  when: preflight_result is not defined and clients_read is defined
