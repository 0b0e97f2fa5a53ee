---
- name: Read the hosts
  ansible.builtin.include_tasks:
    file: read.yml
  when: clients_read is not defined

- name: Install HAProxy
  ansible.builtin.include_tasks:
    file: package.yml
  when: not ansible_check_mode and lookup('evnode.sequencer_ha.run_value', 'lacks_haproxy')
