---
- name: Verify the cluster without the collection's own checks
  hosts: evnode_members
  gather_facts: false
  become: true
  tasks:
    - name: Check that the node and its services are running
      ansible.builtin.command:
        argv: [systemctl, is-active, "{{ item }}{{ evnode_service }}"]
      loop: ["", evnode-guard-, evnode-watch-]
      changed_when: false

    - name: Read the node's Raft role
      ansible.builtin.uri:
        url: http://127.0.0.1:7331/raft/node
        return_content: true
      register: raft_node

    - name: Check that exactly one member is the leader
      ansible.builtin.assert:
        that: replies | selectattr('is_leader') | list | length == 1
      vars:
        replies: "{{ ansible_play_hosts | map('extract', hostvars, ['raft_node', 'content']) | map('from_json') }}"
