# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report closed ports between members and applications that do not answer, and apply both to a successor."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from ...module_utils._election.successor_rule import ClosedPort, SuccessorRule
from ...module_utils._proxy.service_probe import SLOW_S
from ...module_utils._types.reach import CLIENT, EXECUTION, HANDOVER, P2P, RAFT, WATCH, FailedConnection, Reach
from ...module_utils._types.status import Status
from .._findings.finding import ALL, Finding
from .._findings.typed_command import typed_command
from .._run.run import Run
from .._run.running_nodes import list_moved
from . import catalog
from .clients import are_connected, list_running, peers_of, proxies_of

_STARTING_S = 10.0
"""A node that is younger may have been down when another member connected."""
_EFFECTS = {
    RAFT: "Without this Raft port, the cluster can lose its quorum when the leader changes",
    HANDOVER: "A rollback or a membership change needs this port",
    P2P: "Without this P2P port, a new leader may not produce blocks",
    WATCH: "Self-repair and the choice of a successor need this watch port",
    EXECUTION: "Without this port, the execution clients cannot connect again after a restart",
}


def _reaches_of(statuses: Mapping[str, Status]) -> dict[str, Reach]:
    return {name: status["reach"] for name, status in statuses.items() if "reach" in status}


def _format_ports(ports: Iterable[int]) -> str:
    return f"TCP port {', '.join(map(str, sorted(set(ports))))}"


def list_closed_ports(statuses: Mapping[str, Status]) -> list[ClosedPort]:
    """A member whose node is down, or that has lost its address, has a finding of its own."""
    running = {status.get("member_address"): name for name, status in statuses.items()}
    moved = list_moved(statuses)
    return [
        ClosedPort(source, target, failed["port"], failed["purpose"])
        for source, reach in _reaches_of(statuses).items()
        if source not in moved
        for failed in reach["failed"]
        if (target := running.get(failed["address"])) and _is_closed(failed, statuses[source], statuses[target])
    ]


def _is_closed(failed: FailedConnection, source: Status, target: Status) -> bool:
    if not failed["is_refused"]:
        return True
    if failed["purpose"] == HANDOVER:  # nothing listens there between two handovers
        return False
    # A member that is behind is read later than the others, so its node may have started since the refusal.
    read_later_s = max(target.get("received_at", 0) - source.get("received_at", 0), 0)
    return not target["crashes"] and (target["unit_since_s"] or 0) - read_later_s > _STARTING_S


def build_successor_rule(
    statuses: Mapping[str, Status], leader: str, in_sync: Sequence[str], quorum: int
) -> SuccessorRule:
    unserving = {}
    for name, reach in _reaches_of(statuses).items():
        if reach["proxy_error"]:
            unserving[name] = f"its client proxy is not working ({reach['proxy_error']})"
        elif reach["silent_ports"]:
            unserving[name] = f"its application does not answer on {_format_ports(reach['silent_ports'])}"
    return SuccessorRule(leader, in_sync, quorum, list_closed_ports(statuses), unserving)


def port_reasons(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    """Report each port once, with all the pairs of members."""
    groups: dict[tuple[int, str], dict[str, list[str]]] = {}
    for each in list_closed_ports(statuses):
        if not _has_other_finding(each, statuses):
            groups.setdefault((each.port, each.purpose), {}).setdefault(each.target, []).append(each.source)
    for (port, purpose), sources in groups.items():
        pairs = ", and ".join(f"from {' and '.join(sources[target])} to {target}" for target in sorted(sources))
        message = f"TCP port {port} is closed {pairs}. {_EFFECTS[purpose]}."
        yield catalog.PORT_CLOSED(min(sources) if len(sources) == 1 else ALL, message)


def _has_other_finding(closed: ClosedPort, statuses: Mapping[str, Status]) -> bool:
    if closed.purpose in (WATCH, EXECUTION) and closed.port not in statuses[closed.target].get("listening_ports", ()):
        return True  # its service is down, or turned off on purpose
    if closed.purpose == EXECUTION:
        peers = peers_of(statuses)
        return {closed.source, closed.target} <= peers.keys() and not are_connected(peers, closed.source, closed.target)
    return closed.purpose == CLIENT or (closed.purpose == WATCH and closed.source in proxies_of(statuses))


def answer_reasons(_run: Run, statuses: Mapping[str, Status], producer: str | None) -> Iterator[Finding]:
    """A broken proxy or a closed port explains a missing answer, and has its own finding."""
    proxies, running = proxies_of(statuses), list_running(statuses)
    intact = [name for name, proxy in proxies.items() if not proxy["error"] and not proxy["moved"]]
    reaches = {name: reach for name, reach in _reaches_of(statuses).items() if name in intact}
    for name, reach in reaches.items():
        if reach["silent_ports"] and name in running and not statuses[name]["crashes"]:
            effect = "It produces the blocks, so all clients fail" if name == producer else "Clients fail if it leads"
            ports = _format_ports(reach["silent_ports"])
            message = f"Its application gives no answer on {ports} within {SLOW_S:g} s. {effect}."
            remedy = "Check the log and the load of the node or execution client that listens there, and restart it."
            command = None
            if statuses[name]["leader"]:
                command = "lead"
                remedy = f"{remedy} First transfer leadership: {typed_command(command, evnode_leader='MEMBER')}"
            yield catalog.CLIENTS_UNANSWERED(name, message, remedy, command=command)
    if not producer or producer not in reaches or reaches[producer]["silent_ports"] or reaches[producer]["is_drained"]:
        return
    unanswered = {
        name: reach["unanswered_ports"]
        for name, reach in reaches.items()
        if reach["unanswered_ports"] and not proxies[name]["unreached"].get(producer)
    }
    if unanswered:
        ports = _format_ports(port for ports in unanswered.values() for port in ports)
        message = f"Clients of {ports} on {', '.join(unanswered)} get no answer from {producer} within {SLOW_S:g} s."
        remedy = f"Check the logs of evnode-proxy-*.service on these members, and the firewall of {producer}."
        yield catalog.CLIENTS_UNANSWERED(ALL, message, remedy)
