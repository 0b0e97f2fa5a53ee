# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check TCP connectivity between hosts, before the services that use the ports are started."""

from __future__ import annotations

import concurrent.futures
import contextlib
import errno
import glob
import os
import re
import socket
import time
import typing as t
from collections.abc import Mapping, Sequence

from .._node.http_client import resolve_host
from .._system import root_port
from .._system.errors import HaError
from .._system.files import read_text
from .._system.paths import CONFIG_DIR, MODE_FILES, STATE_DIR
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import listening_sockets, listening_sockets_of
from .._system.systemd import TransientUnit, find_main_pid, launch, log_summary, show, stop_and_reset
from .._system.trusted_path import TrustedPath, join
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until

# Host names come from a configuration that the service account can write.
_RESOLVE_TIMEOUT_S = 10.0
# In args.env or evnode.yaml. The Raft directory of every cluster but the first ends with the cluster's number.
_RAFT_ADDRESS = re.compile(r"\braft_addr(?:=|:\s*)[\"']?[^\s\"']*:(\d{1,5})\b")
_NUMBERED_DIRECTORY = re.compile(r"\braft_dir(?:=|:\s*)[\"']?[^\s\"']*-(\d{1,9})(?=[\s\"']|$)")
# Accepts and closes connections until systemd stops it. Passed as text, so that nothing is written to disk.
_LISTENER = """
import select, socket, sys
address, ports = sys.argv[1], sys.argv[2:]
family = socket.AF_INET6 if ":" in address else socket.AF_INET
sockets = []
for port in ports:
    listener = socket.socket(family, socket.SOCK_STREAM)
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    listener.bind((address, int(port)))
    listener.listen(16)
    listener.setblocking(False)
    sockets.append(listener)
while True:
    for ready in select.select(sockets, [], [])[0]:
        try:
            ready.accept()[0].close()
        except OSError:
            pass
"""


class PortError(HaError):
    """Ports cannot be opened for the probe."""


class Target(t.NamedTuple):
    peer: str
    address: str
    port: int


def raft_ports_of_chains(config_dir: TrustedPath = CONFIG_DIR, state_dir: TrustedPath = STATE_DIR) -> dict[int, str]:
    """Return the two Raft ports of every chain with a member on this host, mapped to the chain's unit.

    Successive clusters alternate between the two ports, so a port is reserved even if nothing listens on it.
    """
    ports = {}
    for mode_dir in sorted(glob.glob(os.path.join(glob.escape(config_dir), "*", "raft"))):
        unit = os.path.basename(os.path.dirname(mode_dir))
        text = "\n".join(read_text(join(config_dir, unit, "raft", name)) for name in MODE_FILES)
        port, directory = _RAFT_ADDRESS.search(text), _NUMBERED_DIRECTORY.search(text)
        if port:
            number = read_text(join(state_dir, unit, "cluster")).strip()
            number = number if number.isdigit() else directory[1] if directory else "1"
            first = int(port[1]) - (int(number) - 1) % 2
            ports.update({first: unit, first + 1: unit})
    return ports


def find_used_ports(first: int, count: int = 100) -> list[dict[str, t.Any]]:
    """Return the ports from ``first`` upwards that a new cluster cannot use on this host.

    Each has the ``state`` ``taken``, a ``reason``, and the ``unit`` of the chain that reserves it, or None if it is
    only in use by a process.
    """
    chains, listening = raft_ports_of_chains(), listening_sockets()
    return [
        {
            "peer": "", "address": "", "port": port, "state": "taken", "unit": chains.get(port), "ms": None,
            "source": None,
            "reason": f"the chain of {chains[port]} uses it" if port in chains else "a process listens on it",
        }
        for port in range(first, first + count)
        if port in chains or port in listening
    ]  # fmt: skip


def targets(peers: Sequence[Mapping[str, t.Any]], ports: Sequence[int]) -> list[Target]:
    """Return these ports of every peer. Raise PortError for a peer without a name or an address."""
    try:
        return [Target(str(peer["name"]), str(peer["address"]), port) for peer in peers for port in ports]
    except KeyError as exc:
        raise PortError(f"Each peer needs a name and an address, but one has no {exc}. Add it") from exc


UNIT = "evnode-probe.service"
"""The transient unit that listens."""


def listen(
    address: str,
    ports: Sequence[int],
    lifetime: float,
    *,
    python: str,
    run: Runner = _run,
    clock: Clock = SYSTEM_CLOCK,
) -> None:
    """Open the ports at ``address`` for at most ``lifetime`` seconds, and return when all of them are open."""
    argv = [python, "-c", _LISTENER, address, *(str(port) for port in ports)]
    # No DynamicUser=: systemd would create directories for it.
    properties = {
        "CapabilityBoundingSet": "CAP_NET_BIND_SERVICE",
        "NoNewPrivileges": "yes",
        "ProtectSystem": "strict",
        "ProtectHome": "yes",
    }
    launch(TransientUnit(UNIT, argv, lifetime, properties), run=run)

    def closed() -> list[int] | None:
        if show(UNIT, ["ActiveState"], run=run).get("ActiveState") not in ("active", "activating"):
            return None
        results = connect([Target(address, address, port) for port in ports], timeout=1.0)
        return [int(result["port"]) for result in results if result["state"] != "open"]

    waited = wait_until(closed, lambda closed_ports: not closed_ports, timeout=10, interval=0.1, clock=clock)
    if waited.last is None or waited.last:
        log = log_summary(UNIT, run=run)
        stop_and_reset(UNIT, run=run)
        raise PortError(
            f"Cannot open ports {', '.join(map(str, ports))} at {address} for the connectivity check: {log}"
        )


def find_probe_ports(*, run: Runner = _run) -> set[int]:
    """Return the ports that ``listen`` has open."""
    pid = find_main_pid(UNIT, run=run)
    return {sock.port for sock in listening_sockets_of(pid)} if pid else set()


def close(*, run: Runner = _run) -> bool:
    """Close the ports that ``listen`` opened. Return whether they were open."""
    was_open = show(UNIT, ["ActiveState"], run=run).get("ActiveState") in ("active", "activating")
    stop_and_reset(UNIT, run=run)
    return was_open


def connect(targets: Sequence[Target], *, timeout: float, as_root: bool = False) -> list[dict[str, t.Any]]:
    """Connect to all targets in parallel; with ``as_root``, from privileged source ports.

    Each result has a ``state``, the duration in ``ms``, and the local address in ``source``. ``open``: a process is
    listening. ``refused``: the host responds but nothing is listening, so the port is not filtered. ``filtered``: no
    response. ``unreachable``: no route, or the name does not resolve.
    """
    with concurrent.futures.ThreadPoolExecutor(len(targets) or 1) as pool:
        return list(pool.map(lambda target: {**target._asdict(), **_try_connect(target, timeout, as_root)}, targets))


def request(targets: Sequence[Target], *, timeout: float, reply_s: float) -> list[dict[str, t.Any]]:
    """Connect to all targets like ``connect``, and send a request to each open one.

    The ``state`` is ``silent`` if a process accepts the connection, but neither responds nor closes it within
    ``reply_s`` seconds. Any response will do: a TLS or gRPC server that rejects the request is working.
    """

    def check_reply(result: dict[str, t.Any]) -> dict[str, t.Any]:
        if result["state"] != "open":
            return result
        try:
            _family, socket_address = _resolve(Target(result["peer"], result["address"], result["port"]))
            with socket.create_connection(socket_address[:2], timeout=timeout) as sock:
                sock.settimeout(reply_s)
                sock.sendall(b"GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
                sock.recv(1)
        except socket.timeout:
            reason = f"it accepts connections, but does not respond within {reply_s:g} s"
            return {**result, "state": "silent", "reason": reason}
        except OSError:
            pass  # the server closed the connection
        return result

    with concurrent.futures.ThreadPoolExecutor(len(targets) or 1) as pool:
        return list(pool.map(check_reply, connect(targets, timeout=timeout)))


def endpoint_targets(endpoints: Sequence[Mapping[str, t.Any]]) -> list[Target]:
    """Return one target for each endpoint, which has its own port."""
    return [target for endpoint in endpoints for target in targets([endpoint], [endpoint["port"]])]


def find_unresponsive(
    endpoints: Sequence[Mapping[str, t.Any]], *, timeout: float = 2.0, reply_s: float = 5.0
) -> str | None:
    """Return an error message for the first service that accepts connections but does not respond, or None.

    A node that starts while such a service hangs produces no blocks for minutes.
    """
    results = request(endpoint_targets(endpoints), timeout=timeout, reply_s=reply_s)
    silent = next((result for result in results if result["state"] == "silent"), None)
    if silent is None:
        return None
    return (
        f"The chain's {silent['peer']} node at {silent['address']}:{silent['port']} is unresponsive: "
        f"{silent['reason']}. A node that starts now would produce no blocks for minutes. Nothing was changed. "
        f"Restart the {silent['peer']} node, and run the playbook again."
    )


def _resolve(target: Target) -> tuple[t.Any, t.Any]:
    """Return the address family and the socket address of a target's first address."""
    try:
        family, _kind, _protocol, _name, socket_address = resolve_host(
            target.address, target.port, time.monotonic() + _RESOLVE_TIMEOUT_S
        )[0]
    except socket.timeout:
        raise socket.gaierror(socket.EAI_AGAIN, f"no answer within {_RESOLVE_TIMEOUT_S:g} s") from None
    return family, socket_address


def _try_connect(target: Target, timeout: float, as_root: bool) -> dict[str, t.Any]:
    result: dict[str, t.Any] = {"state": "open", "ms": None, "reason": None, "source": None}
    try:
        family, socket_address = _resolve(target)
        wildcard = "::" if family == socket.AF_INET6 else "0.0.0.0"
        with root_port.bind(wildcard) if as_root else socket.socket(family, socket.SOCK_STREAM) as probe:
            probe.settimeout(timeout)
            began = time.monotonic()
            try:
                # A reset comes only after the handshake, for example from a proxy that does not admit this host yet.
                with contextlib.suppress(ConnectionResetError):
                    probe.connect(socket_address)
                result["source"] = str(probe.getsockname()[0])
            except ConnectionRefusedError as exc:
                result.update(state="refused", reason=exc.strerror)
            result["ms"] = round((time.monotonic() - began) * 1000, 3)
    except socket.timeout:
        result.update(state="filtered", reason=f"no answer within {timeout:g} s")
    except (socket.gaierror, UnicodeError) as exc:
        cause = getattr(exc, "strerror", None) or exc
        result.update(state="unreachable", reason=f"{target.address} cannot be resolved: {cause}")
    except OSError as exc:
        is_filtered = exc.errno in (errno.ETIMEDOUT, errno.EACCES, errno.EPERM)
        result.update(state="filtered" if is_filtered else "unreachable", reason=exc.strerror)
    if (
        as_root
        and result["state"] == "filtered"
        and _try_connect(target, timeout, False)["state"] in ("open", "refused")
    ):
        # Cloud network ACLs, for example, may allow return traffic only to high ports.
        ports = f"{root_port.PORTS.start} to {root_port.PORTS.stop - 1}"
        result["reason"] = (
            f"connections from source ports {ports} get no answer, and the members use those ports during a handover; "
            "allow them in the firewall"
        )
    return result
