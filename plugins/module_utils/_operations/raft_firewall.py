# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restrict a host's Raft port to the other members, because ev-node's Raft has no authentication.

A rule that blocks a member can cost the quorum. So the rules are loaded only after every other member has connected
from the address that they accept, and are removed again unless each member can still connect afterwards.

The rules are loaded only on a member and during a handover, so an aborted cutover leaves no port closed.
"""

from __future__ import annotations

import contextlib
import json
import os
import socket
import sys
import threading
import typing as t
from collections.abc import Iterable, Iterator, Sequence

from .._facts.protections import nft_problem
from .._member.mode import current, link_path
from .._node.raft_probe import RaftProbeError, query_member
from .._system import files as _files
from .._system import systemd, unit_writer
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.nftables import address_sets, delete_table, delete_table_command, load_rules, replace_table_script
from .._system.paths import MARK, connection_test_unit, handover_directory
from .._system.process import run as _run
from .._system.procfs import ESTABLISHED, PROC, tcp_sockets
from .._system.trusted_path import TrustedPath, join
from .._system.unit_writer import Command, Units
from .._system.wait import SYSTEM_CLOCK, wait_until
from . import raft_accounts
from .raft_port import Peer, RaftPort, Rules

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.process import Runner
    from .._system.wait import Clock

CONNECTION_TIMEOUT_S = 15.0
"""How long to wait for a test connection from every other member. Each opens ten per second."""
_UNDO_DELAY_S = 90
"""Seconds after which a timer opens the port again if this process has died meanwhile."""
_RESTORE_INTERVAL_S = 30
_TEST_CONNECTIONS_TIMEOUT_S = 600
_HELD_CONNECTIONS = 100
# Restores the table if another tool has removed it, and removes it from a host that is in no cluster and no handover.
_RESTORE_SCRIPT = (
    "table=$1 link=$2 rules=$3 handover=$4; "
    '[ "$(readlink "$link")" = raft ] || [ -d "$handover" ] || '
    '{ nft delete table inet "$table" 2>/dev/null; exit 0; }; '
    'nft list table inet "$table" 2>/dev/null | grep -q reject || exec nft -f "$rules"'
)
# Connects as Raft does, from the address that the kernel chooses, and sends nothing.
_CONNECT_SCRIPT = """
import socket, sys, time
while True:
    links = []
    for target in sys.argv[1:]:
        host, _colon, port = target.rpartition(":")
        link = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, socket.SOCK_STREAM)
        link.setblocking(False)
        link.connect_ex((host.strip("[]"), int(port)))
        links.append(link)
    time.sleep(0.1)
    for link in links:
        link.close()
"""


class CloseResult(t.NamedTuple):
    """The changes, and a warning if the port is still open to other hosts or accounts."""

    changes: Sequence[str] = ()
    warning: str = ""


Addresses = t.Mapping[str, t.Sequence[str]]
"""The source addresses of the members, by name."""


def peers_of(member: Member, addresses: Addresses) -> tuple[Peer, list[Peer]]:
    """Return this member and the others, each with its source addresses if they are known."""
    peers = [
        Peer(name, str(other["raft_address"]), tuple(addresses.get(name) or ()))
        for name, other in ((str(other["name"]), other) for other in (member.me, *member.others))
    ]
    return peers[0], peers[1:]


def find_source_addresses(peers: Iterable[Peer], *, run: Runner = _run) -> dict[str, list[str]]:
    """Return this host's possible source addresses for each peer, the current one first. No packet is sent."""
    links = json.loads(run(["ip", "-json", "address", "show", "scope", "global"]).stdout or "[]")
    # ip leaves an empty entry for each address of another scope.
    interfaces = [[str(entry["local"]) for entry in link.get("addr_info") or [] if entry] for link in links]
    addresses: dict[str, list[str]] = {}
    for peer in peers:
        with socket.socket(socket.AF_INET6 if ":" in peer.host else socket.AF_INET, socket.SOCK_DGRAM) as probe:
            try:
                probe.connect((peer.host, peer.port))
            except OSError:
                addresses[peer.name] = []  # there is no route
                continue
            source = str(probe.getsockname()[0])
        same_interface = {address for interface in interfaces if source in interface for address in interface}
        of_family = sorted(address for address in same_interface - {source} if (":" in address) is (":" in source))
        addresses[peer.name] = [source, *of_family]
    return addresses


def installed_rules(port: RaftPort, *, run: Runner = _run) -> Rules | None:
    """Return the installed rules, None if there are none or they are incomplete."""
    rules = _read_rules(port)
    texts = _render_files(port, rules) if rules else {}
    if any(_files.needs_write(path, text.encode(), mode=0o644) for path, text in texts.items()):
        return None
    is_enabled = systemd.show(port.timer, ["UnitFileState"], run=run).get("UnitFileState") == "enabled"
    return rules if is_enabled else None


def _read_rules(port: RaftPort) -> Rules | None:
    first_line = _files.read_text(port.rules_path).partition("\n")[0]
    try:
        accepted = json.loads(first_line[2:])
        return Rules(
            int(accepted["port"]),
            [Peer(name, raft_address, tuple(addresses)) for name, raft_address, addresses in accepted["members"]],
            tuple(accepted["joining"]),
        )
    except (ValueError, LookupError, TypeError):
        return None


def start_test_connections(port: RaftPort, peers: Iterable[Peer], *, run: Runner = _run) -> None:
    """Keep connecting to the Raft port of every peer, so that each sees this member's source address."""
    argv = [sys.executable, "-c", _CONNECT_SCRIPT, *(peer.raft_address for peer in peers)]
    properties = {
        "CapabilityBoundingSet": "",
        "NoNewPrivileges": "yes",
        "ProtectSystem": "strict",
        "ProtectHome": "yes",
    }
    systemd.launch(
        systemd.TransientUnit(connection_test_unit(port.unit), argv, _TEST_CONNECTIONS_TIMEOUT_S, properties), run=run
    )


@contextlib.contextmanager
def listen_in_place_of_node(me: Peer) -> Iterator[None]:
    """Let test connections arrive before the cluster exists. The handover reports a port that is in use."""
    family = socket.AF_INET6 if ":" in me.host else socket.AF_INET
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(OSError):
            server = stack.enter_context(socket.create_server((me.host, me.port), family=family))
            stack.callback(server.shutdown, socket.SHUT_RDWR)  # ends the thread
            threading.Thread(target=_accept_connections, args=(server,), daemon=True).start()
        yield


def _accept_connections(server: socket.socket) -> None:
    """Keep the newest connections open, so that they are seen. A full backlog would fail the test."""
    held: list[socket.socket] = []
    with contextlib.suppress(OSError):
        while True:
            held.append(server.accept()[0])
            if len(held) > _HELD_CONNECTIONS:
                held.pop(0).close()
    for connection in held:
        connection.close()


def close_port(
    port: RaftPort,
    me: Peer,
    peers: Sequence[Peer],
    *,
    check: bool = False,
    has_cluster: bool = True,
    run: Runner = _run,
    clock: Clock = SYSTEM_CLOCK,
    proc: TrustedPath = PROC,
) -> CloseResult:
    """Restrict this member's Raft port to the peers, which must be running ``start_test_connections``."""
    number = me.port
    before, recorded = installed_rules(port, run=run), _read_rules(port)
    known = {peer.name: peer.sources for peer in recorded.members} if recorded else {}
    # An unreachable member keeps its recorded addresses.
    peers = [peer._replace(sources=peer.sources or known.get(peer.name, ())) for peer in peers]
    rules = Rules(number, peers)
    if before == rules:
        return CloseResult()
    if problem := nft_problem(run):
        # Outdated rules would lock new members out as soon as nft works again.
        removed = open_port(port, check=check, run=run) if recorded else []
        return CloseResult(removed, _open_port_warning(me, problem.reason, problem.remedy))
    unknown = ", ".join(peer.name for peer in peers if not peer.sources)
    if unknown:
        return CloseResult(
            open_port(port, check=check, run=run),
            _open_port_warning(me, f"the source address of {unknown} is unknown"),
        )
    changes = [f"restrict port {number} to {', '.join(peer.name for peer in peers)}"]
    if check:
        return CloseResult(changes)
    try:
        removed = open_port(port, run=run)
        missing = _wait_for_connections(number, peers, set(), clock, proc)
        error = f"no connection arrived from {missing}" if missing else _test_rules(port, rules, run, clock, proc)
        if not error and has_cluster:
            error = _wait_for_replication(me, rules, clock)
        if not error:
            _install(port, rules, run)
            systemd.stop(f"{_undo_unit(port)}.timer", run=run)
            return CloseResult(changes)
    except HaError as exc:
        error, removed = exc.message, []
    with contextlib.suppress(HaError):
        removed += open_port(port, run=run)
        systemd.stop(f"{_undo_unit(port)}.timer", run=run)  # last, so that it retries if nft has failed
    return CloseResult(removed, _open_port_warning(me, error))


def restrict_accounts(
    port: RaftPort, me: Peer, *, check: bool = False, has_cluster: bool = True, run: Runner = _run
) -> CloseResult:
    """Close the Raft ports to the other accounts of this host, if its port is closed to other hosts."""
    rules = _read_rules(port)
    if rules is None:
        return CloseResult()
    # During a membership change, ``me`` already has the port of the next cluster.
    me = me._replace(raft_address=join_address(me.host, str(rules.port)))
    changes, warning = raft_accounts.restrict(port, me, rules, check=check, has_cluster=has_cluster, run=run)
    return CloseResult(changes, warning or "")


def _test_rules(port: RaftPort, rules: Rules, run: Runner, clock: Clock, proc: TrustedPath) -> str:
    """Load the rules, and return what they have broken, empty if nothing. A timer removes them unless it is stopped."""
    systemd.stop(f"{_undo_unit(port)}.timer", run=run)  # left by a killed run
    systemd.run_after(_undo_unit(port), _UNDO_DELAY_S, delete_table_command(port.table), run=run)
    earlier = {(sock.peer_ip, sock.peer_port) for sock in _connections(rules.port, proc)}
    load_rules(_nft_script(port, rules), run=run)
    missing = _wait_for_connections(rules.port, rules.members, earlier, clock, proc)
    return f"no connection arrived from {missing} with the firewall rules in place" if missing else ""


def _wait_for_replication(me: Peer, rules: Rules, clock: Clock) -> str:
    """Return why this member no longer gets the Raft log, empty if it does."""

    def describe_lag() -> str:
        try:
            newest = max(query_member(peer.raft_address).last_index for peer in rules.members)
            index = query_member(me.raft_address).last_index
        except RaftProbeError as exc:
            return exc.message
        return "" if index >= newest else f"its Raft log ends at index {index}, while another member is at {newest}"

    waited = wait_until(describe_lag, lambda error: not error, timeout=CONNECTION_TIMEOUT_S, interval=0.1, clock=clock)
    return str(waited.last)


def _install(port: RaftPort, rules: Rules, run: Runner) -> None:
    for path, text in _render_files(port, rules).items():
        _files.write_atomic(path, text.encode(), mode=0o644)
    systemd.enable(f"{port.name}.service", port.timer, run=run)
    systemd.start(port.timer, run=run)


def open_port(port: RaftPort, *, check: bool = False, run: Runner = _run) -> list[str]:
    """Remove the Raft firewall permanently, and return the changes."""
    existing = [path for path in port.paths if os.path.exists(path)]
    changes = [*raft_accounts.remove(port, check=check, run=run), *(f"remove {path}" for path in existing)]
    if check:
        return changes
    if existing:
        systemd.stop(f"{_undo_unit(port)}.timer", run=run)
        units = (port.timer, f"{port.name}.service")
        systemd.disable(*(unit for unit in units if os.path.exists(join(port.unit_dir, unit))), run=run)
        _files.remove_files(existing)
        systemd.daemon_reload(run=run)
    delete_table(port.table, run=run)
    return changes


def admit(port: RaftPort, peers: Iterable[Peer], *, check: bool = False, run: Runner = _run) -> list[str]:
    """Allow future members in the Raft firewall, if there is one, and return the changes.

    They connect to the port before they are in sync. ``close_port`` later removes every host that is not a member.
    """
    before = _read_rules(port)
    if before is None:
        return []
    new = sorted({address for peer in peers for address in peer.accepted} - set(before.accepted))
    if new and not check:
        script = _render_files(port, before._replace(joining=(*before.joining, *new)))[port.rules_path]
        _files.write_atomic(port.rules_path, script.encode(), mode=0o644)
        load_rules(script, run=run)
    return [f"allow {', '.join(new)} to connect to port {before.port}"] if new else []


def is_member(port: RaftPort) -> bool:
    return current(port.config_dir, port.unit) == "raft"


def _undo_unit(port: RaftPort) -> str:
    return f"evnode-raft-open-{port.unit}"


def _connections(number: int, proc: TrustedPath) -> list[t.Any]:
    return [sock for sock in tcp_sockets(proc) if sock.state == ESTABLISHED and sock.port == number]


def _wait_for_connections(
    number: int, peers: Sequence[Peer], earlier: set[tuple[t.Any, int]], clock: Clock, proc: TrustedPath
) -> str:
    """Wait for a connection from every peer, ignoring ``earlier`` ones, and return the peers without one."""
    arrived: set[str] = set()

    def missing() -> list[str]:
        arrived.update(
            str(sock.peer_ip) for sock in _connections(number, proc) if (sock.peer_ip, sock.peer_port) not in earlier
        )
        return [f"{peer.name} ({peer.sources[0]})" for peer in peers if peer.sources[0] not in arrived]

    return ", ".join(
        wait_until(missing, lambda names: not names, timeout=CONNECTION_TIMEOUT_S, interval=0.05, clock=clock).last
    )


def _open_port_warning(
    me: Peer, reason: str, remedy: str = "run the same command again when all members are up"
) -> str:
    return (
        f"The Raft port {me.port} of {me.name} is open to every host, because {reason}. To fix it, {remedy}; or "
        "restrict the port in your own firewall and set evnode_close_raft_ports: false"
    )


def _nft_script(port: RaftPort, rules: Rules) -> str:
    """Return the nft script of the rules."""
    lines = ['iifname "lo" accept']
    lines += [f"tcp dport {rules.port} {family} saddr {hosts} accept" for family, hosts in address_sets(rules.accepted)]
    return replace_table_script(port.table, [*lines, f"tcp dport {rules.port} reject with tcp reset"])


def _render_files(port: RaftPort, rules: Rules) -> dict[TrustedPath, str]:
    """Return the files that make the rules persistent, by path."""
    node = f"{port.unit}.service"
    arguments = [
        "/bin/sh",
        "-c",
        _RESTORE_SCRIPT,
        "sh",
        port.table,
        link_path(port.config_dir, port.unit),
        port.rules_path,
        handover_directory(port.unit),
    ]
    service = unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Lets only members reach the Raft port of {port.unit}"),
                # Both replace all rules when they start. The node starts without the table too.
                ("After", Units(["nftables.service", "firewalld.service"])),
                ("Before", Units([node])),
            ],
            "Service": [
                ("Type", "oneshot"),
                ("ExecStart", Command(arguments)),
                ("TimeoutStartSec", "10"),
                ("LogLevelMax", "notice"),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[MARK],
    )
    timer = unit_writer.unit(
        {
            "Unit": [("Description", f"Restores the rules for the Raft port of {port.unit}")],
            "Timer": [
                ("OnActiveSec", "1"),
                ("OnUnitInactiveSec", str(_RESTORE_INTERVAL_S)),
                ("AccuracySec", "1"),
            ],
            "Install": [("WantedBy", "timers.target")],
        },
        comments=[MARK],
    )
    script = f"# {json.dumps(rules._asdict())}\n{_nft_script(port, rules)}"
    return dict(zip(port.paths, (timer, service, script)))
