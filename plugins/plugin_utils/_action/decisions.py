# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions that a task can request. Each is a function of what the run knows, and returns plain data."""

from __future__ import annotations

import typing as t
from collections.abc import Callable, Mapping, Sequence

from ...module_utils._system.errors import HaError
from .._clients.balancer_plan import plan_balancer, report_balancer
from .._clients.path import require_client_path
from .._clients.rpc_address import check_rpc_address, plan_admin_removal, require_rpc_port
from .._clients.rpc_port import refuse_admin_flags
from .._config.changes import check_config, check_rollback_config, report_restarts
from .._discovery.chain import describe_chain
from .._discovery.reference import choose_reference
from .._health.block_comparison import plan_comparison
from .._health.da_request_size import report_request_size
from .._health.summary import summarize_run
from .._health.verification import verify_cluster
from .._operations.backup import backup_halted_member, backup_member, check_backup_restart
from .._operations.chain_file import plan_chain_file, plan_missing_rules, require_time_for_restart
from .._operations.client_upgrade import plan_client_upgrade, plan_rebuilt_client, read_client_program
from .._operations.copy_ports import check_copy_ports
from .._operations.drill import check_da_before_drill, measure_drill, require_clients_routed, require_da_published
from .._operations.gates import (
    check_copy_stop,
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
from .._operations.readmit import check_readmission, find_lost_state
from .._operations.rebuild import rebuild
from .._operations.repair import check_repair
from .._operations.restart import require_da_access, restart_order, restart_report, restart_scope
from .._operations.resume import check_resume
from .._operations.revert import plan_revert, report_revert
from .._operations.rollback import check_rollback
from .._operations.rollback_catch_up import evaluate_catch_up
from .._operations.rollback_da import (
    check_refreeze_before_rollback,
    evaluate_repair_before_rollback,
    plan_repair_before_rollback,
    plan_transfer_before_rollback,
    rollback_warnings,
)
from .._operations.uninstall import check_uninstall, plan_removal
from .._operations.upgrade import plan_upgrade
from .._plan.approval import check_start, plan_run
from .._preflight.preflight import preflight
from .._run.backup_vault import require_secrets_choice
from .._run.host_keys import require_verified_joiners
from .._run.module_results import ConfigResult
from .._run.registered import Result, Variable
from .._run.request import request
from .._run.run import Run


class Decision(t.NamedTuple):
    """A task requests a decision by the name of its function.

    ``needs``: the results without which it is refused. ``config_from``: the one with the members' configuration files.
    """

    function: Callable[[Run], Mapping[str, object] | None]
    needs: Sequence[Variable[object]]
    config_from: Variable[ConfigResult] = Result.DISCOVERY_SELF


_IN_SYNC = (Result.DISCOVERY_CHAIN, Result.VERIFICATION_REFERENCE, Result.VERIFICATION_CURRENT)
_DECLARED = (
    Decision(backup_halted_member, [Result.DISCOVERY_CHAIN, Result.BACKUP_INSPECTED]),
    Decision(backup_member, _IN_SYNC),
    Decision(check_backup_restart, [*_IN_SYNC, Result.RECOVERY_RECORDED, Result.RECOVERY_OUTAGE]),
    Decision(check_config, [Result.DISCOVERY_CHAIN]),
    Decision(check_copy_ports, [Result.DISCOVERY_CHAIN]),
    Decision(check_copy_stop, _IN_SYNC),
    Decision(check_da_before_drill, [Result.DISCOVERY_CHAIN, Result.DRILL_DA_STATUS]),
    Decision(check_halt, [Result.DISCOVERY_CHAIN]),
    Decision(check_leadership_transfer, _IN_SYNC),
    Decision(check_maintenance_stop, _IN_SYNC),
    Decision(check_readmission, [Result.RECOVERY_STOPPED]),
    Decision(check_refreeze_before_rollback, _IN_SYNC),
    Decision(check_repair, [Result.DISCOVERY_CHAIN]),
    Decision(check_replacement, _IN_SYNC),
    Decision(check_resume, [Result.DISCOVERY_CHAIN, Result.HALT_SOFTWARE]),
    Decision(check_rollback, [Result.DISCOVERY_CHAIN, Result.ROLLBACK_STATUS]),
    Decision(check_rollback_config, [Result.DISCOVERY_CHAIN]),
    Decision(check_rpc_address, [Result.DISCOVERY_CHAIN]),
    Decision(check_start, [Result.DISCOVERY_CHAIN]),
    Decision(check_uninstall, [Result.DISCOVERY_CHAIN]),
    Decision(choose_reference, [Result.DISCOVERY_SELF]),
    Decision(cutover_outcome, [Result.DISCOVERY_CHAIN, Result.HANDOVER_RESULT]),
    Decision(describe_chain, [Result.DISCOVERY_SELF]),
    Decision(evaluate_catch_up, [Result.ROLLBACK_CHECK, Result.ROLLBACK_FOLLOWING, Result.ROLLBACK_SYNCED]),
    Decision(evaluate_inspection, [Result.PLAN_MEMBER]),
    Decision(evaluate_repair_before_rollback, _IN_SYNC),
    Decision(find_lost_state, [Result.RECOVERY_STOPPED]),
    Decision(measure_drill, [Result.DISCOVERY_CHAIN, Result.VERIFICATION_CURRENT, Result.DRILL_AFTER]),
    Decision(plan_admin_removal, [Result.DISCOVERY_CHAIN, Result.CLIENTS_READ, Result.VERIFICATION_CURRENT]),
    Decision(plan_balancer, []),
    Decision(plan_chain_file, [Result.RESTART_SCOPE]),
    Decision(plan_client_upgrade, [Result.RESTART_SCOPE, Result.RESTART_CLIENT_COMPARED]),
    Decision(plan_comparison, []),
    Decision(plan_missing_rules, [Result.DISCOVERY_CHAIN]),
    Decision(plan_rebuilt_client, [Result.DISCOVERY_CHAIN, Result.REBUILD_CLIENT_COMPARED]),
    Decision(plan_removal, [Result.DISCOVERY_CHAIN]),
    Decision(plan_repair_before_rollback, _IN_SYNC),
    Decision(plan_revert, [Result.DISCOVERY_CHAIN, Result.RESTART_SCOPE, Result.RESTART_ORDERED]),
    Decision(plan_run, [Result.DISCOVERY_CHAIN]),
    Decision(plan_transfer_before_rollback, _IN_SYNC),
    Decision(plan_upgrade, [Result.RESTART_COMPARED]),
    Decision(preflight, [Result.DISCOVERY_CHAIN, Result.PREFLIGHT_HOST, Result.PREFLIGHT_RTT]),
    Decision(raft_ports, [Result.RAFT_PORTS_READ]),
    Decision(read_client_program, [Result.DISCOVERY_CHAIN]),
    Decision(rebuild, [*_IN_SYNC, Result.VERIFICATION_STATUS]),
    Decision(record_halt, [Result.HALT_BLOCKED, Result.HALT_STOPPED]),
    Decision(recover_from_outage, [Result.DISCOVERY_CHAIN, Result.RECOVERY_RECORDED, Result.RECOVERY_OUTAGE]),
    Decision(refuse_admin_flags, [Result.CLIENTS_READ]),
    Decision(report_balancer, []),
    Decision(report_request_size, [Result.DISCOVERY_CHAIN, Result.VERIFICATION_DA_ACCESS]),
    Decision(
        report_restarts,
        [Result.NODE_CONFIG_CHECKED, Result.NODE_CONFIG_REREAD],
        config_from=Result.NODE_CONFIG_REREAD,
    ),
    Decision(report_revert, [Result.DISCOVERY_CHAIN, Result.RESTART_ORDERED, Result.RESTART_REVERT]),
    Decision(request, []),
    Decision(require_client_path, [Result.DISCOVERY_CHAIN]),
    Decision(require_clients_routed, [Result.DRILL_CLIENTS]),
    Decision(require_da_access, [Result.VERIFICATION_DA_ACCESS]),
    Decision(require_da_published, [Result.DRILL_SUBMISSION]),
    Decision(require_peers_in_sync, _IN_SYNC),
    Decision(require_rpc_port, [Result.DISCOVERY_CHAIN, Result.CLIENTS_READ]),
    Decision(require_secrets_choice, []),
    Decision(require_spare_member, _IN_SYNC),
    Decision(require_time_for_restart, [Result.RESTART_CHAIN, Result.VERIFICATION_CURRENT]),
    Decision(require_verified_joiners, [Result.DISCOVERY_CHAIN]),
    Decision(restart_order, [Result.DISCOVERY_CHAIN, Result.RESTART_BEFORE, Result.RESTART_EXAMINED]),
    Decision(restart_report, [Result.DISCOVERY_CHAIN, Result.RESTART_BEFORE, Result.RESTART_EXAMINED]),
    Decision(restart_scope, [Result.DISCOVERY_CHAIN, Result.RESTART_BEFORE]),
    Decision(rollback_outcome, [Result.DISCOVERY_CHAIN, Result.HANDOVER_RESULT]),
    Decision(rollback_warnings, []),
    Decision(
        summarize_run,
        [Result.VERIFICATION_HEALTH],
        config_from=Result.VERIFICATION_HEALTH,
    ),
    Decision(verify_cluster, [Result.VERIFICATION_STATUS]),
)
DECISIONS = {decision.function.__name__: decision for decision in _DECLARED}


def decide(about: str, run: Run) -> dict[str, object]:
    """Return a decision. Raises HaError if a task that it needs has not run.

    A result that is missing on some members only is no error here: each decision handles that itself.
    """
    # A host that discovery could not reach runs no further tasks.
    reached = [name for name, result in run.results.discovered.items() if not (result or {}).get("unreachable")]
    missing = [
        variable.value
        for variable in DECISIONS[about].needs
        if run.find_result(variable) is None
        and reached
        and all(run.results.get(variable, name) is None for name in reached)
    ]
    if missing:
        raise HaError(
            f"This task ({about}) needs the results of earlier tasks, but no member has {', '.join(missing)}. Select "
            "stages with --tags instead of --start-at-task. This task changed nothing."
        )
    return dict(DECISIONS[about].function(run) or {})
