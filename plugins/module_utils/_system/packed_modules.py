# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules in each zipapp, by entry module and package. Do not edit: ``make zipapps`` generates this file."""

from __future__ import annotations

MODULES = {
    "_adopt.compose_job": {
        "_adopt": """compose compose_block compose_job compose_project compose_record container_ports mover_unit
            neighbours network pool programs record""",
        "_facts": """client_unit default_home discovery last_cluster node_answer node_files origin port unit_command
            wrapper""",
        "_member": "crash_loop guard_state incomplete_copy mode receipt start_check store",
        "_node": """block_log client_flags da_polling execution flags http_client node_settings peer_id raft_store
            raft_timeouts rpc signer varint version""",
        "_proxy": "client_peers",
        "_records": "node rebuild store",
        "_system": """as_account as_user disk errors files host_firewall host_port ip_stack journal json_text
            masking namespaces nftables packed packed_modules paths playbook process procfs root_port
            service_account service_names socket_priority systemd tools trust trusted_path unit_file unit_properties
            unit_secrets unit_writer wait""",
        "_types": "chain_file clients compose da host_facts mode profile reach readings start status strays",
        "_upgrade": "block_yaml format_11 formats records",
    },
    "_adopt.move": {
        "_adopt": "client_move home move mover_unit old_process pool port_forwards record unit_files",
        "_facts": """client_unit default_home discovery last_cluster node_answer node_files origin unit_command
            wrapper""",
        "_handover": "node protocol",
        "_member": "crash_loop guard_state incomplete_copy member mode pause receipt start_check store",
        "_node": """block_log client_flags da_polling execution flags host_address http_client node_settings peer_id
            raft_store raft_timeouts rpc signer varint version""",
        "_proxy": "client_peers",
        "_records": "node rebuild store",
        "_system": """as_account as_user disk errors files host_port image_root ip_stack journal json_text masking
            namespaces nftables open_files packed packed_modules paths playbook process procfs service_account
            service_names socket_priority systemd tools tree trust trusted_path unit_file unit_properties
            unit_secrets unit_writer wait""",
        "_types": "chain_file clients da host_facts mode profile reach readings start status strays",
        "_upgrade": "block_yaml format_11 formats records",
    },
    "_drain.stop_by_hand": {
        "_drain": "backlog drain drain_mark stop_by_hand",
        "_node": "execution flags http_client node_settings raft_timeouts rpc",
        "_proxy": "client_peers client_proxy",
        "_records": "store",
        "_system": """as_account daemon duties errors files host_port journal json_text masking namespaces nftables
            paths playbook process procfs service_account service_names socket_priority systemd tools trust
            trusted_path unit_file unit_properties unit_secrets unit_writer wait""",
        "_upgrade": "block_yaml format_11 formats records",
    },
    "_guard.daemon": {
        "_election": "leader_events successor",
        "_facts": "origin raft_peers wrapper",
        "_guard": """config daemon deposed_leader early_start follower_role hung_shutdown kill_check leader_check
            log_reader log_summary node_process node_queries peers progress_record raft_log_check rule silent_raft
            store_flush""",
        "_member": "guard_state",
        "_node": """databases flags http_client lag node_settings raft_probe raft_snapshots raft_store raft_timeouts
            rpc varint""",
        "_records": "node store",
        "_system": """as_account as_user daemon duties errors files host_port journal json_text masking namespaces
            paths playbook process procfs service_account service_names systemd tools trust trusted_path unit_file
            unit_properties unit_secrets unit_writer wait""",
        "_types": "chain_file clients da host_facts mode profile reach start status strays",
        "_upgrade": "block_yaml format_11 formats records",
    },
    "_handover.program": {
        "_drain": "backlog drain drain_mark",
        "_facts": "origin",
        "_handover": """after client_ahead coordinator election first_leader freeze host intake messages node
            participant program protocol record refetch removal runtime settings""",
        "_member": """abandoned_block client_sandbox fence guard_state incomplete_copy isolated_node member mode
            pause receipt seal start_check store unwind""",
        "_node": """block_log client_flags execution flags host_address http_client node_settings raft_probe
            raft_snapshots raft_store raft_timeouts rpc varint""",
        "_proxy": "client_peers client_proxy",
        "_records": "rebuild store",
        "_system": """as_account as_user errors files host_port journal json_text masking namespaces nftables
            open_files paths playbook process procfs root_port service_account service_names socket_priority systemd
            tools trust trusted_path unit_file unit_properties unit_secrets unit_writer wait""",
        "_types": "chain_file clients da host_facts profile reach start status strays",
        "_upgrade": "block_yaml format_11 formats records",
    },
    "_self_repair.service": {
        "_da": "da_config da_gap da_start da_window",
        "_drain": "backlog drain drain_mark",
        "_election": "election successor_rule",
        "_execution_client": "chain_rules loaded_rules",
        "_facts": """client_unit default_home discovery last_cluster node_answer node_files origin unit_command
            wrapper""",
        "_handover": "protocol settings",
        "_member": """abandoned_block client_sandbox crash_loop disks guard_state halt incomplete_copy maintenance
            member mode node_memory pause receipt rules_record start_check store unwind""",
        "_node": """block_log client_flags da_blobs da_client da_history da_polling da_position da_progress
            egress_proxy execution flags host_address http_client lag node_settings peer_id pending_limit quorum
            raft_probe raft_store raft_timeouts rpc signer varint version""",
        "_proxy": "client_peers client_proxy service_probe",
        "_records": "lock node rebuild store unfinished",
        "_self_repair": """access backoff client_repair client_rules config members memory pause_probe position
            repair_monitor repair_unit request service service_monitor turns""",
        "_system": """as_account as_user daemon disk duties errors files host_port ip_stack journal json_text
            masking namespaces nftables paths playbook process procfs service_account service_names socket_priority
            systemd tools trust trusted_path unit_file unit_properties unit_secrets unit_writer wait""",
        "_types": "chain_file clients da host_facts mode profile reach readings start status strays transfer",
        "_upgrade": "block_yaml format_11 formats records",
    },
    "_store_copy.checkpoint": {
        "_drain": "backlog drain drain_mark",
        "_facts": "raft_peers",
        "_member": "incomplete_copy member pause",
        "_node": "execution flags host_address http_client node_settings quorum raft_probe raft_timeouts rpc",
        "_proxy": "client_peers client_proxy",
        "_records": "lock node store unfinished",
        "_store_copy": "archive checkpoint progress",
        "_system": """as_account disk errors files host_port journal json_text masking namespaces nftables packed
            packed_modules paths playbook process procfs service_account service_names socket_priority systemd tools
            trust trusted_path unit_file unit_properties unit_secrets unit_writer wait""",
        "_types": "copy_stop mode",
        "_upgrade": "block_yaml format_11 formats records",
    },
    "_store_copy.listener": {
        "_store_copy": "listener",
        "_system": "root_port",
    },
    "_watch.daemon": {
        "_drain": "drain_mark",
        "_election": "leader_events successor",
        "_facts": "installed kernel port protections raft_peers reach",
        "_member": """disks guard_state halt history incomplete_copy maintenance mode node_memory raft_record
            rules_record store""",
        "_node": """da_blobs da_client da_polling da_progress egress_proxy execution flags header_hash http_client
            lag node_settings pending_limit quorum raft_probe raft_store raft_timeouts rpc varint""",
        "_proxy": "client_peers client_proxy proxy_probe service_probe",
        "_records": "lock node services store unfinished",
        "_self_repair": "access backoff pause_probe",
        "_system": """as_account daemon disk duties errors files host_port immutable journal json_text masking
            namespaces nftables paths playbook process procfs root_port service_account service_names
            socket_priority systemd tools trust trusted_path unit_file unit_properties unit_secrets unit_writer wait""",
        "_types": "chain_file clients da host_facts installed mode profile reach start status strays",
        "_upgrade": "block_yaml format_11 formats records",
        "_watch": """admission arming client_head client_probe client_routes config daemon fast_failover gone_peers
            http_server leader link_probe metrics paused_leader reach_probe slow_disk stalled_leader""",
    },
}
