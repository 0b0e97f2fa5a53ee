---
- name: Read the hosts, and make the execution clients peers
  ansible.builtin.include_tasks:
    file: peers.yml
  when: evnode_client_parts | length > 0

- name: Check the client ports
  evnode.sequencer_ha.decide:
    about: require_client_path
  run_once: true
  register: clients_checked

- name: Warn about the client path
  ansible.builtin.debug:
    msg: "{{ clients_checked.lines }}"
  run_once: true
  when: clients_checked.lines | length > 0

- name: Install the watch service
  ansible.builtin.include_tasks:
    file: leader.yml
  when: evnode_http_port | int > 0 and not clients_only_updates

- name: Set up or remove the client proxy
  ansible.builtin.include_tasks:
    file: proxy.yml
  when: "'proxy' in evnode_client_parts"
