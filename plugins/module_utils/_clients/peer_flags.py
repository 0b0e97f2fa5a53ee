# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which flags make an execution client a peer of the other members, and of no further strangers."""

from __future__ import annotations

import ipaddress
import json
import os
import re
import typing as t

from .._node.client_flags import PEERS_PORT
from .._node.host_address import is_wildcard, listens_at, wildcard_for
from .execution_unit import ExecutionUnit

_GETH_SETTINGS = "evnode-peers.toml"
_GETH_DIAL_RATIO = 3  # geth uses a third of its slots for dialing
_INTERFACE_FLAG = "net-if.experimental"
_NETWORK = re.compile(r"[0-9A-Fa-f:.]+/\d+")


def is_configurable(client: ExecutionUnit) -> bool:
    """geth takes static peers only from a file, and reads a single one."""
    return client.is_managed and not (client.kind == "geth" and "config" in client.flags)


def peer_port(client: ExecutionUnit) -> int | None:
    """Return the port that peers dial, None if the client picks another one at each start."""
    can_override = is_configurable(client) and client.kind == "geth"
    return client.port_of(PEERS_PORT) or (PEERS_PORT.default if can_override else None)


def admission_flags(client: ExecutionUnit, addresses: t.Sequence[str]) -> list[str]:
    """Return the flags that the client lacks in order to admit the members at these addresses."""
    flags = [] if client.port_of(PEERS_PORT) else [f"--port={PEERS_PORT.default}"]
    members = [ipaddress.ip_network(address) for address in addresses]
    if client.flags.get("maxpeers") == "0":
        slots = _GETH_DIAL_RATIO * len(members)
        return [*flags, f"--maxpeers={slots}", f"--netrestrict={','.join(map(str, members))}"]
    allowed = [
        ipaddress.ip_network(text, strict=False) for text in _NETWORK.findall(client.flags.get("netrestrict", ""))
    ]
    missing = [member for member in members if not any(member.network_address in network for network in allowed)]
    if allowed and missing:
        flags.append(f"--netrestrict={','.join(map(str, [*allowed, *missing]))}")
    return flags


def _listener_flags(client: ExecutionUnit, own_address: str) -> list[str]:
    """Return the flag that reth lacks in order to listen at its member's address. geth listens at all addresses."""
    host = client.flags.get("addr", "0.0.0.0")
    # Unlike ev-node, reth also accepts IPv4 connections on "::".
    if client.kind != "reth" or listens_at(host, own_address) or (":" in host and is_wildcard(host)):
        return []
    return [f"--addr={wildcard_for(own_address)}"]


def _can_set_listener(client: ExecutionUnit) -> bool:
    """reth refuses a second address. On "::", its --netrestrict no longer matches the IPv4 peers that it admits now."""
    return is_configurable(client) and not client.flags.keys() & {"addr", _INTERFACE_FLAG, "netrestrict"}


def find_advice(client: ExecutionUnit, addresses: t.Sequence[str], own_address: str) -> str | None:
    """Return what the operator has to change. In geth the last of two flags wins, but reth refuses them."""
    is_overridden = is_configurable(client) and client.kind == "geth"
    flags = [] if is_overridden else admission_flags(client, addresses)
    listener = [] if _can_set_listener(client) else _listener_flags(client, own_address)
    steps = [f"set {' '.join([*flags, *listener])}"] if flags or listener else []
    if listener and _INTERFACE_FLAG in client.flags:
        steps.append(f"remove --{_INTERFACE_FLAG}")
    if "disable-tx-gossip" in client.flags:
        steps.append("remove --disable-tx-gossip")
    return f"{' and '.join(steps)} in {client.unit}.service" if steps else None


def describe_manual_peers(client: ExecutionUnit, enodes: t.Sequence[str]) -> str:
    if client.kind == "reth":
        return f"add --trusted-peers={','.join(enodes)} to {client.unit}.service"
    return f"add {json.dumps(enodes)} to StaticNodes and TrustedNodes in the --config file of {client.unit}.service"


def settings_path(client: ExecutionUnit) -> str:
    """The data directory is the only one that a client with its own root directory is certain to see."""
    return os.path.join(client.data_dir, _GETH_SETTINGS)


def render_settings(enodes: t.Sequence[str]) -> str:
    return f"[Node.P2P]\nStaticNodes = {json.dumps(enodes)}\nTrustedNodes = {json.dumps(enodes)}\n"


def build_flags(
    client: ExecutionUnit,
    enodes: t.Sequence[str],
    addresses: t.Sequence[str],
    own_address: str,
    *,
    is_trusted_only: bool,
) -> list[str]:
    """Return the flags to append. ``is_trusted_only``: whether the sequencer's client admits only trusted peers."""
    if client.kind == "geth":
        return [f"--config={settings_path(client)}", *admission_flags(client, addresses)]
    restriction = ["--trusted-only"] if is_trusted_only and not client.is_trusted_only() else []
    listener = _listener_flags(client, own_address) if _can_set_listener(client) else []
    return [f"--trusted-peers={','.join(enodes)}", *restriction, *listener]
