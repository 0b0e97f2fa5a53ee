# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions that a task can request. Each is a function of what the run knows, and returns plain data."""

from __future__ import annotations

import typing as t
from collections.abc import Callable, Mapping, Sequence

from ...module_utils._system.errors import HaError
from .._clients.path import require_client_path
from .._config.changes import check_config, check_rollback_config, report_restarts
from .._discovery.chain import describe_chain
from .._discovery.reference import choose_reference
from .._health.da_request_size import report_request_size
from .._health.summary import summarize_run
from .._health.verification import verify_cluster
from .._operations.backup import backup_halted_member, backup_member, check_backup_restart
from .._operations.client_upgrade import plan_client_upgrade, plan_rebuilt_client, read_client_program
from .._operations.drill import check_da_before_drill, measure_drill, require_clients_routed, require_da_published
from .._operations.gates import (
    check_leadership_transfer,
    check_maintenance_stop,
    check_replacement,
    require_peers_in_sync,
    require_spare_member,
)
from .._operations.halt import check_halt, record_halt
from .._operations.handover import cutover_outcome, rollback_outcome
from .._operations.inspection import evaluate_inspection
from .._operations.outage import recover_from_outage
from .._operations.raft_firewall import raft_ports
from .._operations.rebuild import rebuild
from .._operations.repair import check_repair
from .._operations.restart import require_da_access, restart_order, restart_report, restart_scope
from .._operations.resume import check_resume
from .._operations.revert import plan_revert, report_revert
from .._operations.rollback import check_rollback
from .._operations.rollback_catch_up import evaluate_catch_up
from .._operations.rollback_da import (
    plan_repair_before_rollback,
    plan_transfer_before_rollback,
    require_repaired,
    rollback_warnings,
)
from .._operations.uninstall import check_uninstall, plan_removal
from .._operations.upgrade import plan_upgrade
from .._plan.approval import check_start, plan_run
from .._preflight.preflight import preflight
from .._run.registered import Result
from .._run.request import request
from .._run.results import Registered
from .._run.run import Run


class Decision(t.NamedTuple):
    """A task requests a decision by the name of its function.

    ``needs``: the results without which it is refused. ``uses``: all others that it can read, apart from ``SHARED``.
    Only a unit test checks ``uses``, so that a mistake here cannot stop a rollback.
    ``config_from``: the result with the members' configuration files.
    """

    function: Callable[[Run], Mapping[str, object] | None]
    needs: Sequence[Result]
    uses: Sequence[Result] = ()
    config_from: Result = Result.DISCOVERY_SELF


SHARED = (
    Result.DISCOVERY_REQUEST,
    Result.DISCOVERY_SELF,
    Result.DISCOVERY_REFERENCE,
    Result.DISCOVERY_CHAIN,
    Result.VERIFICATION_HEALTH,  # in place of discovery, which the playbook status does not run
)
"""What every decision reads through ``Run``."""

_IN_SYNC = (Result.DISCOVERY_CHAIN, Result.VERIFICATION_REFERENCE, Result.VERIFICATION_CURRENT)
# The original configuration and the checked overrides. DA polling depends on the DA node and on the binary.
_DESIRED_CONFIG = (
    Result.PROVISION_MATERIAL,
    Result.NODE_CONFIG_CHECKED,
    Result.PREFLIGHT_DA,
    Result.VERIFICATION_DA_ACCESS,
    Result.RESTART_UPGRADE,
    Result.RESTART_JOINED,
)
_CLIENT_PATH = (Result.CLIENTS_READ, Result.ROLLBACK_OUTCOME)
_APPROVAL = (*_DESIRED_CONFIG, *_CLIENT_PATH, Result.RAFT_BOOTSTRAP_RECOVERY)
_NEW_CLIENTS = (Result.PROVISION_CLIENT_SOURCE, Result.PROVISION_CLIENT)
_ROLLOUT = (
    Result.RESTART_GATE,
    Result.RESTART_JOINED,
    Result.RESTART_TRANSFERRED,
    Result.RESTART_LED,
    Result.RESTART_GUARDED,
)
_CLIENT_UPGRADE = (
    Result.RESTART_CLIENT_COMPARED,
    Result.RESTART_CLIENT_UPGRADE,
    Result.RESTART_REVERT,
    Result.RESTART_RESTORED,
)
_DECLARED = (
    Decision(backup_halted_member, [Result.DISCOVERY_CHAIN, Result.BACKUP_INSPECTED], uses=[Result.DISCOVERY_CLIENT]),
    Decision(backup_member, _IN_SYNC, uses=[Result.DISCOVERY_CLIENT]),
    Decision(check_backup_restart, [*_IN_SYNC, Result.RAFT_BOOTSTRAP_RECORDED, Result.RAFT_BOOTSTRAP_OUTAGE]),
    Decision(check_config, [Result.DISCOVERY_CHAIN], uses=[*_DESIRED_CONFIG, Result.RAFT_BOOTSTRAP_RECOVERY]),
    Decision(check_da_before_drill, [Result.DISCOVERY_CHAIN, Result.DRILL_DA_STATUS]),
    Decision(check_halt, [Result.DISCOVERY_CHAIN], uses=[Result.MAINTENANCE_STOPPED]),
    Decision(check_leadership_transfer, _IN_SYNC),
    Decision(check_maintenance_stop, _IN_SYNC),
    Decision(check_repair, [Result.DISCOVERY_CHAIN], uses=[*_DESIRED_CONFIG, *_CLIENT_PATH]),
    Decision(check_replacement, _IN_SYNC),
    Decision(check_resume, [Result.DISCOVERY_CHAIN, Result.MAINTENANCE_SOFTWARE]),
    Decision(check_rollback, [Result.DISCOVERY_CHAIN, Result.ROLLBACK_STATUS], uses=_APPROVAL),
    Decision(check_rollback_config, [Result.DISCOVERY_CHAIN], uses=_DESIRED_CONFIG),
    Decision(check_start, [Result.DISCOVERY_CHAIN], uses=[*_APPROVAL, Result.ROLLBACK_STATUS]),
    Decision(check_uninstall, [Result.DISCOVERY_CHAIN]),
    Decision(choose_reference, [Result.DISCOVERY_SELF]),
    Decision(cutover_outcome, [Result.DISCOVERY_CHAIN, Result.RAFT_BOOTSTRAP_HANDOVER]),
    Decision(describe_chain, [Result.DISCOVERY_SELF]),
    Decision(evaluate_catch_up, [Result.ROLLBACK_CHECK, Result.ROLLBACK_FOLLOWING, Result.ROLLBACK_SYNCED]),
    Decision(evaluate_inspection, [Result.PLAN_MEMBER], uses=[*_CLIENT_PATH, Result.CLIENTS_INSPECTED]),
    Decision(measure_drill, [Result.DISCOVERY_CHAIN, Result.VERIFICATION_CURRENT, Result.DRILL_AFTER]),
    Decision(
        plan_client_upgrade, [Result.RESTART_SCOPE, Result.RESTART_CLIENT_COMPARED], uses=[Result.DISCOVERY_CLIENT]
    ),
    Decision(plan_rebuilt_client, [Result.DISCOVERY_CHAIN, Result.REBUILD_CLIENT_COMPARED]),
    Decision(plan_removal, [Result.DISCOVERY_CHAIN]),
    Decision(plan_repair_before_rollback, _IN_SYNC),
    Decision(
        plan_revert,
        [Result.DISCOVERY_CHAIN, Result.RESTART_SCOPE, Result.RESTART_ORDERED],
        uses=[*_ROLLOUT, *_CLIENT_UPGRADE, Result.NODE_CONFIG_WRITTEN],
    ),
    Decision(
        plan_run,
        [Result.DISCOVERY_CHAIN],
        uses=[*_APPROVAL, *_NEW_CLIENTS, Result.DISCOVERY_CLIENT, Result.PREFLIGHT_HOST, Result.PREFLIGHT_RTT],
    ),
    Decision(plan_transfer_before_rollback, _IN_SYNC),
    Decision(plan_upgrade, [Result.RESTART_COMPARED], uses=[Result.PREFLIGHT_BINARY_HISTORY]),
    Decision(
        preflight,
        [Result.DISCOVERY_CHAIN, Result.PREFLIGHT_HOST, Result.PREFLIGHT_RTT],
        uses=[*_CLIENT_PATH, *_NEW_CLIENTS, Result.CLIENTS_PROBED, Result.PREFLIGHT_DA, Result.PREFLIGHT_LISTENER],
    ),
    Decision(raft_ports, [Result.RAFT_PORTS_READ]),
    Decision(read_client_program, [Result.DISCOVERY_CHAIN]),
    Decision(rebuild, [*_IN_SYNC, Result.VERIFICATION_STATUS], uses=[Result.DISCOVERY_CLIENT, Result.REBUILD_VERIFIED]),
    Decision(record_halt, [Result.MAINTENANCE_BLOCKED, Result.MAINTENANCE_STOPPED]),
    Decision(
        recover_from_outage, [Result.DISCOVERY_CHAIN, Result.RAFT_BOOTSTRAP_RECORDED, Result.RAFT_BOOTSTRAP_OUTAGE]
    ),
    Decision(report_request_size, [Result.DISCOVERY_CHAIN, Result.VERIFICATION_DA_ACCESS]),
    Decision(
        report_restarts,
        [Result.NODE_CONFIG_CHECKED, Result.NODE_CONFIG_REREAD],
        uses=[*_DESIRED_CONFIG, Result.NODE_CONFIG_WRITTEN],
        config_from=Result.NODE_CONFIG_REREAD,
    ),
    Decision(
        report_revert,
        [Result.DISCOVERY_CHAIN, Result.RESTART_ORDERED, Result.RESTART_REVERT],
        uses=[
            *_ROLLOUT,
            Result.NODE_CONFIG_CHECKED,
            Result.RESTART_UPGRADE,
            Result.RESTART_COMPARED,
            Result.RESTART_CLIENT_COMPARED,
            Result.RESTART_CLIENT_UPGRADE,
            Result.RESTART_RESTORED,
        ],
    ),
    Decision(request, []),
    Decision(require_client_path, [Result.DISCOVERY_CHAIN], uses=[*_CLIENT_PATH, Result.PREFLIGHT_RESULT]),
    Decision(require_clients_routed, [Result.DRILL_CLIENTS]),
    Decision(require_da_access, [Result.VERIFICATION_DA_ACCESS]),
    Decision(require_da_published, [Result.DRILL_SUBMISSION]),
    Decision(require_peers_in_sync, _IN_SYNC),
    Decision(require_repaired, _IN_SYNC),
    Decision(require_spare_member, _IN_SYNC),
    Decision(
        restart_order,
        [Result.DISCOVERY_CHAIN, Result.RESTART_BEFORE, Result.RESTART_EXAMINED],
        uses=[
            Result.NODE_CONFIG_CHECKED,
            Result.RESTART_PREVIEW,
            Result.RESTART_SCOPE,
            Result.RESTART_UPGRADE,
            Result.RESTART_CLIENT_UPGRADE,
        ],
    ),
    Decision(
        restart_report,
        [Result.DISCOVERY_CHAIN, Result.RESTART_BEFORE, Result.RESTART_EXAMINED],
        uses=[
            Result.RESTART_SCOPE,
            Result.RESTART_ORDERED,
            Result.RESTART_JOINED,
            Result.RESTART_TRANSFERRED,
            Result.RESTART_SHORTENED,
            Result.RESTART_AFTER,
        ],
    ),
    Decision(restart_scope, [Result.DISCOVERY_CHAIN, Result.RESTART_BEFORE]),
    Decision(rollback_outcome, [Result.DISCOVERY_CHAIN, Result.RAFT_BOOTSTRAP_HANDOVER]),
    Decision(rollback_warnings, [], uses=[Result.ROLLBACK_DA]),
    Decision(
        summarize_run,
        [Result.VERIFICATION_HEALTH],
        uses=[
            *_DESIRED_CONFIG,
            *_CLIENT_PATH,
            Result.PREFLIGHT_RESULT,
            Result.ADOPT_CONNECTED,
            Result.ROLLBACK_INCLUDED,
        ],
        config_from=Result.VERIFICATION_HEALTH,
    ),
    Decision(verify_cluster, [Result.VERIFICATION_STATUS], uses=[Result.RESTART_SCOPE]),
)
DECISIONS = {decision.function.__name__: decision for decision in _DECLARED}


def decide(about: str, run: Run) -> dict[str, object]:
    """Return a decision. Raises HaError if a task that it needs has not run.

    A result that is missing on some members only is no error here: each decision handles that itself.
    """
    # A host that discovery could not reach runs no further tasks.
    reached = [name for name, result in run.results.discovered.items() if not _is_unreachable(result)]
    missing = [
        variable.value
        for variable in DECISIONS[about].needs
        if run.result(variable) is None and reached and all(run.results.get(variable, name) is None for name in reached)
    ]
    if missing:
        raise HaError(
            f"This task ({about}) needs the results of earlier tasks, but no member has {', '.join(missing)}. Select "
            "stages with --tags instead of --start-at-task. This task changed nothing."
        )
    return dict(DECISIONS[about].function(run) or {})


def _is_unreachable(result: Registered | None) -> bool:
    return bool((result or {}).get("unreachable"))
