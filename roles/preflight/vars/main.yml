---
preflight_ports: "{{ lookup('evnode.sequencer_ha.run_value', 'preflight_ports') }}"
preflight_copy_endpoints: "{{ lookup('evnode.sequencer_ha.run_value', 'copy_endpoints') }}"
# A profile masks the user name and the password in a URL.
preflight_client_has_password: "{{ '<hidden>@' in evnode_execution_rpc }}"
preflight_binary_has_run: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('preflight_binary_history.has_run', 'defined')
     | map(attribute='preflight_binary_history.has_run') is any }}
