# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the node processes that run outside of the members' units."""

from __future__ import annotations

from collections.abc import Mapping

from ...module_utils._facts import origin
from ...module_utils._types.host_facts import HostFacts
from ...module_utils._types.status import Status
from ...module_utils._types.strays import Stray, StrayReport
from .._findings.finding import ALL, BLOCK, OK, WARN, Finding, declare_rule


def possible_producers(host: HostFacts | Status) -> list[Stray]:
    """Return the nodes outside of the unit that may produce blocks, which excludes full nodes."""
    return [node for node in host["strays"] or [] if node["aggregator"] is not False]


def describe_process(node: Stray) -> str:
    """Describe how a node runs that is in no unit, and which process it is."""
    known = node["origin"]
    start = origin.describe(known) if known else f"in {node['started_by']}"
    return f"{start} (process {node['pid']}, {node['program']})"


def describe_strays(statuses: Mapping[str, StrayReport], *, may_sign: bool) -> dict[str, list[str]]:
    """Describe, by member, the processes outside of the member's unit that may produce blocks of this chain.

    Full nodes and nodes of other chains are left out. A process whose role or chain is unknown is included.
    ``may_sign``: return the processes whose account can read the signer, or only those whose account cannot.
    """
    chains = {status["chain_id"] for status in statuses.values() if status["chain_id"]}
    processes: dict[str, list[str]] = {}
    for member, status in statuses.items():
        for stray in status["strays"] or []:
            is_other_chain = stray["chain_id"] is not None and chains and stray["chain_id"] not in chains
            if stray["aggregator"] is not False and not is_other_chain and stray["may_sign"] is may_sign:
                process = f"process {stray['pid']}, {stray['program']} of {stray['started_by']}, home {stray['home']}"
                processes.setdefault(member, []).append(
                    process if may_sign else f"{process}, started by {stray['user']}"
                )
    return processes


SECOND_NODE = declare_rule(
    "second-node",
    BLOCK,
    WARN,
    OK,
    why="Another node process for this chain runs outside the unit. If it has the signing key, it can double-sign. "
    "This is only a warning if its account cannot read the key.",
    evidence="the binary, flags and home of every process on the member, including containers. The result shows what "
    "started the process.",
    message="Another node that may produce blocks for this chain is running outside the unit: {found}",
    remedy="find out which node produces the chain's blocks. Then stop the extra process, and disable whatever "
    "started it",
)


def check_second_nodes(statuses: Mapping[str, StrayReport], what: str, remedy: str) -> list[Finding]:
    """Return a result for each process of ``describe_strays``; ``what`` is the message's term for such a process."""
    expected = f"no {what} beside the unit"
    results = [
        SECOND_NODE(member, expected, process, remedy)
        for member, processes in describe_strays(statuses, may_sign=True).items()
        for process in processes
    ]
    harmless = "find out who started it. Its account cannot read the signing key, so it can only sign with a copy"
    results += [
        SECOND_NODE(member, expected, process, harmless, severity=WARN)
        for member, processes in describe_strays(statuses, may_sign=False).items()
        for process in processes
    ]
    return results or [SECOND_NODE(ALL, f"no {what} beside the units", "none", severity=OK)]
