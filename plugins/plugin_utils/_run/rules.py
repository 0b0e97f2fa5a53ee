# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Constraints on each setting. Types and defaults are in the argument specification."""

from __future__ import annotations

import math
import typing as t

from ...module_utils._types.copy_stop import MAX_STOP_S


class Rules(t.NamedTuple):
    """Rules of one setting; a test expects an entry for every setting."""

    alike: bool = False
    """Every member needs the same value, and a run with different ones is refused."""
    once: bool = False
    """It is meant for one run, so a value in the inventory gets a warning."""
    planned: str = ""
    """Its name in the fingerprint of a plan: with another value the plan has to be approved again."""
    limits: tuple[float, float] | None = None
    """The lowest and the highest valid number."""
    listed: bool = True
    """The plan lists it if it differs from its default."""
    actions: tuple[str, ...] = ()
    """The only actions that use it. After -e, any other run refuses it."""


_PORT, _NOT_NEGATIVE = (0, 65535), (0, math.inf)
RULES = {
    "evnode_accept_forced_inclusion": Rules(alike=True),
    "evnode_accept_unverified_hosts": Rules(alike=True, listed=False),
    "evnode_address": Rules(listed=False),
    "evnode_adopt_undo": Rules(actions=("adopt",)),
    "evnode_allow_unguarded": Rules(alike=True, once=True),
    "evnode_application_flags": Rules(planned="application_flags"),
    "evnode_approved_plan": Rules(alike=True, listed=False),
    "evnode_backup_dir": Rules(listed=False, actions=("backup", "remove")),
    "evnode_backup_from": Rules(alike=True, listed=False, actions=("backup",)),
    "evnode_backup_secrets": Rules(alike=True, listed=False, actions=("backup",)),
    "evnode_client_proxy": Rules(alike=True),
    "evnode_close_raft_ports": Rules(alike=True),
    "evnode_config_overrides": Rules(planned="config"),  # only some keys may differ, see _config/overrides.py
    "evnode_copy_accept_downtime": Rules(alike=True, once=True, limits=(0, MAX_STOP_S)),
    "evnode_copy_bandwidth": Rules(limits=_NOT_NEGATIVE),
    "evnode_copy_max_stop": Rules(alike=True, limits=(0, MAX_STOP_S)),
    "evnode_copy_port": Rules(limits=_PORT),
    "evnode_copy_timeout": Rules(limits=_NOT_NEGATIVE),
    "evnode_da_polling": Rules(alike=True),
    "evnode_drill_budget": Rules(actions=("drill",)),
    "evnode_edit_compose": Rules(),
    "evnode_environment": Rules(planned="environment"),
    "evnode_execution_chain_file": Rules(alike=True, actions=("restart", "restore")),
    "evnode_execution_peering": Rules(alike=True),
    "evnode_execution_program": Rules(alike=True, actions=("restart",)),
    "evnode_execution_program_sha256": Rules(alike=True, actions=("restart",)),
    "evnode_execution_service": Rules(alike=True, planned="execution_service"),
    "evnode_extra_peers": Rules(alike=True, planned="peers"),
    "evnode_fail_on_degraded": Rules(listed=False, actions=("status",)),
    "evnode_follow_timeout": Rules(limits=_NOT_NEGATIVE),
    "evnode_halt": Rules(alike=True, once=True, actions=("halt", "resume")),
    "evnode_health_timeout": Rules(limits=(1, math.inf)),
    "evnode_intake_ports": Rules(planned="intake_ports"),
    "evnode_leader": Rules(actions=("lead",)),
    "evnode_load_balancer_port": Rules(limits=(1, 65535)),
    "evnode_maintenance": Rules(alike=True, once=True, actions=("maintenance", "resume")),
    "evnode_monitoring_dir": Rules(listed=False),
    "evnode_new_jwt_secret_file": Rules(alike=True, once=True, listed=False, actions=("rotate",)),
    "evnode_new_passphrase_file": Rules(alike=True, once=True, listed=False, actions=("rotate",)),
    "evnode_node_id": Rules(listed=False),
    "evnode_overrides": Rules(planned="overrides"),
    "evnode_program": Rules(actions=("restart", "resume", "restore")),
    "evnode_program_sha256": Rules(actions=("restart", "resume", "restore")),
    "evnode_proxy_local_filters": Rules(alike=True),
    "evnode_proxy_ports": Rules(alike=True),
    # Raft and the handover use this port and the next one.
    "evnode_raft_port": Rules(alike=True, planned="raft_port", limits=(1, 65534)),
    "evnode_reboot": Rules(once=True, actions=("restart",)),
    "evnode_rebuild": Rules(alike=True, once=True, actions=("rebuild",)),
    "evnode_repair_da": Rules(alike=True, once=True, actions=("restart", "rollback")),
    "evnode_restart": Rules(alike=True, once=True, actions=("restart",)),
    "evnode_restore_accept_fork": Rules(once=True, listed=False, actions=("restore",)),
    "evnode_restore_from": Rules(listed=False, actions=("restore",)),
    "evnode_restore_full_nodes": Rules(listed=False, actions=("restore",)),
    "evnode_restore_height": Rules(once=True, limits=_NOT_NEGATIVE, listed=False, actions=("restore",)),
    "evnode_restore_old_hosts_destroyed": Rules(once=True, listed=False, actions=("restore",)),
    "evnode_restore_secrets": Rules(listed=False, actions=("restore",)),
    "evnode_restore_sha256": Rules(listed=False, actions=("restore",)),
    "evnode_resume_accept_lag": Rules(alike=True, once=True, actions=("resume",)),
    "evnode_resume_destroyed": Rules(alike=True, once=True, actions=("resume",)),
    "evnode_rollback_lost": Rules(alike=True, once=True, actions=("rollback",)),
    "evnode_rollback_to": Rules(alike=True, once=True, actions=("rollback",)),
    "evnode_rollback_trust": Rules(alike=True, once=True, actions=("rollback",)),
    "evnode_rpc_port": Rules(alike=True, limits=_PORT, listed=False),  # the plan describes it
    "evnode_secure_logging": Rules(),
    "evnode_seed": Rules(alike=True, planned="seed"),
    "evnode_seed_from": Rules(alike=True, planned="seed"),
    "evnode_self_repair": Rules(alike=True),
    "evnode_service": Rules(alike=True),
    "evnode_status_file": Rules(listed=False, actions=("status",)),
    "evnode_successor": Rules(actions=("lead",)),
    "evnode_take_over": Rules(once=True),
    "evnode_uninstall": Rules(alike=True, once=True, actions=("remove",)),
    "evnode_watch_port": Rules(alike=True, limits=_PORT),
    "evnode_wiped": Rules(alike=True, once=True),
}
