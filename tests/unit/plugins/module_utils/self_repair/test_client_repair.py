# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a member removes an abandoned block by itself. Its client is at block 70, and its node at 69."""

from __future__ import annotations

import contextlib
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair import backoff, client_repair
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.module_utils.self_repair.fake_cluster import CONFIG, FakeCluster

EVM = CONFIG._replace(profile={**CONFIG.profile, "execution": {"eth_url": ""}}, client_unit="reth")


@pytest.fixture
def host(monkeypatch, fake_clock, tmp_path):
    fake = FakeCluster(fake_clock)
    fake_clock.now, fake.changes["node-2"], fake.steps = 100, {"height": 69}, []
    fake.is_kept_stopped, fake.rejected, fake.state, fake.busy = False, 70, "active", ""
    fake.fingerprints = (None, None)
    monkeypatch.setattr(client_repair.pause, "restart_with_client", lambda *_units, clock: fake.steps.append("restart"))
    monkeypatch.setattr(client_repair.systemd, "reset_failed", lambda _unit: None)
    monkeypatch.setattr(backoff, "runtime_directory", lambda _kind, _unit: str(tmp_path))
    monkeypatch.setattr(client_repair.systemd, "active_state", lambda _unit: fake.state)
    for name, replacement in {
        "is_member": lambda _unit: True,
        "busy": lambda _state: fake.busy,
        "is_kept_stopped": lambda _unit: fake.is_kept_stopped,
        "find_rejected_height": lambda _member: fake.rejected,
        "read_cluster": fake.read,
        "read_fingerprints": lambda *_units: fake.fingerprints,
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


@pytest.mark.parametrize(
    ("loaded", "on_disk", "rejected", "head", "steps"),
    [
        (8, 8, 70, 70, [("reth", 70)]),
        (7, 8, 70, 70, ["restart"]),
        (7, 8, None, 70, ["restart"]),
        (None, 8, None, 70, ["restart"]),
        (7, 8, None, 99, []),
        (7, 7, 70, 70, []),
        (8, 9, 70, 70, []),
        (8, None, 70, 70, []),
    ],
)
def test_it_loads_only_the_chain_rules_of_the_others(host, monkeypatch, loaded, on_disk, rejected, head, steps):
    host.changes["node-1"], host.changes["node-3"] = {"client_rules": 8}, {"client_rules": 8}
    host.fingerprints, host.rejected = (loaded, on_disk), rejected
    monkeypatch.setattr(client_repair.ExecutionClient, "height", lambda _client: head)
    with contextlib.nullcontext() if steps else pytest.raises(HaError, match=r"cluster's rules\. Run|has not passed"):
        client_repair.repair_client(EVM, host.clock)
    assert host.steps == steps


def test_a_client_whose_unit_is_unknown_is_reported(host):
    with pytest.raises(HaError, match="evnode_execution_service"):
        client_repair.repair_client(EVM._replace(client_unit=None), host.clock)
    assert host.steps == []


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
def test_otherwise_the_client_is_not_touched(host, name, value):
    setattr(host, name, value)
    with contextlib.suppress(HaError):
        client_repair.repair_client(EVM, host.clock)
    assert host.steps == []


@pytest.mark.parametrize(("heads", "requests"), [([70] * 13, 7), ([69] * 3, 0), ([70, 71, 72], 0), ([101] * 3, 0)])
def test_the_monitor_asks_only_while_the_cluster_has_passed_an_unstored_head(host, heads, requests):
    blocks = ({"height": head} for head in heads)
    monitor = client_repair.ClientMonitor(EVM, host, SimpleNamespace(block=lambda _height: next(blocks)))
    for _head in heads:
        monitor.poll()
    assert host.steps == ["request"] * requests
