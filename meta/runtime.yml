# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
requires_ansible: ">=2.16.0"
action_groups:
  sequencer_ha:
    - adopt
    - backup
    - binary_export
    - client_path
    - da_info
    - decide
    - follow_progress
    - halt
    - handover
    - host_info
    - maintenance
    - member
    - member_binary
    - member_client
    - member_config
    - member_files
    - member_firewall
    - node_status_info
    - outage_info
    - peer_id_info
    - probe_ports
    - restore
    - rtt_info
    - run_lock
    - secret_files
    - secret_rotation
    - sequencer_info
    - store_copy
# Parts of the playbooks that have been replaced.
plugin_routing:
  modules:
    chain_verify:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use the playbook evnode.sequencer_ha.verify instead.
    combined:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use the module that the option "module" named.
    cutover_window:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.handover instead.
    execution_client:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member instead.
    execution_client_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.host_info instead.
    kms_access_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.host_info instead.
    member_directories:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member instead.
    member_revert:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use the playbook evnode.sequencer_ha.rollback instead.
    member_settle:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use the playbook evnode.sequencer_ha.restart instead.
    member_unit:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member instead.
    mode_switch:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member instead.
    node_key:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member instead.
    phase_gate:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.decide instead.
    port_probe:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.rtt_info instead.
    preflight_judge:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use the playbook evnode.sequencer_ha.preflight instead.
    raft_seal:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member instead.
    run_journal:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member instead.
    secret_read:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.secret_files instead.
    secret_write:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.secret_files instead.
    sequencer_pause:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.store_copy instead.
    signer_proof:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member instead.
    store_head_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.node_status_info instead.
    store_manifest_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.store_copy instead.
    store_pull:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.store_copy instead.
    store_share:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.store_copy instead.
