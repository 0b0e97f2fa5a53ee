# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a member removes an abandoned block by itself. Its client is at block 70, and its node at 69."""

from __future__ import annotations

import contextlib
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._da_monitor import backoff, client_repair
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.module_utils.da_monitor.fake_cluster import CONFIG, FakeCluster

EVM = CONFIG._replace(profile={**CONFIG.profile, "execution": {"eth_url": ""}})
NAMED = EVM._replace(client_unit="named")


@pytest.fixture
def host(monkeypatch, fake_clock, tmp_path):
    fake = FakeCluster(fake_clock)
    fake_clock.now, fake.changes["node-2"], fake.steps = 100, {"height": 69}, []
    fake.is_managed, fake.is_kept_stopped, fake.rejected, fake.state, fake.busy = True, False, 70, "active", ""
    fake.peers = SimpleNamespace(client_unit="reth")
    monkeypatch.setattr(backoff, "backoff_path", lambda _unit: str(tmp_path / "backoff.json"))
    monkeypatch.setattr(client_repair.systemd, "active_state", lambda _unit: fake.state)
    for name, replacement in {
        "is_member": lambda _unit: True,
        "busy": lambda _state: fake.busy,
        "is_kept_stopped": lambda _unit: fake.is_kept_stopped,
        "find_rejected_height": lambda _member: fake.rejected,
        "read_peers": lambda *_arguments: fake.peers,
        "is_managed_client": lambda *_arguments: fake.is_managed,
        "read_cluster": fake.read,
        "unwind_head": lambda _member, unit, height, clock: fake.steps.append((unit, height)),
        "send_request": lambda *_arguments: fake.steps.append("request"),
    }.items():
        monkeypatch.setattr(client_repair, name, replacement)
    return fake


def test_it_unwinds_once_and_backs_off(host):
    client_repair.repair_client(EVM, host.clock)
    with pytest.raises(HaError, match="too recent"):
        client_repair.repair_client(EVM, host.clock)
    assert host.steps == [("reth", 70)]


@pytest.mark.parametrize("peers", [None, SimpleNamespace(client_unit="discovered")])
def test_an_operators_client_is_repaired_only_if_the_inventory_names_it(host, peers):
    host.is_managed, host.peers = False, peers
    with pytest.raises(HaError, match="evnode_execution_service"):
        client_repair.repair_client(EVM, host.clock)
    client_repair.repair_client(NAMED, host.clock)
    assert host.steps == [("named", 70)]


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("is_kept_stopped", True),
        ("state", "inactive"),
        ("busy", "a handover"),
        ("rejected", None),
        ("rejected", 101),
        ("leader", "node-2"),
        ("changes", {"node-1": {}, "node-2": {}, "node-3": {"height": None}}),
        ("changes", {"node-1": {}, "node-2": {}, "node-3": {"maintenance": 1}}),
    ],
)
@pytest.mark.parametrize("config", [EVM, NAMED], ids=["managed", "named"])
def test_otherwise_the_client_is_not_touched(host, config, name, value):
    setattr(host, name, value)
    with contextlib.suppress(HaError):
        client_repair.repair_client(config, host.clock)
    assert host.steps == []


@pytest.mark.parametrize(("heads", "requests"), [([70] * 13, 7), ([69] * 3, 0), ([70, 71, 72], 0), ([101] * 3, 0)])
def test_the_monitor_asks_only_while_the_cluster_has_passed_an_unstored_head(host, heads, requests):
    blocks = ({"height": head} for head in heads)
    monitor = client_repair.ClientMonitor(EVM, host, SimpleNamespace(block=lambda _height: next(blocks)))
    for _head in heads:
        monitor.poll()
    assert host.steps == ["request"] * requests
