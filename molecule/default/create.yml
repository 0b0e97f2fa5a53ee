---
- name: Create the lab
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Boot the hosts and start a chain on the first one
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", "-m", lab, chain-up]
        chdir: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
      register: lab_up
      changed_when: true

    - name: Print the path of the inventory
      ansible.builtin.debug:
        msg: "{{ lab_up.stdout_lines }}"
