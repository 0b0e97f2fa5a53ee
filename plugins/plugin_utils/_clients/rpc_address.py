# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions of the plays that check and open the RPC port."""

from __future__ import annotations

import typing as t

from ...module_utils._system.errors import HaError
from .._findings.finding import format_table, is_blocked, merge_equal
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import find_leaders
from .._run.vault import Verbatim
from .balancers import check_balancers, format_balancer_commands
from .hosts import precedes_cutover
from .path import describe_rpc_address
from .proxy import plan_proxy
from .rpc_port import PORT_REFUSED, SERVES_ADMIN, find_installed, find_wanted, list_unasked, report_unasked


class RpcCheck(t.TypedDict):
    lines: t.Sequence[str]


class AdminRemoval(t.TypedDict):
    order: t.Sequence[str]


def wants_rpc_port(run: Run) -> bool:
    return run.find_sequencer_profile() is not None and find_wanted(run) is not None


def guards_admin(run: Run) -> bool:
    """Return whether a restart of an execution client could expose its ``admin`` API."""
    return wants_rpc_port(run) and find_installed(run) is not None and bool(run.sequencer_profile["execution"])


def is_rpc_port_pending(run: Run) -> bool:
    """Return whether the stage clients has left the port, or the removal of ``admin``, to the stage finalize."""
    if not wants_rpc_port(run):
        return False
    proxy = plan_proxy(run)
    return not proxy.spec or proxy.spec.get("rpc") != find_wanted(run) or bool(proxy.admin_restarts)


def check_rpc_address(run: Run) -> RpcCheck:
    """Raise HaError for what preflight would refuse, which a run skips on a cluster. Return the planned changes."""
    lines = [] if precedes_cutover(run) else list(describe_rpc_address(run))
    if run.find_result(Result.PREFLIGHT_RESULT):
        return {"lines": lines}
    own = [finding for finding in plan_proxy(run).findings if finding.id in (PORT_REFUSED.id, SERVES_ADMIN.id)]
    findings = merge_equal([*own, *check_balancers(run)])
    if is_blocked(findings):
        raise HaError(f"The RPC address was not changed.\n{format_table(findings)}{format_balancer_commands(run)}")
    return {"lines": [*format_table(findings).splitlines()[:-1], *lines]}


def plan_admin_removal(run: Run) -> Verbatim[AdminRemoval]:
    """Return the members whose execution clients restart, the leader last."""
    leaders = find_leaders(run.results.statuses(Result.VERIFICATION_CURRENT))
    return {"order": sorted(plan_proxy(run).admin_restarts, key=lambda name: name in leaders)}


def require_rpc_port(run: Run) -> None:
    """Raise HaError unless the proxies may open the port now."""
    proxy = plan_proxy(run)
    if proxy.admin_restarts:
        raise HaError(
            f"The execution client of {', '.join(proxy.admin_restarts)} still serves the admin API after its restart. "
            "Remove admin from its --http.api and --ws.api, and run the same command again."
        )
    if is_rpc_port_pending(run) or is_blocked(proxy.findings):
        unasked = list_unasked(run, proxy.spec["ports"]) if proxy.spec else []
        findings = merge_equal([*proxy.findings, *map(report_unasked, unasked)])
        raise HaError(f"The RPC port was not opened.\n{format_table(findings)}")
