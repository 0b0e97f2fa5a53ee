# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Type conversion of inventory settings, and the IP addresses of members whose inventory has DNS names."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run import run as _inventory
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run


@pytest.mark.parametrize(
    ("name", "text", "value"),
    [
        ("evnode_service", " ev-node.service ", "ev-node"),
        ("evnode_service", "", "ev-node"),
        ("evnode_extra_peers", "/ip4/10.0.0.9/tcp/7676/p2p/Q", ["/ip4/10.0.0.9/tcp/7676/p2p/Q"]),
        ("evnode_extra_peers", '["/a", "/b"]', ["/a", "/b"]),
        ("evnode_extra_peers", "", []),
        ("evnode_application_flags", '--kv="a b" --peers=x,y', ["--kv=a b", "--peers=x,y"]),
        ("evnode_intake_ports", "80, 443", [80, 443]),
        ("evnode_config_overrides", "node.block_time=2s", {"node.block_time": "2s"}),
        ("evnode_raft_port", "5001", 5001),
    ],
)
def test_string_setting_is_converted_to_its_type(name: str, text: str, value: t.Any) -> None:
    groups = {"evnode_members": ["node-1"], "evnode_sequencer": ["node-1"]}
    members = _inventory.Run({"groups": groups, "hostvars": {"node-1": {name: text}}})
    assert members.settings.get(name) == value


NAMES = ["node-1", "node-2", "node-3"]


def addresses(*interfaces: str, membership: dict[str, str] | None = None, **given: str) -> dict[str, str]:
    """Return the members' addresses, if their hosts have these interfaces and some have ``evnode_address``."""
    hosts: dict[str, dict[str, t.Any]] = {}
    for name, texts in zip(NAMES, interfaces, strict=True):
        profile = {"membership": membership, "cluster": 2 if membership else 0}
        read = {"addresses": ["127.0.0.1/8", "fe80::1/64", *texts.split()], "sequencer": profile}
        away = {"unreachable": True, "msg": "no route"}
        hosts[name] = {"ansible_host": f"{name}.example.com", "discovery_self": read if texts else away}
        if own := given.get(name.replace("-", "_")):
            hosts[name]["evnode_address"] = own
    groups = {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1]}
    return Run({"groups": groups, "hostvars": hosts}).addresses


FOUND = {"node-1": "10.0.0.1", "node-2": "10.0.0.2", "node-3": "10.0.0.3"}


@pytest.mark.parametrize(
    "interfaces",
    [
        ("10.0.0.1/24 203.0.113.1/24", "10.0.0.2/24", "10.0.0.3/24 fd00::3/64"),
        ("10.0.0.1/24 172.17.0.1/16", "10.0.0.2/24 172.17.0.1/16", "10.0.0.3/24 172.18.0.1/16"),
        ("10.0.0.1/32", "10.0.0.2/32 172.17.0.1/16", "10.0.0.3/32 172.17.0.1/16"),
    ],
    ids=["one private network", "bridges of containers", "a cloud that routes every address"],
)
def test_only_matching_private_address_is_chosen(interfaces: tuple[str, str, str]) -> None:
    assert addresses(*interfaces) == FOUND


def test_ambiguous_address_is_left_as_a_name() -> None:
    two = [f"10.0.0.{number}/24 192.168.7.{number}/24" for number in (1, 2, 3)]
    assert addresses(*two) == {name: f"{name}.example.com" for name in NAMES}
    # One explicit address suffices, because the others are in the same network.
    assert addresses(*two, node_2="10.0.0.2") == FOUND


def test_cluster_keeps_its_original_addresses() -> None:
    membership = {f"node-{number}-2": f"10.0.0.{number}:5002" for number in (1, 2, 3)}
    two = [f"192.168.7.{number}/24 10.0.0.{number}/24" for number in (1, 2, 3)]
    assert addresses(*two, membership=membership) == FOUND
    assert addresses(*two[:2], "", membership=membership) == FOUND


def test_explicit_addresses_are_not_overridden() -> None:
    given = {"node_1": "192.0.2.1", "node_2": "192.0.2.2", "node_3": "192.0.2.3"}
    assert list(addresses("10.0.0.1/24", "10.0.0.2/24", "10.0.0.3/24", **given).values()) == list(given.values())
