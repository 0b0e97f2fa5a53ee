# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's network: a switch in its own namespace, with a port for each host and one for the lab machine.

The separate namespace keeps the lab machine's firewall out of the path between hosts. It also makes a partition a rule
on the switch, which a host can neither see nor flush.
"""

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import threading
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path

from lab.errors import LabError
from lab.settings import Host, Settings
from lab.shell import run

_CLONE_NEWNET = 0x40000000
_libc = ctypes.CDLL(None, use_errno=True)


@contextlib.contextmanager
def inside(netns: Path) -> Iterator[None]:
    """Run the calling thread in a network namespace. Raise OSError if the namespace no longer exists.

    Sockets, threads and processes that are created in this context stay in the namespace.
    """
    original = os.open("/proc/thread-self/ns/net", os.O_RDONLY | os.O_CLOEXEC)
    try:
        target = os.open(netns, os.O_RDONLY | os.O_CLOEXEC)
        try:
            _setns(target)
        finally:
            os.close(target)
        try:
            yield
        finally:
            _setns(original)
    finally:
        os.close(original)


def _setns(descriptor: int) -> None:
    if _libc.setns(descriptor, _CLONE_NEWNET) != 0:
        number = ctypes.get_errno()
        raise OSError(number, f"setns: {os.strerror(number)}")


def _run_in_netns(netns: str, *argv: str, stdin: str | None = None) -> None:
    run(["ip", "netns", "exec", netns, *argv], stdin=stdin)


def owner_of(uplink: str) -> str | None:
    """Return the name of the lab that owns this uplink interface, or None if the interface does not exist."""
    path = Path("/sys/class/net") / uplink
    if not path.exists():
        return None
    with contextlib.suppress(OSError):
        return (path / "ifalias").read_text(encoding="ascii").strip().removeprefix("evnode-lab ")
    return ""


def parallel_labs(first: Settings, count: int) -> list[Settings]:
    """Return `count` labs that are derived from `first`, and share no network with it or with any other lab."""
    indexes = [*range(first.index + 1, 10), *range(1, first.index)]
    labs = []
    for number in range(1, count + 1):
        name = f"{first.name}-{number}"
        candidates = (replace(first, name=name, index=index) for index in indexes)
        free = next((lab for lab in candidates if owner_of(lab.uplink) in (None, name)), None)
        if free is None:
            raise LabError(
                f"no free network for lab {name!r}; lower LABS, or remove a lab that `ip netns` lists with "
                "`make lab-down LAB_NAME=NAME`"
            )
        indexes.remove(free.index)
        labs.append(free)
    return labs


def has_ipv6() -> bool:
    """Whether new network namespaces of this machine can have IPv6 addresses."""
    switch = Path("/proc/sys/net/ipv6/conf/default/disable_ipv6")
    return switch.exists() and switch.read_text(encoding="ascii").strip() == "0"


def create(lab: Settings) -> None:
    """Create the switch, the hosts' namespaces and the veth pairs. Raise LabError if another lab has this index."""
    owner = owner_of(lab.uplink)
    if owner is not None and owner != lab.name:
        raise LabError(
            f"interface {lab.uplink} ({lab.subnet}) belongs to {f'lab {owner!r}' if owner else 'something else'}; "
            "set LAB_INDEX to another digit"
        )
    _refuse_taken_subnet(lab)
    destroy(lab)
    run(["ip", "netns", "add", lab.switch_netns])
    with inside(Path("/run/netns") / lab.switch_netns):
        # Give each namespace created from here its own small socket table (Linux 6.1 or later). Otherwise, to list its
        # sockets, a host walks the lab machine's table, which is sized for all of its memory.
        with contextlib.suppress(OSError):
            Path("/proc/sys/net/ipv4/tcp_child_ehash_entries").write_text("8192", encoding="ascii")
        run(["ip", "-batch", "-"], stdin="".join(f"netns add {host.netns}\n" for host in lab.hosts))
    commands = [
        f"-n {lab.switch_netns} link add switch type bridge forward_delay 0 stp_state 0",
        f"-n {lab.switch_netns} link set switch up",
        f"link add {lab.uplink} type veth peer name uplink netns {lab.switch_netns}",
        f"link set {lab.uplink} alias 'evnode-lab {lab.name}'",
        f"-n {lab.switch_netns} link set uplink master switch up",
        f"address add {lab.gateway}/24 dev {lab.uplink}",
        f"link set {lab.uplink} up",
    ]
    for host in lab.hosts:
        commands += [
            f"-n {lab.switch_netns} link add {host.port} type veth peer name eth0 netns {host.netns}",
            f"-n {lab.switch_netns} link set {host.port} master switch up",
            f"-n {host.netns} link set lo up",
            f"-n {host.netns} address add {host.address}/24 dev eth0",
            f"-n {host.netns} link set eth0 up",
        ]
        if has_ipv6():
            commands.append(f"-n {host.netns} address add {host.address6}/64 dev eth0 nodad")
    run(["sh", "-e", "-c", "\n".join(f"ip {command}" for command in commands)])
    _run_in_netns(lab.switch_netns, "nft", "-f", "-", stdin=outside_rules(lab))


def _refuse_taken_subnet(lab: Settings) -> None:
    routes = run(["ip", "-json", "-4", "route", "show", lab.subnet]).stdout
    for route in json.loads(routes or "[]"):
        if route.get("dev") != lab.uplink:
            raise LabError(f"{lab.subnet} is already routed to {route.get('dev')}; set LAB_INDEX to another digit")


def destroy(lab: Settings) -> None:
    """Remove whatever exists of the network that `create` sets up."""
    if owner_of(lab.uplink) == lab.name:
        run(["ip", "link", "del", lab.uplink], check=False)
    for netns in (*(host.netns for host in lab.all_hosts), lab.switch_netns):
        if (Path("/run/netns") / netns).exists():
            run(["ip", "netns", "del", netns])


def leftovers(lab: Settings) -> list[str]:
    """Return the names of the lab's namespaces and interfaces that exist."""
    found = [netns for netns in [lab.switch_netns, *(host.netns for host in lab.all_hosts)] if _netns_exists(netns)]
    return found + ([lab.uplink] if owner_of(lab.uplink) == lab.name else [])


def is_complete(lab: Settings) -> bool:
    """Whether all parts of the network exist."""
    return len(leftovers(lab)) == len(lab.hosts) + 2


def _netns_exists(netns: str) -> bool:
    return (Path("/run/netns") / netns).exists()


def outside_rules(lab: Settings) -> str:
    """Return the switch's nftables rules that let only hosts reach the two Raft ports, like a firewall."""
    port = lab.layout.ports["raft"]
    rule = f'iifname "uplink" tcp dport {port}-{port + 1} drop'
    return f"table bridge outside {{\n  chain forward {{\n    type filter hook forward priority 1; {rule}\n  }}\n}}\n"


def cut_rules(cuts: Iterable[tuple[str, str]]) -> str:
    """Return the switch's nftables rules that disconnect these pairs of ports. "*" matches every port."""
    rules = []
    for one, other in sorted(cuts):
        for source, target in ((one, other), (other, one)):
            match = [f'{word} "{port}"' for word, port in (("iifname", source), ("oifname", target)) if port != "*"]
            rules.append(f"    {' '.join(match)} drop")
    body = "\n".join(["    type filter hook forward priority 0; policy accept;", *rules])
    return f"table bridge lab\ndelete table bridge lab\ntable bridge lab {{\n  chain forward {{\n{body}\n  }}\n}}\n"


def _cuts_file(lab: Settings) -> Path:
    return lab.run_dir / "cuts.json"


def cuts(lab: Settings) -> set[tuple[str, str]]:
    """Return the pairs of ports that are currently disconnected."""
    try:
        return {(one, other) for one, other in json.loads(_cuts_file(lab).read_text(encoding="utf-8"))}
    except FileNotFoundError:
        return set()


def set_cuts(lab: Settings, wanted: set[tuple[str, str]]) -> None:
    """Atomically disconnect exactly these pairs of ports."""
    _run_in_netns(lab.switch_netns, "nft", "-f", "-", stdin=cut_rules(wanted))
    lab.run_dir.mkdir(parents=True, exist_ok=True)
    # The relay for delayed packets may be reading it.
    written = _cuts_file(lab).with_suffix(f".{threading.get_native_id()}")
    written.write_text(json.dumps(sorted(wanted)), encoding="utf-8")
    written.replace(_cuts_file(lab))


def partition(lab: Settings, host: Host, peers: list[Host]) -> None:
    """Disconnect a host from `peers`, or from everything, including the lab machine, if `peers` is empty."""
    pairs = {(host.port, peer.port) for peer in peers} or {(host.port, "*")}
    set_cuts(lab, cuts(lab) | pairs)


@contextlib.contextmanager
def dropping_packets(lab: Settings, host: Host) -> Iterator[None]:
    """Make connections to a host time out, as if it were dead behind a router.

    A partition drops ARP too, so that connections fail after three seconds with "No route to host".
    """
    rules = [f'{direction} "{host.port}" ether type != arp drop' for direction in ("iifname", "oifname")]
    body = "\n".join(["type filter hook forward priority 0", *rules])
    table = f"table bridge dead {{\nchain forward {{\n{body}\n}}\n}}\n"
    _run_in_netns(lab.switch_netns, "nft", "-f", "-", stdin=table)
    try:
        yield
    finally:
        _run_in_netns(lab.switch_netns, "nft", "delete", "table", "bridge", "dead")


def heal(lab: Settings, host: Host) -> None:
    """Remove every partition that involves the host."""
    set_cuts(lab, {pair for pair in cuts(lab) if host.port not in pair})
