---
restart_is_leader: "{{ restart_asked.status.leader | default(none) is true }}"
restart_controllers: "{{ lookup('evnode.sequencer_ha.run_value', 'restarted_controllers') }}"
restart_first_height: "{{ lookup('evnode.sequencer_ha.run_value', 'height_before_restart') }}"

# Why this member is restarted even if its files are unchanged. Another role can pass its own restart_reason.
restart_forced: >-
  {{ restart_reason | default('') or ('requested with evnode_restart' if inventory_hostname in restart_scope.requested else '') }}
# This names the changed settings, and is also right in check mode, in which the member's files have not changed.
restart_predicted: "{{ (node_config_written | default({})).restart_reason | default('') }}"

restart_from_url: "{{ '://' in evnode_program }}"
restart_sha256: "{{ evnode_program_sha256 | lower if restart_from_url else restart_file.stat.checksum }}"
restart_wanted_sha256: "{{ restart_sha256 if evnode_program | length > 0 and inventory_hostname in restart_scope.selected else '' }}"
restart_upgrades: "{{ restart_wanted_sha256 | length > 0 and restart_sha256 != discovery_self.sequencer.binary_sha256 }}"
restart_copy: /var/lib/evnode-ha/{{ evnode_unit }}/program # only root can write to this directory
