# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
requires_ansible: ">=2.16.0"
action_groups:
  sequencer_ha:
    - adopt
    - binary_export
    - combined
    - decide
    - follow_progress
    - handover
    - host_info
    - member
    - member_client
    - member_config
    - node_status_info
    - outage_info
    - peer_id_info
    - rtt_info
    - run_lock
    - secret_files
    - sequencer_info
    - store_copy
# Parts of the playbooks that have been replaced.
plugin_routing:
  modules:
    chain_verify:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use the playbook evnode.sequencer_ha.verify.
    cutover_window:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.handover.
    execution_client:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member.
    execution_client_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.host_info.
    kms_access_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.host_info.
    member_directories:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member.
    member_revert:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use the playbook evnode.sequencer_ha.rollback.
    member_settle:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use the playbook evnode.sequencer_ha.restart.
    member_unit:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member.
    mode_switch:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member.
    node_key:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member.
    phase_gate:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.decide.
    port_probe:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.rtt_info.
    preflight_judge:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use the playbook evnode.sequencer_ha.preflight.
    raft_seal:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member.
    run_journal:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member.
    secret_read:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.secret_files.
    secret_write:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.secret_files.
    sequencer_pause:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.store_copy.
    signer_proof:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.member.
    store_head_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.node_status_info.
    store_manifest_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.store_copy.
    store_pull:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.store_copy.
    store_share:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use evnode.sequencer_ha.store_copy.
