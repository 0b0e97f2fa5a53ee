---
tools_missing_packages: "{{ lookup('evnode.sequencer_ha.run_value', 'packages')[inventory_hostname] | default([]) }}"
