# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the network between the members."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Iterator

from ...module_utils._node.host_address import listens_at, wildcard_for
from ...module_utils._types.host_facts import PortProbe
from ...module_utils._types.mode import Mode
from .._clients.proxy_hosts import HOST_UNFIT
from .._config.member_files import at_address
from .._config.timings import TimingError
from .._findings.finding import BLOCK, OK, WARN, Finding, declare_rule
from .._findings.typed_command import typed_command
from .._health.da_access import DA_UNREACHABLE
from .._run.addresses import is_loopback
from .._run.running_nodes import value
from .evidence import DA, Evidence, measured_rtt_ms, raft_timings

_LOSS_BLOCK_RATIO = 0.2
_JITTER_WARN_MS = 25.0
_RTT_WARN_MS = 100.0
_LISTEN_ADDRESS = re.compile(r"/ip[46]/([^/]+)/(?:tcp|udp)/")


NETWORK_UNREAD = declare_rule(
    "network-unread",
    BLOCK,
    why="The network tests did not run on this host, so its ports, packet loss, path MTU and connection to the DA "
    "node are unchecked.",
    evidence="the error message of the failed task.",
    message="The network tests (ports, packet loss, DA node) could not run on this host: {found}",
    remedy="fix the reported error, then run preflight again",
)


def check_measured(evidence: Evidence) -> Iterator[Finding]:
    """Check that every host whose facts were read has also measured its connections."""
    for name, reason in evidence.unmeasured.items():
        if name in evidence.answering:
            yield NETWORK_UNREAD(name, "measurements of its connections", reason)


NO_ROUTE = declare_rule(
    "no-route",
    BLOCK,
    why="Raft and P2P need connectivity between every pair of members, in both directions.",
    evidence="20 TCP connection attempts to the Raft port. A refused connection counts as a response.",
    message="TCP connection attempts got no response: {found}",
    remedy="check the routes and firewalls between these two hosts",
)
PACKET_LOSS = declare_rule(
    "packet-loss",
    BLOCK,
    WARN,
    why="Lost heartbeats trigger elections, and a leader that loses its lease exits. A loss of "
    f"{_LOSS_BLOCK_RATIO:.0%} or more is an error, and any other loss is a warning.",
    evidence="the same 20 connection attempts as for `no-route`.",
    message="Packet loss between these hosts: {found}. Lost heartbeats can trigger elections",
    remedy="fix the network between these two hosts",
)
PATH_MTU = declare_rule(
    "path-mtu",
    BLOCK,
    why="Small packets arrive but full-size packets are dropped, so connections open and then hang.",
    evidence="`ping` with packets of the route's MTU and the Don't Fragment flag.",
    remedy="allow ICMP 'fragmentation needed' messages, or lower the interface MTU to the path MTU",
)
JITTER = declare_rule(
    "jitter",
    WARN,
    why="The Raft timeouts are derived from the maximum measured RTT, which is unreliable if jitter is high. "
    "`raft.*_timeout` in `evnode_config_overrides` overrides them.",
    evidence=f"the mean difference between successive RTT samples is above {_JITTER_WARN_MS:g} ms.",
    message=f"Network jitter is {{found}}, above the recommended maximum of {_JITTER_WARN_MS:g} ms",
    remedy="find out what delays packets between these two hosts, or increase raft.*_timeout in "
    "evnode_config_overrides",
)
LONG_WAY = declare_rule(
    "long-way",
    WARN,
    why="Every block waits for acknowledgement from a quorum.",
    evidence=f"the maximum RTT is above {_RTT_WARN_MS:g} ms.",
    message=f"The RTT is up to {{found}}, above the recommended maximum of {_RTT_WARN_MS:g} ms. Every block waits for "
    "a quorum",
    remedy="place the members closer together, or accept slower block production",
)


def check_links(evidence: Evidence) -> Iterator[Finding]:
    """Check latency, packet loss and packet size between each pair of members."""
    pair_count, targets, filtered = 0, evidence.probe_targets, find_closed_ports(evidence)
    answering = evidence.answering
    for name, peers in evidence.rtt.items():
        for peer in peers or []:
            target = str(peer["peer"])
            if target not in targets or name not in answering:
                continue
            pair = f"{name} -> {target}"
            pair_count += 1
            if not peer["received"]:
                if (name, target) in filtered:
                    continue
                yield NO_ROUTE(pair, "an answer to a TCP connect", str(peer.get("reason") or "no answer"))
                continue
            loss, jitter = float(peer["loss"]), float(peer["jitter_ms"] or 0)
            if loss > 0:
                severity = BLOCK if loss >= _LOSS_BLOCK_RATIO else WARN
                yield PACKET_LOSS(pair, "no packet lost", f"{loss:.0%} lost", severity=severity)
            if peer["full_size"] is False:
                expected = f"an answer to packets of {peer['mtu']} bytes, the route's own size"
                message = f"Small packets arrive, but packets of the route's MTU ({peer['mtu']} bytes) are dropped"
                yield PATH_MTU(pair, expected, "only small packets arrive", message=message)
            if jitter > _JITTER_WARN_MS:
                yield JITTER(pair, f"jitter below {_JITTER_WARN_MS:g} ms", f"{jitter:g} ms")
            if float(peer["max_ms"] or 0) > _RTT_WARN_MS:
                yield LONG_WAY(pair, f"an RTT below {_RTT_WARN_MS:g} ms", f"{peer['max_ms']:g} ms")
    if pair_count:
        yield _check_timings(evidence)


RAFT_TIMINGS = declare_rule(
    "raft-timings",
    BLOCK,
    OK,
    why="A member refuses to start with inconsistent timeouts, such as a leader lease longer than the heartbeat "
    "timeout, or an election timeout shorter than it. If the check passes, its result lists the timeouts that the "
    "members get.",
    evidence="the RTT between all members, and `raft.*_timeout` in `evnode_config_overrides`.",
    message="The Raft timeouts are invalid: {found}",
    remedy="correct raft.*_timeout in evnode_config_overrides",
)


def _check_timings(evidence: Evidence) -> Finding:
    try:
        member_timings = raft_timings(evidence)
    except TimingError as exc:
        return RAFT_TIMINGS("all", "timings that a Raft member accepts", str(exc))
    listed = ", ".join(f"{name} {value}" for name, value in member_timings.items())
    return RAFT_TIMINGS("all", f"timeouts for an RTT of {measured_rtt_ms(evidence):g} ms", listed, severity=OK)


PORT_REACHED = declare_rule("port-reached", OK, why="The first host can reach the port on the second.")
PORT_FILTERED = declare_rule(
    "port-filtered",
    BLOCK,
    why="A firewall drops or rejects connections that the members need.",
    evidence="a TCP connection from each member to the Raft ports and the P2P port of every other member, from a "
    "privileged source port as in a handover. With `evnode_seed: copy`, new members also test `evnode_copy_port` on "
    "the source. If no node uses a port, preflight briefly listens on it. A refused connection to a Raft port on "
    "which a member is listening counts as blocked, except from a new member or address: the run adds it to the "
    "Raft firewall after preflight, and then tests that port again. So does a refused connection to the single "
    "sequencer's P2P listener.",
    remedy="open evnode_raft_port, the port after it, the P2P port and the copy port between the members in all "
    "firewalls, also for source ports below 1024. For ufw and firewalld, preflight ends with the commands",
)


def check_port_probes(evidence: Evidence) -> Iterator[Finding]:
    """Check that no firewall blocks the ports between members, or a member's connection to the DA node."""
    targets, listener = evidence.probe_targets, _find_p2p_listener(evidence)
    for name, answers in evidence.ports.items():
        for answer in answers or []:
            target = str(answer["peer"])
            if target == DA:
                if not evidence.has_da_proxy(name):
                    yield _check_da_port(evidence, name, answer)
            elif target in targets and _is_reached(evidence, name, answer, listener):
                pair, port = f"{name} -> {target}", answer["port"]
                yield PORT_REACHED(pair, f"a connection to port {port}", str(answer["state"]))
    # A firewall often blocks several ports for several hosts. Equal results become one result.
    alike: dict[tuple[str, str, str], list[str]] = {}
    for (name, target), answers in find_closed_ports(evidence).items():
        ports = ", ".join(str(answer["port"]) for answer in answers)
        reasons = ", ".join(dict.fromkeys(f"{answer['state']}: {answer['reason']}" for answer in answers))
        alike.setdefault((target, ports, reasons), []).append(name)
    for (target, ports, reasons), names in alike.items():
        sources = ", ".join(names)
        remedy = f"open TCP {_ports(ports)} from {sources} to {target} in the firewalls between them"
        message = f"Connections to TCP {_ports(ports)} on {target} are blocked ({reasons})"
        yield PORT_FILTERED(
            f"{sources} -> {target}", f"a connection to {_ports(ports)}", reasons, remedy, message=message
        )


def _ports(listed: str) -> str:
    return f"{'ports' if ',' in listed else 'port'} {listed}"


def _is_reached(evidence: Evidence, source: str, answer: PortProbe, listener: _P2pListener | None) -> bool:
    """Return whether a connection arrived. A refusal shows that too, but not if something listens on the port."""
    if answer["state"] != "refused":
        return answer["state"] in ("open", "silent")
    host = evidence.find_host(answer["peer"])
    if host and listener and not evidence.migrated and listener.is_target_of(answer) and listener.serves_members:
        return not host["listening"].get(str(answer["port"])) and not answer.get("opened")
    by_member = host and host["mode"] == Mode.RAFT and host["listening"].get(str(answer["port"]))
    is_raft_port = answer["port"] in (evidence.options["raft_port"], evidence.options["handover_port"])
    # The Raft firewall refuses a new address until the run has acquired the lock. The run tests the port again then.
    is_admitted = source not in (*evidence.options["joining"], *evidence.options["readdressed"])
    return not answer.get("opened") and not (by_member and is_raft_port and is_admitted)


def find_closed_ports(evidence: Evidence) -> dict[tuple[str, str], list[PortProbe]]:
    """Return the probes of ports that a firewall blocks, by source and target."""
    targets, listener = evidence.probe_targets, _find_p2p_listener(evidence)
    closed: dict[tuple[str, str], list[PortProbe]] = {}
    for name, answers in evidence.ports.items():
        for answer in answers or []:
            if answer["peer"] in targets and not _is_reached(evidence, name, answer, listener):
                closed.setdefault((name, str(answer["peer"])), []).append(answer)
    return closed


class _P2pListener(t.NamedTuple):
    """The sequencer's ``p2p.listen_address`` and the IP address in it. ``dialed``: its member address."""

    member: str
    setting: str
    host: str
    port: int | None
    dialed: str

    @property
    def serves_members(self) -> bool:
        return listens_at(self.host, self.dialed)

    def is_target_of(self, answer: PortProbe) -> bool:
        return (answer["peer"], answer["port"]) == (self.member, self.port) and "/tcp/" in self.setting


def _find_p2p_listener(evidence: Evidence) -> _P2pListener | None:
    """Return None if the setting or the member address is unusable, which other checks report."""
    setting = str(value(evidence.sequencer, "p2p.listen_address"))
    match = _LISTEN_ADDRESS.match(setting)
    if not match or len(evidence.sequencers) != 1 or evidence.sequencers[0] not in evidence.probe_targets:
        return None
    name = evidence.sequencers[0]
    dialed = next(str(member["address"]) for member in evidence.members if member["name"] == name)
    return _P2pListener(name, setting, match[1], evidence.node_port("p2p"), dialed)


P2P_OTHER_ADDRESS = declare_rule(
    "p2p-other-address",
    BLOCK,
    why="New members sync from the single sequencer at its member address. ev-node listens on one address, and its "
    "default covers only IPv4. A run does not change that listener, because full nodes may depend on it. See "
    "[IPv6](../start/install.md#ipv6).",
    evidence="the sequencer's `p2p.listen_address`, its `evnode_address`, and a connection from the other members.",
    remedy="set evnode_address to an address at which the sequencer listens, or change its p2p.listen_address",
)


def check_p2p_listener(evidence: Evidence) -> Iterator[Finding]:
    """Check that the single sequencer listens at its member address, also after a membership change's rollback."""
    listener = _find_p2p_listener(evidence)
    if not listener or listener.serves_members:
        return
    wildcard = wildcard_for(listener.dialed)
    is_other_version = wildcard != wildcard_for(listener.host)
    if evidence.migrated and not (is_other_version and evidence.options["state"] == "regroup"):
        return
    answers = [answer for each in evidence.ports.values() for answer in each or [] if listener.is_target_of(answer)]
    if answers and all(answer["state"] == "open" and not answer.get("opened") for answer in answers):
        return  # the operator forwards the port
    remedy = f"set p2p.listen_address to {at_address(wildcard, listener.setting)} and restart the sequencer"
    if evidence.migrated:
        remedy = f"run {typed_command('rollback')} with the previous addresses, then {remedy}"
    if is_other_version:
        version = "IPv6" if ":" in listener.host else "IPv4"
        remedy = (
            f"choose one IP version. If full nodes must reach the sequencer over {version}, set evnode_address "
            f"to the hosts' {version} addresses. Otherwise {remedy}"
        )
    found = f"The other members would dial {listener.dialed}, but p2p.listen_address is {listener.setting}"
    yield P2P_OTHER_ADDRESS(listener.member, "a P2P listener at its address", found, remedy, ends_with_restart=True)


RAFT_PORT_OPEN = declare_rule(
    "raft-port-open",
    WARN,
    why="The Raft transport has no encryption or authentication, so anyone who can reach the port can impersonate a "
    "member.",
    evidence="a connection from the controller while preflight listens on the port. This is skipped if the "
    "controller is a member.",
    message="Raft has no authentication, and is reachable from outside the cluster: {found}",
    remedy="with evnode_close_raft_ports: true, the run restricts the cluster's Raft port to the members. Otherwise "
    "do that in your own firewall",
)


def check_raft_exposure(evidence: Evidence) -> Iterator[Finding]:
    """Check that only members reach the Raft ports: the transport has neither encryption nor authentication."""
    addresses, targets = {str(member["address"]) for member in evidence.members}, evidence.probe_targets
    reached: dict[str, list[str]] = {}
    for answer in evidence.outside:
        source, name = str(answer["source"]), str(answer["peer"])
        if answer["state"] == "open" and source not in addresses and not is_loopback(source) and name in targets:
            reached.setdefault(name, []).append(str(answer["port"]))
    if reached:
        ports = ", ".join(sorted({port for ports in reached.values() for port in ports}))
        open_ports = f"the controller reaches {_ports(ports)}"
        yield RAFT_PORT_OPEN(", ".join(reached), "Raft ports for members only", open_ports)


DA_REACHED = declare_rule("da-reached", OK, why="The host can reach the DA node.")


DA_SILENT = declare_rule(
    "da-silent",
    BLOCK,
    why="A running sequencer keeps producing blocks while its DA node hangs, but a node that starts in that state "
    "produces none for minutes, and a cutover restarts the nodes.",
    evidence="an HTTP request to `da.address` from each member. Any response counts.",
    remedy="restart the DA node, or set a different da.address in evnode_config_overrides, then run again",
)


def _check_da_port(evidence: Evidence, name: str, answer: PortProbe) -> Finding:
    da_address = f"{answer['address']}:{answer['port']}"
    expected = f"a connection to the chain's DA node at {da_address}"
    if answer["state"] == "open":
        return DA_REACHED(name, expected, "open")
    if answer["state"] == "silent":
        reason = str(answer["reason"])
        message = f"The DA node at {da_address} accepts connections but does not respond: {reason}"
        return DA_SILENT(name, f"a response from the chain's DA node at {da_address}", reason, message=message)
    sequencer_answers = [
        reply for origin in evidence.sequencers for reply in evidence.ports.get(origin) or [] if reply["peer"] == DA
    ]
    # Behind a proxy, or while the DA node is down, the sequencer cannot connect either and still produces blocks.
    severity = BLOCK if any(reply["state"] == "open" for reply in sequencer_answers) else WARN
    reason = f"{answer['state']}: {answer['reason']}"
    message = f"This host cannot connect to the DA node at {da_address} ({reason})"
    return DA_UNREACHABLE(name, expected, reason, severity=severity, message=message)


def report_client_path(evidence: Evidence) -> Iterator[Finding]:
    for finding in evidence.client_path:
        if finding.id != HOST_UNFIT.id or "nft" not in evidence.coming_tools.get(finding.member, ()):
            yield finding
