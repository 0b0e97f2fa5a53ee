---
rotate_passphrase: "{{ evnode_new_passphrase_file | length > 0 }}"
rotate_jwt: "{{ evnode_new_jwt_secret_file | length > 0 }}"
rotate_rekeyed: >-
  {{ groups['evnode_members'] | zip(groups['evnode_members'] | map('extract', hostvars, ['rotate_passphrase_check', 'changes'])
     | map('default', [])) | selectattr('1') | map('first') | list }}
rotate_restarted: >-
  {{ groups['evnode_members'] | zip(groups['evnode_members'] | map('extract', hostvars, ['rotate_jwt_check', 'changes'])
     | map('default', [])) | selectattr('1') | map('first') | list }}
rotate_roles: >-
  {{ rotate_restarted | zip(rotate_restarted | map('extract', hostvars, ['rotate_status', 'status', 'leader']) | map('default', none)) | list }}
# Members without a Raft role first, because an interrupted rotation may have broken them. Then followers, then the leader.
rotate_order: >-
  {{ ((rotate_roles | selectattr('1', 'none') | list) + (rotate_roles | selectattr('1', 'false') | list)
      + (rotate_roles | selectattr('1', 'true') | list)) | map('first') | list }}
