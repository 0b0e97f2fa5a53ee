---
# Whether a new host lacks the binary, or has a different one.
provision_copies: >-
  {{ not ansible_check_mode
     and discovery_chain.joining | map('extract', hostvars, ['provision_account', 'has_program']) | reject | length > 0 }}

provision_client_binary:
  sha256: "{{ hostvars[evnode_sequencer_host].provision_client_source.source.program_sha256 }}"
  unit: "{{ hostvars[evnode_sequencer_host].provision_client_source.source.unit }}"
  user: "{{ hostvars[evnode_sequencer_host].provision_client_source.source.user }}"
  group: "{{ hostvars[evnode_sequencer_host].provision_client_source.source.group }}"
