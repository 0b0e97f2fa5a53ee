# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query a member's client proxy, and test the path that its clients take. Nothing here needs root."""

from __future__ import annotations

import csv
import ipaddress
import socket
import typing as t

from .._node.http_client import HttpError, request, request_unix_socket
from .._system import socket_priority
from .._system.errors import HaError
from .._system.host_port import join_address
from .client_proxy import (
    BACKEND,
    HEALTH_PATH,
    NO_ANSWER,
    NO_LEADER,
    NOT_CURRENT,
    READY,
    Proxy,
    read_current_proxy,
    stats_socket_path,
)

_TIMEOUT_S = 2.0
_METRICS_TIMEOUT_S = 1.0
_MAX_STATS_BYTES = 1 << 20
_RESPONDED = ("L7OK", "L7STS")
"""HAProxy's results of a health check that got an HTTP response."""


class ProxyError(HaError):
    """The proxy serves no clients. The message continues a sentence."""


class LeaderChecks(t.NamedTuple):
    """HAProxy's checks of ``/leader``: the members that pass, and those that do not respond."""

    leaders: list[str]
    silent: list[str]


def read_stats(unit: str) -> list[dict[str, str]]:
    """Return the rows of HAProxy's statistics. Raise ProxyError."""
    try:
        text = _read_stats_socket(unit)
    except (HttpError, OSError) as exc:
        reason = exc.reason if isinstance(exc, HttpError) else exc.strerror or exc
        raise ProxyError(f"HAProxy does not respond ({reason}), so its clients are refused") from exc
    return list(csv.DictReader(text.decode("ascii", "replace").splitlines(), restval=""))


def _read_stats_socket(unit: str) -> bytes:
    # An upgrade can replace the CLI between two attempts.
    text = _read_stats_page(unit) or _read_stats_from_cli(unit) or _read_stats_page(unit)
    if not text:
        raise OSError("its socket returns no statistics")
    return text


def _read_stats_page(unit: str) -> bytes | None:
    reply = request_unix_socket(stats_socket_path(unit), "/;csv", timeout=_TIMEOUT_S, max_bytes=_MAX_STATS_BYTES)
    return reply.body if reply and reply.status == 200 else None


def _read_stats_from_cli(unit: str) -> bytes | None:
    with socket.socket(socket.AF_UNIX) as sock, sock.makefile("rb") as reply:
        sock.settimeout(_TIMEOUT_S)
        sock.connect(stats_socket_path(unit))
        sock.sendall(b"show stat\n")
        text = reply.read(_MAX_STATS_BYTES)
    return text if text.startswith(b"# pxname") else None


def has_open_cli(unit: str) -> bool:
    """Return whether the running HAProxy serves its CLI to every local account."""
    try:
        return not _read_stats_page(unit) and bool(_read_stats_from_cli(unit))
    except OSError:
        return False


def read_leader_checks(unit: str, proxy: Proxy) -> LeaderChecks:
    servers = {row.get("svname"): row for row in read_stats(unit) if row.get("# pxname") == BACKEND}
    checks = {name: servers.get(address, {}) for name, address in proxy.members.items()}
    return LeaderChecks(
        [name for name, check in checks.items() if check.get("status", "").startswith("UP")],
        [name for name, check in checks.items() if not check.get("check_status", "").endswith(_RESPONDED)],
    )


def is_waiting_for_leader(unit: str, proxy: Proxy) -> bool:
    """Return whether HAProxy has requests, but no leader to send them to."""
    try:
        if read_leader_checks(unit, proxy).leaders:
            return False
        rows = read_stats(unit)
    except ProxyError:
        return False
    return any(row.get("# pxname", "").startswith(BACKEND) and row.get("scur") != "0" for row in rows)


def probe_client_ports(proxy: Proxy, timeout: float = _TIMEOUT_S) -> bool:
    """Connect to each intercepted address like a client, and return whether the proxy has a leader.

    Raise ProxyError unless it is the proxy that responds.
    """
    replies = set()
    for address, port in proxy.listeners:
        target = join_address(_reachable_address(address, proxy), port)
        try:
            reply = request(
                f"http://{target}{HEALTH_PATH}", timeout=timeout, max_bytes=1 << 16,
                priority=socket_priority.LIKE_A_CLIENT,
            )  # fmt: skip
        except HttpError as exc:
            if exc.kind == "bad_answer" and address == "::":
                continue  # a host without IPv6 addresses
            raise ProxyError(f"a client of {target} gets no response ({exc.reason})") from exc
        if reply.body not in (READY.encode(), NO_LEADER.encode(), NO_ANSWER.encode(), NOT_CURRENT.encode()):
            raise ProxyError(f"a client of {target} reaches this host's own node, because nftables lacks the rules")
        replies.add(reply.body)
    return bool(replies) and NO_LEADER.encode() not in replies


def _reachable_address(address: str, proxy: Proxy) -> str:
    parsed = ipaddress.ip_address(address)
    if not parsed.is_unspecified:
        return address
    if ipaddress.ip_address(proxy.address).version == parsed.version:
        return proxy.address
    return "::1" if parsed.version == 6 else "127.0.0.1"


def is_serving(unit: str) -> bool | None:
    """Return whether the proxy can connect to a leader. None if there is no proxy that can tell."""
    proxy = read_current_proxy(unit)
    if not proxy:
        return None
    try:
        if not probe_client_ports(proxy, _METRICS_TIMEOUT_S):
            return False
        for name in read_leader_checks(unit, proxy).leaders:
            for port in proxy.entry_ports(name):
                socket_priority.connect(
                    proxy.members[name], port, socket_priority.LOCAL_SERVICE, _METRICS_TIMEOUT_S
                ).close()
    except (ProxyError, OSError):
        return False
    return True
