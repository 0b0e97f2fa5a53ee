# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules in each zipapp, by entry module and package. Do not edit: ``make zipapps`` generates this file."""

from __future__ import annotations

MODULES = {
    "_adopt.move": {
        "_adopt": "client_move home move old_process port_forwards record unit_files",
        "_facts": "origin",
        "_handover": "node protocol",
        "_member": "member pause",
        "_node": "block_log execution flags host_address http_client rpc",
        "_system": """as_account as_user disk errors files host_port image_root journal json_text masking namespaces
            open_files packed packed_modules paths process procfs service_account service_names socket_priority
            systemd tools tree trust trusted_path unit_file unit_properties unit_secrets unit_writer wait""",
    },
    "_da_monitor.service": {
        "_da_monitor": """access backoff client_repair config members memory pause_probe position repair_monitor
            repair_unit request service service_monitor turns""",
        "_handover": "protocol settings",
        "_member": """abandoned_block client_peers client_proxy client_sandbox da_config da_gap da_start da_window
            disks drain drain_mark election halt incomplete_copy maintenance member mode node_memory pause
            service_probe successor_rule unwind""",
        "_node": """client_flags da_blobs da_client da_history da_polling da_position da_progress egress_proxy
            execution flags host_address http_client lag pending_limit quorum raft_probe raft_store rpc""",
        "_system": """as_account daemon duties errors files host_port journal json_text lock masking namespaces
            nftables paths playbook process procfs service_account service_names socket_priority systemd tools trust
            trusted_path unfinished unit_file unit_properties unit_secrets unit_writer wait""",
        "_types": "clients da mode profile reach status strays",
    },
    "_guard.daemon": {
        "_facts": "origin raft_reference wrapper",
        "_guard": """config daemon deposed_leader early_start follower_role hung_shutdown kill_check leader_check
            log_reader log_summary node_process node_queries peers raft_log_check rule silent_raft store_flush""",
        "_member": "guard_state leader_events successor",
        "_node": "databases flags http_client lag raft_probe raft_snapshots raft_store rpc",
        "_system": """as_account as_user daemon duties errors files host_port journal json_text masking namespaces
            paths process procfs service_account service_names systemd tools trust trusted_path unit_file
            unit_properties unit_secrets unit_writer wait""",
        "_types": "clients da mode profile reach status strays",
    },
    "_handover.program": {
        "_facts": "origin",
        "_handover": """after client_ahead coordinator election host messages node participant program protocol
            record refetch removal runtime settings""",
        "_member": """abandoned_block client_peers client_proxy client_sandbox drain drain_mark fence
            incomplete_copy isolated_node member mode pause seal unwind""",
        "_node": """block_log client_flags execution flags host_address http_client raft_probe raft_snapshots
            raft_store rpc""",
        "_system": """as_account as_user errors files host_port journal json_text masking namespaces nftables
            open_files paths process procfs root_port service_account service_names socket_priority systemd tools
            trust trusted_path unit_file unit_properties unit_secrets unit_writer wait""",
    },
    "_store_copy.checkpoint": {
        "_facts": "raft_reference",
        "_member": "client_peers client_proxy drain drain_mark incomplete_copy member pause",
        "_node": "execution flags host_address http_client quorum raft_probe rpc",
        "_store_copy": "archive checkpoint progress",
        "_system": """as_account disk errors files host_port json_text lock masking namespaces nftables packed
            packed_modules paths playbook process procfs service_account service_names socket_priority systemd tools
            trust trusted_path unfinished unit_file unit_properties unit_secrets unit_writer wait""",
        "_types": "copy_stop",
    },
    "_store_copy.listener": {
        "_store_copy": "listener",
        "_system": "root_port",
    },
    "_watch.daemon": {
        "_da_monitor": "access backoff pause_probe",
        "_facts": "installed kernel port protections raft_reference reach",
        "_member": """client_peers client_proxy disks drain_mark guard_state halt history incomplete_copy
            leader_events maintenance mode node_memory proxy_probe raft_record service_probe store successor""",
        "_node": """da_blobs da_client da_polling da_progress egress_proxy execution flags header_hash http_client
            lag pending_limit raft_probe raft_store rpc""",
        "_system": """as_account daemon duties errors files host_port journal json_text lock masking namespaces
            nftables paths playbook process procfs root_port service_account service_names socket_priority systemd
            tools trust trusted_path unfinished unit_file unit_properties unit_secrets unit_writer wait""",
        "_types": "clients da installed mode profile reach status strays",
        "_watch": """admission arming client_head client_probe client_routes config daemon fast_failover gone_peers
            http_server leader metrics paused_leader reach_probe stalled_leader""",
    },
}
