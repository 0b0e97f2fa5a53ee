---
- name: Destroy the lab
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Remove the hosts
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", "-m", lab, down]
        chdir: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
      changed_when: true
