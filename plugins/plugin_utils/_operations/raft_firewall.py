# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine who may connect to each member's Raft port, and which firewalls have other rules."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping, Sequence

from .._run.module_results import FirewallResult
from .._run.registered import Result, Variable
from .._run.run import Run
from .._run.vault import Verbatim

Addresses = Mapping[str, Sequence[str]]


class RaftPorts(t.TypedDict):
    """The source addresses for the Raft firewall.

    ``addresses``: for each member, the source addresses of each other member, empty if unknown. ``differ``: the members
    whose firewall rules are missing or outdated.
    """

    addresses: t.Mapping[str, t.Mapping[str, t.Sequence[str]]]
    differ: t.Sequence[str]


def raft_ports(run: Run) -> Verbatim[RaftPorts]:
    return compare_firewalls(run, Result.RAFT_PORTS_READ)


def compare_firewalls(run: Run, variable: Variable[FirewallResult]) -> RaftPorts:
    """Return by member the ``addresses`` from which the others connect to it, and the members that ``differ``."""
    connecting = run.results.parts(variable, lambda each: each["addresses"])
    accepted = run.results.parts(variable, lambda each: each["accepted"])
    outdated = run.results.parts(variable, lambda each: each["has_outdated_accounts"])
    addresses = {
        name: {other: connecting.get(other, {}).get(name) or [] for other in run.names if other != name}
        for name in run.names
    }
    return {
        "addresses": addresses,
        "differ": [
            name
            for name in run.results.parts(variable, lambda each: each["is_member"])
            if name in outdated or _differ(accepted.get(name, {}), addresses[name])
        ],
    }


def _differ(accepted: Addresses, known: Addresses) -> bool:
    """Return whether rules are missing or outdated. A member that could not be queried keeps its old addresses."""
    return accepted.keys() != known.keys() or any(found and found != accepted[name] for name, found in known.items())
