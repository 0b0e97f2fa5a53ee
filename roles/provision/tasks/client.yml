---
- name: Read the execution clients
  ansible.builtin.include_tasks:
    file: client_info.yml
  vars:
    provision_installs: true

- name: Create the execution client's account and directories
  evnode.sequencer_ha.member_client:
    state: prepared
  when: provision_client.needed | default(false)

- name: Copy the execution client's binary and files
  ansible.builtin.include_tasks:
    file: program.yml
  vars:
    provision_source: "{{ provision_copied.value }}"
    provision_dest: "{{ provision_copied.key }}"
    provision_binary: "{{ provision_client_binary if provision_source == provision_dest else none }}"
    provision_is_missing: "{{ provision_copied.key in provision_client.lacking | default([]) }}"
  loop: "{{ hostvars[evnode_sequencer_host].provision_client_source.copied | dict2items }}"
  loop_control:
    loop_var: provision_copied
  when:
    - not ansible_check_mode
    - >-
      provision_copied.key in discovery_chain.joining | map('extract', hostvars, 'provision_client')
      | selectattr('lacking', 'defined') | map(attribute='lacking') | flatten

- name: Start and verify the execution client
  evnode.sequencer_ha.member_client:
    state: installed
  when: provision_client.needed | default(false)
