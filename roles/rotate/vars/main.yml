---
rotate_passphrase: "{{ evnode_new_passphrase_file | length > 0 }}"
rotate_jwt: "{{ evnode_new_jwt_secret_file | length > 0 }}"
rotate_rekeyed: "{{ lookup('evnode.sequencer_ha.run_value', 'passphrase_rotation_hosts') }}"
rotate_restarted: "{{ lookup('evnode.sequencer_ha.run_value', 'jwt_rotation_order') }}"
