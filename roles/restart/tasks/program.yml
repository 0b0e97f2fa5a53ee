---
- name: Read the new binary
  ansible.builtin.import_tasks:
    file: checksum.yml

- name: Find the members that need the new binary
  ansible.builtin.import_tasks:
    file: compare.yml

- name: Test the new binary
  ansible.builtin.include_tasks:
    file: test_binary.yml
  vars:
    restart_binary_host: "{{ restart_test_host }}"
    restart_binary_sha256: "{{ restart_sha256 }}"

- name: Read from a download whether the new binary can poll the DA node
  when: restart_from_url and inventory_hostname == restart_test_host and not ansible_check_mode
  block:
    - name: Download the new binary
      ansible.builtin.include_tasks:
        file: transfer.yml
    - name: Read the download
      ansible.builtin.include_tasks:
        file: compare.yml

- name: Plan the upgrade
  evnode.sequencer_ha.decide:
    about: plan_upgrade
    values:
      selected: "{{ restart_scope.selected }}"
      file: "{{ '' if restart_from_url else restart_file.stat.path }}"
  run_once: true
  register: restart_upgrade
