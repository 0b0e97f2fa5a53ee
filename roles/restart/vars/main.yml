---
restart_is_leader: "{{ restart_asked.status.leader | default(none) is true }}"
restart_controllers: "{{ lookup('evnode.sequencer_ha.run_value', 'restarted_controllers') }}"
restart_first_height: "{{ lookup('evnode.sequencer_ha.run_value', 'height_before_restart') }}"

# Why this member is restarted even if its files are unchanged. Another role can pass its own restart_reason.
restart_forced: >-
  {{ restart_reason | default('') or ('its DA-included height was frozen' if restart_repairs else '')
     or ('requested with evnode_restart' if inventory_hostname in restart_scope.requested else '') }}
# This names the changed settings, and is also right in check mode, in which the member's files have not changed.
restart_predicted: "{{ (restart_preview | default({})).restart_reason | default('') }}"

restart_from_url: "{{ '://' in evnode_program }}"
restart_sha256: "{{ evnode_program_sha256 | lower if restart_from_url else restart_file.stat.checksum }}"
restart_wanted_sha256: "{{ restart_sha256 if restart_installs else '' }}"
restart_upgrades: "{{ restart_wanted_sha256 | length > 0 and restart_sha256 != discovery_self.sequencer.binary_sha256 }}"
restart_copy: /var/lib/evnode-ha/{{ evnode_unit }}/program # only root can write to this directory
restart_client_sha256: >-
  {{ restart_client_program.sha256 if restart_client_program is defined and inventory_hostname in restart_scope.selected else '' }}
restart_chain_sha256: "{{ restart_chain.due[inventory_hostname] | default('') }}"
restart_upgrades_client: "{{ inventory_hostname in restart_client_upgrade.due | default([]) }}"
restart_repairs: "{{ inventory_hostname in restart_scope.frozen | default({}) }}"
# Why the rollout has stopped, empty while it continues.
restart_error: "{{ lookup('evnode.sequencer_ha.run_value', 'rollout_error') }}"
restart_is_requested: "{{ not restart_only_followers | default(false) }}" # other runs install no binary and reboot no host
restart_installs: "{{ restart_is_requested and evnode_program | length > 0 and inventory_hostname in restart_scope.selected }}"
restart_reboots: "{{ restart_is_requested and evnode_reboot | bool }}"
restart_completes: "{{ restart_upgrade.completes | default(false) and restart_scope.down | length == 0 and not ansible_check_mode }}"
restart_transfers: "{{ restart_upgrades and not restart_compared.binaries.is_kept | default(false) }}"
restart_test_host: "{{ lookup('evnode.sequencer_ha.run_value', 'binary_test_host') }}"
restart_binary_has_run: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('restart_binary_history.has_run', 'defined')
     | map(attribute='restart_binary_history.has_run') is any }}
restart_changes: "{{ lookup('evnode.sequencer_ha.run_value', 'rollout_changes') }}"
