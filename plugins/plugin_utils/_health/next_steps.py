# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List what the operator still has to do after a migration, for this chain."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...module_utils._types.status import Status
from .._clients.balancer_plan import describe_next_step
from .._findings.finding import DOWN
from .._findings.typed_command import typed_command
from .._run.registered import Result
from .._run.run import Run
from . import catalog
from .clients import peers_of
from .da_access import DA_UNCHECKED
from .health import Health, Reason

LISTED_NOTICES = (
    catalog.NO_CLIENT_ADDRESS.id,
    catalog.CLIENTS_NOT_ROUTED.id,
    catalog.FULL_NODE_ONE_PEER.id,
    catalog.BACKUP_JOBS.id,
    catalog.RESTART_PENDING.id,
)
"""These reasons become steps, and are not printed a second time."""
_SHARED_ADDRESS = (
    "Give clients an address that leads to all members. "
    "See docs/migrate/clients.md#one-address-that-survives-the-loss-of-a-host"
)


def list_next_steps(run: Run, state: Health, statuses: Mapping[str, Status], monitoring: Sequence[str]) -> list[str]:
    """Return the steps, the most urgent first; none unless this run has turned a single sequencer into a cluster.

    ``monitoring``: the Prometheus files that this run writes.
    """
    chain, cutover = run.find_chain(), run.values.get("cutover") or {}
    if not chain or chain["state"] != "single" or cutover.get("verdict") != "healthy" or state["state"] == DOWN:
        return []
    peers = "p2p.peers and the execution clients' peers" if peers_of(statuses) else "p2p.peers"
    no_address = _describe_notice(state["reasons"], catalog.NO_CLIENT_ADDRESS.id)
    not_routed = _describe_notice(state["reasons"], catalog.CLIENTS_NOT_ROUTED.id)
    lone_peers = _describe_notice(state["reasons"], catalog.FULL_NODE_ONE_PEER.id)
    other_peers = f"On your other full nodes, add all members to {peers}. For the values, run {typed_command('status')}"
    steps = [
        no_address or not_routed or describe_next_step(run) or _SHARED_ADDRESS,
        lone_peers,
        _describe_notice(state["reasons"], catalog.BACKUP_JOBS.id),
        f"Protect {', '.join(run.joiners)} as you protect {run.sequencer}, because they can now sign blocks.",
        _describe_monitoring(monitoring),
        _describe_unchecked_da(run),
        None if lone_peers else other_peers,
        _describe_notice(state["reasons"], catalog.RESTART_PENDING.id),
    ]
    return list(filter(None, steps))


def format_next_steps(steps: Sequence[str]) -> list[str]:
    if not steps:
        return []
    return ["Next steps:", *(f"  {number}. {step}" for number, step in enumerate(steps, 1))]


def _describe_notice(reasons: Sequence[Reason], notice: str) -> str | None:
    found = [reason for reason in reasons if reason["id"] == notice]
    if not found:
        return None
    return " ".join([*(reason["message"] for reason in found), found[0]["remedy"]])


def _describe_unchecked_da(run: Run) -> str | None:
    results = run.part(Result.PREFLIGHT_RESULT, lambda each: each["verdicts"]) or ()
    if not any(result["id"] == DA_UNCHECKED.id for result in results):
        return None
    return (
        "Preflight could not check that the members can publish to the DA layer. Test each one as the leader, which "
        f"causes a short downtime: {typed_command('lead', evnode_leader='MEMBER')}"
    )


def _describe_monitoring(files: Sequence[str]) -> str:
    action = f"Load {' and '.join(files)} into Prometheus." if files else "Set up alerts."
    return f"{action} See docs/operate/monitoring.md"
