---
# Preflight does not read file contents, and has a check for an unreadable client.
- name: Read the execution client of the sequencer
  evnode.sequencer_ha.member_client:
    state: read
    client_unit: "{{ evnode_client_unit }}"
    contents: "{{ provision_installs }}"
  timeout: 300
  register: provision_client_source
  no_log: true # its command line and its variables may hold secrets, and one of its files is the JWT secret
  ignore_errors: true # the last task fails, except in preflight
  when: evnode_is_sequencer

- name: Detect an existing execution client
  evnode.sequencer_ha.member_client:
    state: read
  timeout: 300
  register: provision_client
  ignore_errors: true
  when: evnode_joins and hostvars[evnode_sequencer_host].provision_client_source.source | default(none, true) is not none

# On all hosts: ignore_errors lets an unreachable one drop out, and ansible-core 2.16 continues beside a failed one.
- name: Fail if an execution client could not be read
  ansible.builtin.fail:
    msg: "{{ provision_errors | first if provision_errors else provision_dropped | join(', ') ~ ' became unreachable.' }}"
  vars:
    provision_results: >-
      {{ [hostvars[evnode_sequencer_host].provision_client_source]
         + ansible_play_hosts | map('extract', hostvars, 'provision_client') | list }}
    provision_errors: "{{ provision_results | select('failed') | map(attribute='msg') | list }}"
    provision_dropped: "{{ ([evnode_sequencer_host] + discovery_chain.joining) | reject('in', ansible_play_hosts) | list }}"
  run_once: true
  when: provision_installs | bool and (provision_errors + provision_dropped) | length > 0
