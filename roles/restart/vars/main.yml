---
restart_leader: >-
  {{ groups['evnode_members'] | zip(groups['evnode_members'] | map('extract', hostvars, ['restart_asked', 'status', 'leader']))
     | selectattr('1', 'true') | map('first') }}
restart_controllers: >-
  {{ restart_scope.selected | zip(restart_scope.selected | map('extract', hostvars, ['lock_taken', 'runs_controller']))
     | selectattr('1', 'true') | map('first') }}
restart_first_height: >-
  {{ (restart_scope.selected | map('extract', hostvars, ['restart_before', 'status', 'height']) | select('number') | list
      or [0]) | max }}

# Why this member is restarted even if its files are unchanged. Another role can pass its own restart_reason.
restart_forced: >-
  {{ restart_reason | default('') or ('requested with evnode_restart' if inventory_hostname in restart_scope.requested else '') }}
# Check mode has not written the files, so the member cannot see that they change.
restart_predicted: >-
  {{ 'its configuration would change' if ansible_check_mode and (node_config_written | default({})).changed | default(false) else '' }}

restart_from_url: "{{ '://' in evnode_program }}"
restart_sha256: "{{ evnode_program_sha256 | lower if restart_from_url else restart_file.stat.checksum }}"
restart_wanted_sha256: "{{ restart_sha256 if evnode_program | length > 0 and inventory_hostname in restart_scope.selected else '' }}"
restart_upgrades: "{{ restart_wanted_sha256 | length > 0 and restart_sha256 != discovery_self.sequencer.binary_sha256 }}"
restart_copy: /var/lib/evnode-ha/{{ evnode_unit }}/program # only root can change what is there
