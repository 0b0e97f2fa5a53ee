# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the network between the members."""

from __future__ import annotations

import typing as t

from .._model.verdicts import BLOCK, OK, WARN, Verdict, rule
from .._node_config.member_files import address_problem
from .._node_config.timings import TimingError
from .evidence import DA, is_loopback, longest_trip_ms, raft_timings

if t.TYPE_CHECKING:
    from collections.abc import Iterator

    from .._model.host_facts import PortAnswer
    from .evidence import Evidence

_LOSS_BLOCK_RATIO = 0.2
_JITTER_WARN_MS = 25.0
_RTT_WARN_MS = 100.0


NETWORK_UNREAD = rule("network-unread", BLOCK)("""
    This host has not tried its connections, so nothing is known about ports, packet loss, packet sizes and the way to
    the DA node. Evidence: the message of the task that measures them.
    Remedy: correct what the message says, then run preflight again: ports, packet loss and the DA node count""")


def measured(evidence: Evidence) -> Iterator[Verdict]:
    """Check that every host whose facts were read has also measured its connections."""
    for name, reason in evidence.unmeasured.items():
        if name in evidence.answering:
            yield NETWORK_UNREAD(name, "measurements of its connections", reason)


NO_ROUTE = rule("no-route", BLOCK)("""
    Each pair of members needs a connection in both directions, for Raft and for P2P. Evidence: 20 TCP connections to
    the Raft port. A refused one counts as an answer. Remedy: find out why there is no route between these two hosts""")
PACKET_LOSS = rule("packet-loss", BLOCK, WARN)(f"""
    `block` from {_LOSS_BLOCK_RATIO:.0%}, else `warn`. Each lost heartbeat brings an election nearer, and a leader that
    loses its lease ends. Evidence: the same 20 connections.
    Remedy: repair the network between these two: each lost heartbeat brings an election nearer""")
PATH_MTU = rule("path-mtu", BLOCK)("""
    Small packets arrive and full ones do not: connections open, and hang with the first full packet.
    Evidence: `ping` with packets of the route's full size that must not be fragmented.
    Remedy: let ICMP 'fragmentation needed' pass, or lower the interfaces' MTU to what the way carries""")
JITTER = rule("jitter", WARN)(f"""
    The Raft timings are computed from the longest round trip, and jitter makes it a poor forecast. `raft.*_timeout` in
    `evnode_config_overrides` replaces them. Evidence: the mean difference between successive round trips, above
    {_JITTER_WARN_MS:g} ms. Remedy: find out what delays packets between these two, or use longer Raft timings""")
LONG_WAY = rule("long-way", WARN)(f"""
    Each block waits for the answer of a quorum. Evidence: the longest round trip, above {_RTT_WARN_MS:g} ms.
    Remedy: members this far apart make slow blocks: each one waits for a quorum""")


def mesh(evidence: Evidence) -> Iterator[Verdict]:
    """Check latency, packet loss and packet size between each pair of members."""
    pair_count, targets, filtered = 0, _targets(evidence), _closed_ports(evidence)
    for name, peers in evidence.rtt.items():
        for peer in peers or []:
            target = str(peer.get("peer"))
            if target not in targets or name not in evidence.answering:
                continue
            pair = f"{name} -> {target}"
            pair_count += 1
            if not peer.get("received"):
                if (name, target) in filtered:
                    continue
                yield NO_ROUTE(pair, "an answer to a TCP connect", str(peer.get("reason") or "no answer"))
                continue
            loss, jitter = float(peer.get("loss") or 0), float(peer.get("jitter_ms") or 0)
            if loss > 0:
                severity = BLOCK if loss >= _LOSS_BLOCK_RATIO else WARN
                yield PACKET_LOSS(pair, "no packet lost", f"{loss:.0%} lost", severity=severity)
            if peer.get("full_size") is False:
                expected = f"an answer to packets of {peer.get('mtu')} bytes, the route's own size"
                yield PATH_MTU(pair, expected, "small ones pass, full ones vanish")
            if jitter > _JITTER_WARN_MS:
                yield JITTER(pair, f"jitter below {_JITTER_WARN_MS:g} ms", f"{jitter:g} ms")
            if float(peer.get("max_ms") or 0) > _RTT_WARN_MS:
                yield LONG_WAY(pair, f"a round trip below {_RTT_WARN_MS:g} ms", f"{peer['max_ms']:g} ms")
    if pair_count:
        yield _timing(evidence)


RAFT_TIMINGS = rule("raft-timings", BLOCK, OK)("""
    A member refuses to start with some timings, such as a lease longer than the heartbeat, or an election time-out
    shorter than it. The verdict `ok` lists the timings that members get.
    Evidence: the round trips between all members, and `raft.*_timeout` in `evnode_config_overrides`.""")


def _timing(evidence: Evidence) -> Verdict:
    try:
        member_timings = raft_timings(evidence)
    except TimingError as exc:
        remedy = "correct the raft.*_timeout in evnode_config_overrides"
        return RAFT_TIMINGS("all", "timings that a Raft member accepts", str(exc), remedy)
    listed = ", ".join(f"{name} {value}" for name, value in member_timings.items())
    return RAFT_TIMINGS("all", f"timings for a round trip of {longest_trip_ms(evidence):g} ms", listed, severity=OK)


PORT_REACHED = rule("port-reached", OK)("The first host reaches the port of the second.")
PORT_FILTERED = rule("port-filtered", BLOCK)("""
    A firewall drops or refuses the connection, so a member could not take part.
    Evidence: a TCP connection from each member to the Raft ports and the P2P port of each other one, from a source port
    that only root can use, as in a handover. With `evnode_seed: copy`, new members also try `evnode_copy_port` of the
    source. If no node uses the port, preflight listens there for a moment. A Raft port at which a member listens, and
    which refuses the connection, counts as closed.""")


def probed_ports(evidence: Evidence) -> Iterator[Verdict]:
    """Check that no firewall blocks the ports between members, or a member's connection to the DA node."""
    targets = _targets(evidence)
    for name, answers in evidence.ports.items():
        for answer in answers or []:
            target = str(answer.get("peer"))
            if target == DA:
                yield _data_availability(evidence, name, answer)
            elif target in targets and _is_reached(evidence, answer):
                pair, port = f"{name} -> {target}", answer.get("port")
                yield PORT_REACHED(pair, f"a way to port {port}", str(answer["state"]))
    # A firewall often blocks several ports for several hosts. Equal results become one verdict.
    alike: dict[tuple[str, str, str], list[str]] = {}
    for (name, target), answers in _closed_ports(evidence).items():
        ports = ", ".join(str(answer["port"]) for answer in answers)
        reasons = ", ".join(dict.fromkeys(f"{answer['state']}: {answer['reason']}" for answer in answers))
        alike.setdefault((target, ports, reasons), []).append(name)
    for (target, ports, reasons), names in alike.items():
        sources = ", ".join(names)
        remedy = f"open TCP {_ports(ports)} from {sources} to {target} in the firewalls between them"
        yield PORT_FILTERED(f"{sources} -> {target}", f"a way to {_ports(ports)}", reasons, remedy)
    yield from _random_copy_port(evidence)


COPY_PORT_FILTERED = rule("copy-port-filtered", BLOCK)("""
    With the default `evnode_copy_port: 0`, the source of a copy listens on a random port, which a firewall such as ufw
    or firewalld blocks. Evidence: a TCP connection from each new member to an unused port of the source, on which
    preflight listens for a moment. A fixed `evnode_copy_port` is checked by `port-filtered`.""")


def _random_copy_port(evidence: Evidence) -> Iterator[Verdict]:
    source = evidence.seed_source
    blocked = [
        name
        for name, answers in evidence.ports.items()
        if any(_is_random_copy_port(evidence, answer) and not _is_reached(evidence, answer) for answer in answers or [])
    ]
    if blocked and source in _targets(evidence):
        joiners = ", ".join(blocked)
        ports = "that TCP port and the next one" if evidence.options.get("execution_service") else "that TCP port"
        yield COPY_PORT_FILTERED(
            f"{joiners} -> {source}",
            "a connection to a random port for the copy of the block store (evnode_copy_port is 0)",
            "that a firewall blocks it",
            f"set evnode_copy_port to an unused port, and open {ports} from {joiners} to {source} in the firewalls "
            "between them; or set evnode_seed: follow",
        )


def _is_copy_port(evidence: Evidence, answer: PortAnswer) -> bool:
    return answer.get("port") in (evidence.answering.get(str(answer.get("peer")), {}).get("copy_ports") or [])


def _is_random_copy_port(evidence: Evidence, answer: PortAnswer) -> bool:
    return _is_copy_port(evidence, answer) and not (evidence.options.get("numbers") or {}).get("evnode_copy_port")


def _ports(listed: str) -> str:
    return f"{'ports' if ',' in listed else 'port'} {listed}"


def _targets(evidence: Evidence) -> set[str]:
    """Return the members that are up and have their address: if one does not answer, the network is the cause."""
    return {
        str(member["name"])
        for member in evidence.members
        if (host := evidence.answering.get(str(member["name"]))) is not None
        and not address_problem(str(member.get("address") or ""))
        and host.get("has_address") is not False
    }


def _is_reached(evidence: Evidence, answer: PortAnswer) -> bool:
    """Tell whether a connection arrived. A refusal shows that too, but not where something listens on the port."""
    if answer.get("state") != "refused":
        return answer.get("state") in ("open", "silent")
    host = evidence.answering.get(str(answer.get("peer")), {})
    by_member = host.get("mode") == "raft" and (host.get("listening") or {}).get(str(answer.get("port")))
    # In check mode nothing listens for the probe, and the rules that keep other hosts away stay in place.
    is_raft_port = answer.get("port") in (evidence.options.get("raft_port"), evidence.options.get("handover_port"))
    return not answer.get("opened") and not (by_member and is_raft_port and not answer.get("rehearsal"))


def _closed_ports(evidence: Evidence) -> dict[tuple[str, str], list[PortAnswer]]:
    """Return the answers for ports that a firewall closes, by source and target."""
    targets = _targets(evidence)
    closed: dict[tuple[str, str], list[PortAnswer]] = {}
    for name, answers in evidence.ports.items():
        for answer in answers or []:
            if _is_random_copy_port(evidence, answer):
                continue  # opening that port would not help
            if answer.get("peer") in targets and not _is_reached(evidence, answer):
                closed.setdefault((name, str(answer["peer"])), []).append(answer)
    return closed


RAFT_PORT_OPEN = rule("raft-port-open", WARN)("""
    The Raft transport has neither encryption nor authentication: whoever reaches the port can speak as a member.
    Evidence: a connection from the controller while preflight listens, unless the controller is a member itself.
    Remedy: with evnode_close_raft_ports: true a run closes the cluster's port itself; else allow it to members only""")


def open_to_others(evidence: Evidence) -> Iterator[Verdict]:
    """Check that only members reach the Raft ports: the transport has neither encryption nor authentication."""
    addresses, targets = {str(member["address"]) for member in evidence.members}, _targets(evidence)
    reached: dict[str, list[str]] = {}
    for answer in evidence.outside:
        source, name = str(answer.get("source")), str(answer["peer"])
        if answer.get("state") == "open" and source not in addresses and not is_loopback(source) and name in targets:
            reached.setdefault(name, []).append(str(answer["port"]))
    if reached:
        ports = ", ".join(sorted({port for ports in reached.values() for port in ports}))
        open_ports = f"the controller reaches {_ports(ports)}"
        yield RAFT_PORT_OPEN(", ".join(reached), "Raft ports for members only", open_ports)


DA_REACHED = rule("da-reached", OK)("The host reaches the DA node.")
DA_UNREACHABLE = rule("da-unreachable", BLOCK, WARN)("""
    `block` where the sequencer reaches the address, `warn` where it does not either, because of a proxy or a DA node
    that is down. Any member may have to lead, and the leader publishes to the DA layer. Evidence: a TCP connection from
    each member to `da.address` of the sequencer, or to that in `evnode_config_overrides`.
    Remedy: open the way, run one on this host, or name another in evnode_config_overrides: each leader needs one""")


DA_SILENT = rule("da-silent", BLOCK)("""
    The sequencer goes on while its DA node hangs, and a node that starts then makes no block for minutes. A cutover
    starts nodes. Evidence: an HTTP request to `da.address` from each member, to which any answer counts.
    Remedy: restart the DA node, or name another in evnode_config_overrides, and run again""")


def _data_availability(evidence: Evidence, name: str, answer: PortAnswer) -> Verdict:
    da_address = f"{answer.get('address')}:{answer.get('port')}"
    expected = f"a way to the chain's DA node at {da_address}"
    if answer.get("state") == "open":
        return DA_REACHED(name, expected, "open")
    if answer.get("state") == "silent":
        return DA_SILENT(name, f"an answer of the chain's DA node at {da_address}", str(answer.get("reason")))
    sequencer_answers = [
        reply for origin in evidence.sequencers for reply in evidence.ports.get(origin) or [] if reply.get("peer") == DA
    ]
    # Behind a proxy, or while the DA node is down, the sequencer cannot connect either and still makes blocks.
    severity = BLOCK if any(reply.get("state") == "open" for reply in sequencer_answers) else WARN
    return DA_UNREACHABLE(name, expected, f"{answer.get('state')}: {answer.get('reason')}", severity=severity)
