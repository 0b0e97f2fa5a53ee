# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a run without tags has nothing to change on a running cluster, so that it needs no lock."""

from __future__ import annotations

import typing as t

from .._clients.hosts import list_parts
from .._clients.proxy import plan_proxy
from .._findings.finding import is_blocked
from .._health.full_nodes import list_compose_hosts
from .._preflight.tools import list_packages
from .._run.registered import Result
from .._run.run import Run
from .raft_firewall import compare_firewalls
from .rotation import secret_warnings


class Inspection(t.TypedDict):
    """``lines``: the warnings of the stages that are skipped."""

    is_up_to_date: bool
    lines: t.Sequence[str]


def evaluate_inspection(run: Run) -> Inspection:
    """A member that could not be inspected counts as one with pending work, so the stages run and report why."""
    results = run.results.by_member(Result.PLAN_MEMBER).values()
    client_path = run.results.by_member(Result.CLIENTS_INSPECTED).values() if list_parts(run) else ()
    full_nodes = [run.results.get(Result.FULL_NODES_INSPECTED, name) for name in list_compose_hosts(run)]
    has_work = any((result or {}).get("pending") != [] for result in (*results, *client_path, *full_nodes))
    if has_work or list_packages(run) or is_blocked(plan_proxy(run).findings):
        return {"is_up_to_date": False, "lines": []}
    if run.settings.get("evnode_close_raft_ports"):
        is_up_to_date = not compare_firewalls(run, Result.PLAN_MEMBER)["differ"]
    else:
        is_up_to_date = not run.results.parts(Result.PLAN_MEMBER, lambda each: each["has_firewall"])
    return {"is_up_to_date": is_up_to_date, "lines": secret_warnings(run, Result.PLAN_MEMBER) if is_up_to_date else []}
