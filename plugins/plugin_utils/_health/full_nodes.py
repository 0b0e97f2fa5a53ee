# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the full nodes outside the cluster that depend on one member, or that a move has cut off."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping

from ...module_utils._adopt.record import ADOPTED, RETURNED
from ...module_utils._system.errors import printable
from ...module_utils._types.clients import P2pPeers
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._findings.finding import ALL, Finding
from .._findings.typed_command import typed_command
from .._run.registered import Result
from .._run.run import Run
from . import catalog
from .clients import peers_of, shows_migration
from .table import full_node_peers

MANUAL = "docs/migrate/full-nodes.md"
_MAX_NAMES = 10

Layer = t.Literal["node", "execution"]


def list_compose_hosts(run: Run) -> list[str]:
    """Return the members on which a run keeps the peers of full nodes up to date."""
    adopted = [name for name, result in run.results.discovered.items() if (result or {}).get("adoption") == ADOPTED]
    return [name for name in adopted if run.settings.get("evnode_edit_compose", name)]


def full_node_reasons(run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    members = [name for name, status in statuses.items() if status["mode"] == Mode.RAFT]
    is_cluster = bool(members)
    if not is_cluster and shows_migration(run) and run.sequencer in statuses:
        members = [run.sequencer]
    if unread := {name: why for name in members if (why := statuses[name]["reasons"].get("p2p_peers"))}:
        message = (
            f"The P2P connections of {', '.join(unread)} could not be read ({min(unread.values())}), so a full "
            "node may depend on one member."
        )
        yield catalog.FULL_NODE_PEERS_UNREAD(ALL, message, f"Check your full nodes' peers. See {MANUAL}")
        return
    tables = {name: status["p2p_peers"] for name, status in statuses.items() if status.get("p2p_peers")}
    running = [name for name in members if name in tables]
    if is_cluster and len(running) < 2:
        return  # a full node could not have another peer
    lone = {layer: _find_lone_peers(run, tables, running, layer) for layer in t.get_args(Layer)}
    names = sorted({f"{peer} (peer: {member})" for found in lone.values() for peer, member in found.items()})
    if not names:
        return
    message = (
        "These full nodes or their execution clients have only one member as a peer, and are cut off while it is "
        f"down: {_format_names(names)}."
    )
    remedy = f"After the migration, give them all members as peers. It prints the values at its end. See {MANUAL}"
    if is_cluster:
        remedy = f"Give them all members as peers, as {MANUAL} shows: {_format_peers(run, statuses, lone)}"
    yield catalog.FULL_NODE_ONE_PEER(ALL, message, remedy)


def _format_names(names: t.Sequence[str]) -> str:
    more = f", and {len(names) - _MAX_NAMES} more" if len(names) > _MAX_NAMES else ""
    return ", ".join(names[:_MAX_NAMES]) + more


def _find_lone_peers(
    run: Run, tables: Mapping[str, P2pPeers], members: t.Sequence[str], layer: Layer
) -> dict[str, str]:
    """Return the peers that are connected to exactly one member, each with that member."""
    owners = {address: name for name, table in tables.items() for address in table["addresses"]}
    owners |= {address: name for name, address in run.addresses.items()}
    connected: dict[str, set[str]] = {}
    for name, table in tables.items():
        # Every host with Docker has the same gateway address.
        nearest = {**owners, **dict.fromkeys(table["addresses"], name)}
        for peer in table[layer]:
            if peer["is_container"]:
                reached = {nearest[address] for address in peer["addresses"] if address in nearest}
                connected[f"container {printable(peer['name'])} on {name}"] = reached
            elif peer["name"] not in owners:
                connected.setdefault(printable(peer["name"]), set()).add(name)
    reached_members = {peer: names & {*members} for peer, names in connected.items()}
    planned = _list_planned(run)
    return {peer: min(names) for peer, names in reached_members.items() if len(names) == 1 and peer not in planned}


def _list_planned(run: Run) -> set[str]:
    """Return the containers to which the migration in this plan will give all members, or this run just has."""
    results = run.results.parts(Result.FULL_NODES_PEERED, lambda each: each["containers"])
    if run.find_chain() and run.chain["state"] == "single" and not run.values.get("cutover"):
        results = run.results.parts(Result.FULL_NODES_INSPECTED, lambda each: each["containers"])
    return {f"container {printable(each)} on {name}" for name, containers in results.items() for each in containers}


def _format_peers(run: Run, statuses: Mapping[str, Status], lone: Mapping[Layer, Mapping[str, str]]) -> str:
    """The node's peers are always listed: it may have found the other members only through the one that it knows."""
    flags = [f"--evnode.p2p.peers={full_node_peers(statuses, run.addresses)}"]
    enodes = {name: enode for peers in peers_of(statuses).values() for name, enode in peers["enodes"].items()}
    if enodes:
        flags.append(f"--trusted-peers={','.join(enodes.values())}")
    elif lone["execution"]:
        flags.append("and for the execution client, the enode that admin_nodeInfo returns on each member.")
    return " ".join(flags)


def missing_peer_reasons(run: Run, _statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    """Report the peers that have not reconnected after this run's move, or after an earlier one."""
    result = run.results.get(Result.ADOPT_CONNECTED, run.sequencer) or {}
    names = [
        f"{'container ' if peer['is_container'] else ''}{printable(peer['name'])} (peer of the {peer['of']})"
        for peer in sorted(result.get("missing_peers") or (), key=lambda peer: not peer["is_container"])
    ]
    if not names:
        return
    message = (
        f"These peers have not reconnected after the move: {_format_names(names)}. A full node without its peer "
        "accepts transactions that reach no block."
    )
    cause, again = f"the firewall of {run.sequencer} admits them to the P2P port", typed_command("adopt")
    if result["phase"] == RETURNED:
        cause, again = "the container publishes the P2P port", typed_command("adopt", evnode_adopt_undo="true")
    remedy = (
        f"Check that they run, and that {cause}. If their transactions stay stuck, see {MANUAL}#stuck-transactions. "
        f"Then run {again}"
    )
    yield catalog.PEER_MISSING(run.sequencer, message, remedy, command="adopt")
