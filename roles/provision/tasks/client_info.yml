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
  ignore_errors: "{{ not provision_installs }}"
  when: evnode_is_sequencer

- name: Detect an existing execution client
  evnode.sequencer_ha.member_client:
    state: read
  timeout: 300
  register: provision_client
  ignore_errors: "{{ not provision_installs }}"
  when: evnode_joins and hostvars[evnode_sequencer_host].provision_client_source.source | default(none, true) is not none
