# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions that a task can request. Each is a function of what the run knows, and returns plain data."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from ...module_utils._system.errors import HaError
from .._clients.path import require_client_path
from .._config.changes import check_config, check_rollback_config, report_restarts
from .._discovery.chain import describe_chain
from .._health.summary import summarize_run
from .._health.verification import verify_cluster
from .._operations.backup import backup_member
from .._operations.drill import after_fault, before_drill, measure_drill, require_clients_routed
from .._operations.gates import (
    check_leadership_transfer,
    check_maintenance_stop,
    check_replacement,
    require_peers_in_sync,
    require_spare_member,
)
from .._operations.handover import cutover_outcome, rollback_outcome
from .._operations.inspection import evaluate_inspection
from .._operations.outage import recover_from_outage
from .._operations.raft_firewall import raft_ports
from .._operations.rebuild import rebuild
from .._operations.restart import require_access, restart_order, restart_report, restart_scope
from .._operations.revert import plan_revert, report_revert
from .._operations.rollback import check_rollback, rollback_steps, rollback_warnings
from .._operations.rollback_da import plan_repair_before_rollback, plan_transfer_before_rollback, require_repaired
from .._plan.approval import check_start, plan_run
from .._preflight.preflight import preflight
from .._run.request import request
from .._run.results import Registered
from .._run.run import Run

DECISIONS: dict[str, Callable[[Run], Mapping[str, object] | None]] = {
    "rollback_outcome": rollback_outcome,
    "backup": backup_member,
    "chain": describe_chain,
    "client_path": require_client_path,
    "clients_routed": require_clients_routed,
    "config": check_config,
    "config_applied": report_restarts,
    "cutover": cutover_outcome,
    "da_access": require_access,
    "da_drill": before_drill,
    "da_published": after_fault,
    "da_rollback": rollback_warnings,
    "drill": measure_drill,
    "health": summarize_run,
    "inspection": evaluate_inspection,
    "lead": check_leadership_transfer,
    "spare_member": require_spare_member,
    "peers_in_sync": require_peers_in_sync,
    "maintenance": check_maintenance_stop,
    "revert": plan_revert,
    "reverted": report_revert,
    "rollback_lead": plan_transfer_before_rollback,
    "rollback_repair": plan_repair_before_rollback,
    "rollback_repaired": require_repaired,
    "outage": recover_from_outage,
    "plan": plan_run,
    "preflight": preflight,
    "raft_ports": raft_ports,
    "rebuild": rebuild,
    "replace": check_replacement,
    "request": request,
    "rollback": check_rollback,
    "rollback_config": check_rollback_config,
    "restart_steps": restart_order,
    "restart_scope": restart_scope,
    "restarted": restart_report,
    "rollback_steps": lambda run: {"steps": rollback_steps(run)},
    "approval": check_start,
    "verify": verify_cluster,
}


def decide(about: str, run: Run) -> dict[str, object]:
    """Return a decision. Raises HaError if a task that it needs has not run.

    A result that is missing on some members only is no error here: each decision handles that itself.
    """
    # A host that discovery could not reach runs no further tasks.
    reached = [name for name, result in run.results.discovered.items() if not _is_unreachable(result)]
    missing = [
        variable
        for variable in run.needs.values()
        if run.variable(variable) is None
        and reached
        and all(run.results.get(variable, name) is None for name in reached)
    ]
    if missing:
        raise HaError(
            f"This task ({about}) needs the results of earlier tasks, but no member has {', '.join(missing)}. Select "
            "stages with --tags instead of --start-at-task. This task changed nothing."
        )
    return dict(DECISIONS[about](run) or {})


def _is_unreachable(result: Registered | None) -> bool:
    return bool((result or {}).get("unreachable"))
