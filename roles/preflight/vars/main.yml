---
preflight_ports: "{{ lookup('evnode.sequencer_ha.run_value', 'preflight_ports') }}"
preflight_copy_endpoints: "{{ lookup('evnode.sequencer_ha.run_value', 'copy_endpoints') }}"
# A profile masks the secrets in a URL.
preflight_client_has_password: "{{ '<hidden>' in evnode_execution_rpc }}"
