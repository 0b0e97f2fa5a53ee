# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The operator's firewall. The collection never changes it, but prints the commands that open a port."""

from __future__ import annotations

import contextlib
import re
import shlex
from collections.abc import Iterable

from .._types.host_facts import Firewall
from . import systemd, tools
from .process import ProcessError, Runner
from .process import run as _run

__all__ = ["Firewall", "find_firewall", "list_allow_commands", "list_unruled_ports"]

_MAX_UFW_PORTS = 15  # in one rule
# The first column of a rule, such as "10.0.0.1 80,8000:8100/tcp on eth0".
_UFW_PORTS = re.compile(r"^(?:\S+ )?(\d[\d,:]*)(?:/tcp)? ", re.MULTILINE)
_FIREWALLD_PORTS = re.compile(r'(\d[\d-]*)(?:/tcp|" protocol="tcp")')


def find_firewall(*, run: Runner = _run) -> Firewall | None:
    """Return the firewall that is active on this host, None if it is neither of these or does not respond."""
    with contextlib.suppress(ProcessError):
        # ufw translates its output.
        if tools.find("ufw") and run(["env", "LC_ALL=C", "ufw", "status"]).stdout.startswith("Status: active"):
            return "ufw"
        if tools.find("firewall-cmd") and systemd.active_state("firewalld.service", run=run) == "active":
            return "firewalld"
    return None


def list_unruled_ports(firewall: Firewall | None, ports: Iterable[int], *, run: Runner = _run) -> list[int]:
    """Return the TCP ports that a firewall blocks by default, and about which the operator has written no rule."""
    if firewall is None:
        return []
    if firewall == "ufw":
        text = run(["env", "LC_ALL=C", "ufw", "status", "verbose"]).stdout
        spans = ["0:65535"] if "allow (incoming)" in text else ",".join(_UFW_PORTS.findall(text)).split(",")
    else:
        spans = _FIREWALLD_PORTS.findall(run(["firewall-cmd", "--list-all-zones"]).stdout)
    bounds = [[int(number) for number in re.findall(r"\d+", span)] for span in filter(None, spans)]
    return sorted({port for port in ports if not any(span[0] <= port <= span[-1] for span in bounds)})


def list_allow_commands(firewall: Firewall | None, ports: Iterable[int], sources: Iterable[str]) -> list[str]:
    """Return the commands with which root admits ``sources``, which are addresses or networks, to TCP ports.

    Without sources, they admit everyone. An unknown firewall has no commands.
    """
    numbers = sorted(set(ports))
    if firewall is None or not numbers:
        return []
    list_commands = _list_ufw_commands if firewall == "ufw" else _list_firewalld_commands
    origins: list[str | None] = [*sorted(set(sources))] or [None]
    return [shlex.join(command) for origin in origins for command in list_commands(numbers, origin)]


def _list_ufw_commands(ports: list[int], source: str | None) -> list[list[str]]:
    groups = [ports[start : start + _MAX_UFW_PORTS] for start in range(0, len(ports), _MAX_UFW_PORTS)]
    rule = ["ufw", "allow", "from", source or "any", "to", "any", "proto", "tcp", "port"]
    return [[*rule, ",".join(map(str, group))] for group in groups]


def _list_firewalld_commands(ports: list[int], source: str | None) -> list[list[str]]:
    if source is None:
        rules = [f"--add-port={port}/tcp" for port in ports]
    else:
        prefix = f"--add-rich-rule=rule family={'ipv6' if ':' in source else 'ipv4'} source address={source}"
        rules = [f"{prefix} port port={span} protocol=tcp accept" for span in _format_ranges(ports)]
    # A reload would also drop the rules that the operator has not made permanent.
    return [["firewall-cmd", *rules], ["firewall-cmd", "--permanent", *rules]]


def _format_ranges(ports: list[int]) -> list[str]:
    """Join consecutive ports, because a rich rule takes only one port or range."""
    firsts = [port for port in ports if port - 1 not in ports]
    lasts = [port for port in ports if port + 1 not in ports]
    return [str(first) if first == last else f"{first}-{last}" for first, last in zip(firsts, lasts)]
