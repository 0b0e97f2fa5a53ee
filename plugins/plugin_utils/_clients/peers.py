# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the enodes of the members' execution clients, and report the clients that cannot become peers."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from urllib.parse import urlsplit

from ...module_utils._types.clients import PeerSpec
from .._findings.finding import WARN, Finding, declare_rule
from .._run.run import Run
from .hosts import MANUAL, read_hosts, wants_peers

NOT_PEERED = declare_rule(
    "execution-not-peered",
    WARN,
    why="A transaction that stays in the pool of one member's execution client is not included while another member "
    "leads, and blocks the later ones of its account. A run changes only clients that it has installed or adopted.",
    evidence="the client's unit, its node key, and `reth.toml`.",
    remedy=f"peer the clients yourself, or set evnode_execution_peering: false; see {MANUAL}#execution-client-peering",
)
_EXPECTED = "an execution client that admits the other members"


def plan_peers(run: Run) -> PeerSpec | None:
    """Return the peers, None if there must be none. A member that could not be read keeps its recorded enode."""
    if not wants_peers(run):
        return None
    hosts = read_hosts(run)
    clients = {name: host["peer"] for name, host in hosts.items() if "peer" in host}
    unread = set(run.names) - set(clients) - set(run.chain["joining"])
    names = {address: name for name, address in run.addresses.items() if name in unread}
    recorded = {
        owner: enode
        for host in hosts.values()
        for name, enode in host["enodes"].items()
        # A host that is down may have been renamed since.
        if (owner := names.get(urlsplit(enode).hostname or "", name)) in unread
    }
    return {
        "enodes": {**recorded, **{name: client["enode"] for name, client in clients.items() if client["enode"]}},
        "is_trusted_only": any(client["is_trusted_only"] for client in clients.values()),
    }


def are_all_peered(run: Run) -> bool:
    """Return whether every pair of execution clients connects with the settings that the collection writes."""
    peers, clients = plan_peers(run), [host["peer"] for host in read_hosts(run).values() if "peer" in host]
    if not peers or peers["enodes"].keys() != set(run.names) or any(client["advice"] for client in clients):
        return False
    manual = [client for client in clients if not client["is_managed"]]
    return len(manual) <= 1 and not any(client["is_trusted_only"] for client in manual)


def will_be_peered(run: Run) -> bool:
    """Like ``are_all_peered``, but also before the run has installed the joiners' execution clients."""
    hosts = read_hosts(run)
    future = [name for name in run.chain["joining"] if "peer" not in hosts.get(name, {})]
    return are_all_peered(run) or (bool(future) and wants_peers(run) and not any(check_peers(run, future)))


def check_peers(run: Run, future_clients: Collection[str] = ()) -> Iterator[Finding]:
    """``future_clients``: the hosts on which this run is about to install a client."""
    hosts = {name: host for name, host in read_hosts(run).items() if name not in future_clients and wants_peers(run)}
    manual = [name for name, host in hosts.items() if "peer" in host and not host["peer"]["is_managed"]]
    later = "after the run, status prints the peers to add"
    for name, host in hosts.items():
        if "peer" not in host:
            yield NOT_PEERED(name, _EXPECTED, f"Its execution client gets no peers: {host['peer_error']}")
        elif advice := host["peer"]["advice"]:
            found = "Its execution client cannot exchange transactions with those of the other members"
            yield NOT_PEERED(name, _EXPECTED, found, f"{advice}, and restart that client")
        elif name in manual and not host["enodes"]:  # afterwards, status knows whether it has its peers
            if host["peer"]["is_trusted_only"]:
                yield NOT_PEERED(name, _EXPECTED, "Its execution client admits only its trusted peers", later)
            elif len(manual) > 1:
                found = "Execution clients that you have installed are not changed, so they do not dial each other"
                yield NOT_PEERED(name, _EXPECTED, found, later)
