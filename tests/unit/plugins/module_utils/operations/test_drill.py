# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A drill's fault is reverted by a timer, which is started before the fault. The peers then get time to redial."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import drill
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_peers
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.client_peers import Peers
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.systemd import UnitError

ADDRESSES = ("10.0.0.1", "10.0.0.2", "fd00::2")
MEMBERS = [{"name": f"node-{number}", "address": address} for number, address in enumerate(ADDRESSES, 1)]
LEADER = Member({"unit": "chain"}, {"members": MEMBERS}, "node-1")


@pytest.mark.parametrize(
    ("kind", "expected"),
    [
        ("stopped", ["systemctl", "stop"]),
        ("killed", ["systemctl", "kill", "--signal=KILL"]),
        ("frozen", ["systemctl", "kill", "--signal=STOP"]),
        ("cut off", ["nft", "-f", "-"]),
    ],
)
def test_no_fault_is_injected_without_its_recovery_timer(kind: str, expected: list[str]) -> None:
    commands: list[list[str]] = []

    def run(argv, *, timeout=60, stdin=None):
        commands.append([*argv, stdin or ""])
        return Result(int(len(commands) == 1), "", "no bus")

    with pytest.raises(UnitError, match="was not run: no bus"):
        drill.inject(LEADER, kind, run=run)
    drill.inject(LEADER, kind, run=run)
    refused, first, *between, second = commands
    assert [command[-2] for command in between] == (["evnode-drain-chain.service"] if kind == "stopped" else [])
    assert refused == first and first[0] == "systemd-run" and "--on-active=10s" in first
    assert "systemctl start chain.service" in first[-2] and "nft delete table inet evnode_drill" in first[-2]
    assert second[: len(expected)] == expected
    if kind == "cut off":
        assert "ip saddr 10.0.0.2 drop" in second[-1] and "ip6 daddr fd00::2 drop" in second[-1]


@pytest.mark.parametrize(
    ("peers", "connected_at", "waits_s"),
    [
        (Peers("reth", {}, None, None), range(999), 1),
        (Peers("reth", {}, None, None), range(35, 999), 36),
        (Peers("reth", {}, None, None), [5, *range(70, 999)], 71),
        (Peers("reth", {}, None, None), [], 90),
        (Peers("reth", {}, None, None, is_enabled=False), [], 0),
        (None, [], 0),
    ],
    ids=["connected", "restarted", "first dial dropped", "never", "peering turned off", "no peering"],
)
def test_the_wait_for_the_execution_clients_peers(monkeypatch, fake_clock, peers, connected_at, waits_s) -> None:
    start = fake_clock.monotonic()
    monkeypatch.setattr(client_peers, "read_peers", lambda *_args: peers)
    monkeypatch.setattr(Peers, "is_connected_to_all", lambda *_args: fake_clock.monotonic() - start in connected_at)
    client_peers.wait_for_client_peers(LEADER.unit, LEADER.state_dir, LEADER.me["address"], fake_clock)
    assert fake_clock.monotonic() - start == waits_s
