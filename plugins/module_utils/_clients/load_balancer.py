# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspect the host of a load balancer, and send it a real request."""

from __future__ import annotations

import hashlib
import json
import re
import socket
import typing as t

from .._facts.port import Target, connect
from .._node.http_client import HttpError, request
from .._node.websocket_call import call_over_websocket
from .._proxy.client_proxy import HEALTH_PATH
from .._system import systemd, tools
from .._system.errors import printable
from .._system.files import read_bytes
from .._system.host_firewall import find_firewall
from .._system.ip_stack import has_ipv6_stack, interface_addresses
from .._system.paths import MARK
from .._system.process import run
from .._system.procfs import listening_sockets
from .._system.trusted_path import TrustedPath, join
from .._system.wait import wait_until
from .._types.host_facts import PortProbe
from .._types.load_balancer import BalancerHost, ConfigOwner

DIRECTORY = TrustedPath("/etc/haproxy")
CONFIG, ORIGINAL, LOADED = "haproxy.cfg", "haproxy.cfg.evnode-original", "haproxy.cfg.evnode-loaded"
"""The role load_balancer writes these."""
RequestKind = t.Literal["health", "json_rpc", "websocket"]
_HEADER = f"{MARK} for the chain"
_CALL = {"jsonrpc": "2.0", "id": 1, "method": "eth_chainId", "params": []}
_REQUEST_TIMEOUT_S = 10.0
_TEST_TIMEOUT_S = 30.0
_DIGESTS = {32: "md5", 64: "sha256"}


def inspect_host(
    chain_id: str | None, sequencer: str, port: int, members: t.Mapping[str, str], rpc_port: int
) -> BalancerHost:
    """``sequencer``: its address. ``members``: the addresses to connect to, by name."""
    config = read_bytes(join(DIRECTORY, CONFIG))
    loaded = read_bytes(join(DIRECTORY, LOADED))
    owner = find_owner(config, chain_id, sequencer)
    is_own_port = any(f"bind :{port}\n".encode() in (text or b"") for text in (config, loaded))
    is_serving = owner == "this_chain" and is_own_port and systemd.active_state("haproxy.service") == "active"
    return {
        "owner": owner,
        "header": _read_header(config) if config and owner == "this_chain" else _format_header(chain_id),
        "has_haproxy": tools.find("haproxy") is not None,
        "has_original": read_bytes(join(DIRECTORY, ORIGINAL)) is not None,
        "is_loaded": config is not None and config == loaded,
        "is_port_taken": port in listening_sockets() and not is_serving,
        "has_ipv6": has_ipv6_stack(),
        "firewall": find_firewall(),
        "addresses": [address.partition("/")[0] for address in interface_addresses()],
        "probes": _probe_members(members, rpc_port),
    }


def _format_header(chain_id: str | None) -> str:
    return f"{_HEADER} {json.dumps(chain_id)}"


def _read_header(config: bytes) -> str:
    return config.partition(b"\n")[0].decode("ascii", "replace")


def find_owner(config: bytes | None, chain_id: str | None, sequencer: str) -> ConfigOwner:
    """An uninstall after the undo of an adoption cannot read the chain's ID, but the sequencer is still a server."""
    if config is None:
        return "nobody"
    header = _read_header(config)
    if header == _format_header(chain_id):
        return "this_chain"
    if chain_id is None and header.startswith(_HEADER) and f" server {sequencer} ".encode() in config:
        return "this_chain"
    digest = _read_packaged_digest()
    if digest and hashlib.new(_DIGESTS[len(digest)], config, usedforsecurity=False).hexdigest() == digest:
        return "package"
    return "other"


def _read_packaged_digest() -> str | None:
    """Return the checksum that the package manager has recorded for the configuration."""
    if tools.distribution_family() == "rhel":
        listing = run(["rpm", "--query", "--queryformat", "[%{FILENAMES} %{FILEDIGESTS}\n]", "haproxy"])
    elif tools.find("dpkg-query"):
        listing = run(["dpkg-query", "--show", "--showformat", "${Conffiles}", "haproxy"])
    else:
        return None
    found = re.search(rf"{re.escape(join(DIRECTORY, CONFIG))} ([0-9a-f]{{64}}|[0-9a-f]{{32}})\b", listing.stdout)
    return found[1] if found else None


def _probe_members(members: t.Mapping[str, str], port: int) -> list[PortProbe]:
    """A firewall rule needs the source address, which a connection that has failed does not have."""
    probes = connect([Target(name, address, port) for name, address in members.items()], timeout=3)
    return [t.cast("PortProbe", {**probe, "source": _find_source(probe["address"], port)}) for probe in probes]


def _find_source(address: str, port: int) -> str | None:
    try:
        with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM) as sock:
            sock.connect((address, port))  # sends nothing
            return str(sock.getsockname()[0])
    except OSError:
        return None


def find_request_error(port: int, kinds: t.Sequence[RequestKind], timeout: float = _TEST_TIMEOUT_S) -> str | None:
    """Return why the load balancer does not serve one of these requests, as a clause; None if it serves all."""

    def find_error() -> str | None:
        return next(filter(None, (_send(port, kind) for kind in kinds)), None)

    error: str | None = wait_until(find_error, lambda last: last is None, timeout=timeout, interval=0.5).last
    return error


def _send(port: int, kind: RequestKind) -> str | None:
    if kind == "websocket":
        try:
            message = call_over_websocket("127.0.0.1", port, _CALL, timeout=_REQUEST_TIMEOUT_S)
        except OSError as exc:
            return f"a WebSocket gets no response ({exc.strerror or exc})"
        return None if message and b'"result"' in message else "a WebSocket is refused"
    name, path, body = ("eth_chainId", "/", _CALL) if kind == "json_rpc" else (HEALTH_PATH, HEALTH_PATH, None)
    try:
        reply = request(f"http://127.0.0.1:{port}{path}", json_body=body, timeout=_REQUEST_TIMEOUT_S, max_bytes=1 << 16)
    except HttpError as exc:
        return f"{name} gets no response ({exc.reason})"
    if reply.status == 200 and (body is None or b'"result"' in reply.body):
        return None
    return f"{name} gets status {reply.status} ({printable(reply.body.decode('utf-8', 'replace'), 120)})"
