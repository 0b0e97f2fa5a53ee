# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manage nftables rules: close client ports while no node can accept transactions, and restrict the Raft port."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Collection, Iterable, Sequence
from urllib.parse import urlsplit

from .errors import HaError, printable
from .process import ProcessError, Runner
from .process import run as _run
from .socket_priority import LOCAL_SERVICE

HANDSHAKE = "tcp flags & (syn | ack) == syn"
_PREFIX = "evnode_ha_"
_ADDRESS = re.compile(r"[0-9A-Fa-f:.]+")
# What nft prints if the table does not exist, or if the kernel has no nftables.
_NO_TABLE_ERRORS = ("No such file or directory", "not supported")


class NftablesError(HaError):
    """Ports could not be closed or reopened."""


def table_name(prefix: str, unit: str) -> str:
    """Return an nftables table name that is unique to this unit."""
    return f"{prefix}{re.sub('[^A-Za-z0-9]', '_', unit)[:40]}_{hashlib.sha256(unit.encode()).hexdigest()[:8]}"


def intake_table(unit: str) -> str:
    """Return the name of the table that closes a unit's intake (client) ports."""
    return table_name(_PREFIX, unit)


def replace_table_script(table: str, rules: Sequence[str]) -> str:
    """Return an nft script that creates or replaces a table with these input rules.

    The script is a single transaction, so no packet is matched against a partial rule set.
    """
    return table_script(table) + chain_script(table, "input", rules)


def table_script(table: str) -> str:
    """Return the nft commands that create an empty table, or replace a table with one."""
    return f"add table inet {table}\ndelete table inet {table}\nadd table inet {table}\n"


def chain_script(table: str, hook: str, rules: Sequence[str], *, priority: int = -150) -> str:
    """Return the nft commands that add a filter chain, which is named after its hook."""
    chain = f"add chain inet {table} {hook} {{ type filter hook {hook} priority {priority}; policy accept; }}\n"
    return chain + "".join(f"add rule inet {table} {hook} {rule}\n" for rule in rules)


def address_sets(addresses: Iterable[str]) -> list[tuple[str, str]]:
    """Return ``ip`` or ``ip6`` and an anonymous set, for each address family among the members' addresses."""
    families: dict[str, list[str]] = {"ip": [], "ip6": []}
    for address in sorted(set(addresses)):
        # Other members report them, and nft would run anything else as commands.
        if not _ADDRESS.fullmatch(address):
            raise HaError(f"A member reported '{printable(address)}' as its IP address. Check the network of that host")
        families["ip6" if ":" in address else "ip"].append(address)
    return [(family, f"{{ {', '.join(found)} }}") for family, found in families.items() if found]


def load_rules(script: str, *, run: Runner = _run) -> None:
    """Run an nft script. Raise NftablesError if nft rejects it."""
    result = run(["nft", "-f", "-"], stdin=script)
    if result.rc != 0:
        raise NftablesError(f"nft could not load the firewall rules: {result.stderr.strip()}")


def delete_table(table: str, *, run: Runner = _run) -> None:
    """Delete a table if it exists. Raise NftablesError on any other failure."""
    try:
        result = run(delete_table_command(table))
    except ProcessError:
        return  # without nft, no port was closed
    if result.rc != 0 and not any(reason in result.stderr for reason in _NO_TABLE_ERRORS):
        raise NftablesError(
            f"nft could not open the ports again: {result.stderr.strip()}; run {' '.join(delete_table_command(table))}"
        )


def close_intake(
    ports: Sequence[int],
    table: str,
    *,
    client_url: str = "",
    is_proxied: bool = False,
    only_new: bool = False,
    other_hosts: Collection[str] = (),
    relay_ports: Iterable[int] = (),
    check_port: int | None = None,
    proxy_uid: int | None = None,
    run: Runner = _run,
) -> None:
    """Reject TCP connections to these ports with a reset, also established ones. Loopback stays open.

    If ``client_url`` uses the host's own private address, the node can still reach its execution client there. With
    ``is_proxied``, the connections of the client proxy are rejected, but not those of its clients. With ``proxy_uid``,
    that includes those to loopback. This host also opens no new connection to the same ports of ``other_hosts``, or
    to their ``relay_ports``. Only sockets with the priority ``LOCAL_SERVICE`` reach their ``check_port``.
    """
    port_list = ", ".join(str(int(port)) for port in ports)
    host = urlsplit(client_url if "//" in client_url else f"//{client_url}").hostname or "localhost"
    is_local = host in ("localhost", "::1") or host.startswith("127.")
    reject = f"tcp dport {{ {port_list} }} {f'{HANDSHAKE} ' if only_new else ''}reject with tcp reset"
    for_proxy = ["socket transparent 1 accept", f"ip saddr 127.0.0.1 {reject}", f"ip6 saddr ::1 {reject}"]
    rules = replace_table_script(
        table,
        [
            "ip daddr 127.0.0.0/8 accept",
            "ip6 daddr ::1 accept",
            *(for_proxy if is_proxied else []),
            *([] if is_local else ['iif "lo" accept']),
            reject,
        ],
    )
    remote_ports = ", ".join(str(int(port)) for port in sorted({*ports, *relay_ports}))
    outgoing = [
        f"{family} daddr {hosts} tcp dport {{ {remote_ports} }} {HANDSHAKE} reject with tcp reset"
        for family, hosts in address_sets(other_hosts)
    ]
    if check_port:
        # If two servers pass its health check, HAProxy retries without a delay, and so fails the held requests at once.
        check = f"tcp dport {int(check_port)} meta priority != 0:{LOCAL_SERVICE} {HANDSHAKE}"
        outgoing += [
            f"{family} daddr {hosts} {check} reject with tcp reset" for family, hosts in address_sets(other_hosts)
        ]
    if proxy_uid is not None:
        outgoing += [f"{to} meta skuid {int(proxy_uid)} {reject}" for to in ("ip daddr 127.0.0.0/8", "ip6 daddr ::1")]
    if outgoing:
        rules += chain_script(table, "output", outgoing)
    result = run(["nft", "-f", "-"], stdin=rules)
    if result.rc != 0:
        raise NftablesError(f"nft could not close the ports {port_list}: {result.stderr.strip()}")


def delete_table_command(table: str) -> list[str]:
    """Return the command that deletes the table; it fails if the table does not exist."""
    return ["nft", "delete", "table", "inet", table]


def open_intake(table: str, *, run: Runner = _run) -> None:
    """Undo ``close_intake``, if the ports are closed. Raise NftablesError if nft fails."""
    delete_table(table, run=run)
