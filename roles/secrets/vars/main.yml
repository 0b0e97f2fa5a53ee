---
secrets_warnings: "{{ lookup('evnode.sequencer_ha.run_value', 'secret_warnings') }}"
