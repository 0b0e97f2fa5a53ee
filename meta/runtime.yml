# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
requires_ansible: ">=2.22.0"
plugin_routing:
  action:
    member_raft:
      redirect: evnode.sequencer_ha.member
    member_removal:
      redirect: evnode.sequencer_ha.member
    member_services:
      redirect: evnode.sequencer_ha.member
    member_unit:
      redirect: evnode.sequencer_ha.member
action_groups:
  sequencer_ha:
    - adopt
    - backup
    - binary_export
    - client_path
    - compose_projects
    - da_info
    - decide
    - follow_progress
    - fork_info
    - halt
    - handover
    - host_info
    - load_balancer_info
    - maintenance
    - member
    - member_binary
    - member_chain_file
    - member_client
    - member_config
    - member_files
    - member_firewall
    - member_raft
    - member_removal
    - member_services
    - member_unit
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
