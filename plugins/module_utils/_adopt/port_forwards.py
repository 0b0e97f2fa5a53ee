# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Forward connections from the remaining containers to a node and client that have moved into units.

Both listen on loopback, which containers cannot reach. systemd listens on the same ports as before, at the host's
address in Docker's default network (``host-gateway`` in Compose), and forwards the connections.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Mapping, Sequence

from .._system import files, systemd, unit_writer
from .._system.errors import HaError
from .._system.paths import UNITS
from .._system.process import Runner
from .._system.service_names import forward_prefix
from .._system.trusted_path import join
from .._system.unit_writer import Command

_PROXIES = ("/usr/lib/systemd/systemd-socket-proxyd", "/lib/systemd/systemd-socket-proxyd")


def refuse_missing(forwards: Mapping[str, str]) -> None:
    """Raise HaError if forwards are needed and systemd-socket-proxyd is missing."""
    if forwards and _find_proxy() is None:
        raise HaError(f"{_PROXIES[0]} is missing. Containers need it to reach the new units. Install it")


def _find_proxy() -> str | None:
    return next((path for path in _PROXIES if os.path.exists(path)), None)


def install(
    unit: str, forwards: Mapping[str, str], subnets: Sequence[str], published: Collection[str] = (), *, run: Runner
) -> None:
    """Forward each address in ``forwards`` to its target. Both are ``host:port``.

    Only this host and ``subnets`` may connect, except to the addresses that the container had ``published``. Without
    any subnets, every container may.
    """
    refuse_missing(forwards)
    proxy = str(_find_proxy())
    allowed = [("IPAddressDeny", "any"), *(("IPAddressAllow", name) for name in ("localhost", *subnets))]
    for address, target in forwards.items():
        ip_filter = allowed if subnets and address not in published else []
        socket = unit_writer.unit(
            {
                "Unit": [("Description", f"Socket for connections from containers to {unit}")],
                # Docker may create its network later.
                "Socket": [("ListenStream", address), ("FreeBind", "yes"), *ip_filter],
                "Install": [("WantedBy", "sockets.target")],
            }
        )
        service = unit_writer.unit(
            {
                "Unit": [("Description", f"Proxy for connections from containers to {unit}")],
                "Service": [("ExecStart", Command([proxy, target])), ("DynamicUser", "yes"), ("PrivateTmp", "yes")],
            }
        )
        for kind, text in (("socket", socket), ("service", service)):
            files.write_atomic(join(UNITS, f"{_name(unit, address)}.{kind}"), text.encode(), mode=0o644)
    sockets = [socket_unit(unit, address) for address in forwards]
    if sockets:
        systemd.enable(*sockets, run=run)
        systemd.start(*sockets, run=run)


def remove(unit: str, address: str | None = None, *, run: Runner) -> None:
    """Close the ports that ``install`` has opened, or only the one at ``address``, so that containers can have them."""
    # Another unit's name may begin like this one.
    name = re.escape(_name(unit, address)) if address else rf"{re.escape(forward_prefix(unit))}\d+"
    pattern = re.compile(rf"{name}\.(socket|service)")
    paths = sorted(join(UNITS, name) for name in os.listdir(UNITS) if pattern.fullmatch(name))
    for path in paths:
        if path.endswith(".socket"):
            systemd.disable(os.path.basename(path), run=run)
            systemd.stop(os.path.basename(path).replace(".socket", ".service"), run=run)
            systemd.reset_failed(os.path.basename(path), run=run)
    if paths:
        files.remove_files(paths)
        systemd.daemon_reload(run=run)


def socket_unit(unit: str, address: str) -> str:
    return f"{_name(unit, address)}.socket"


def _name(unit: str, address: str) -> str:
    return f"{forward_prefix(unit)}{address.rpartition(':')[2]}"
