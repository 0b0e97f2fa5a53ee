# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.modules import handover

KEY = "canary-0123456789abcdef-0123456789abcdef"
PROFILE = {
    "unit": "no-such-chain", "home": "/srv/no-such-chain", "db_path": "/srv/no-such-chain/data", "binary": "/bin/true",
    "user": "nobody", "group": "nogroup", "signer": {"path": None}, "rpc_address": "127.0.0.1:7331", "execution": None,
    "effective": {"rpc.address": {"value": "127.0.0.1:7331"}, "p2p.listen_address": {"value": "/ip4/0.0.0.0/tcp/7676"}},
    "scrape_interval_s": 5, "block_time_s": 1, "longest_interval_s": 1, "client_ports": [],
}  # fmt: skip
MEMBERS = [
    {
        "name": f"node-{n}",
        "node_id": f"n{n}-2",
        "address": f"10.0.0.{n}",
        "raft_address": f"10.0.0.{n}:5001",
        "sequencer": n == 1,
    }
    for n in (1, 2)
]
GIVEN = {
    "to": "cluster", "run": "run-1", "key": KEY, "member": "node-2", "members": MEMBERS, "port": 5002,
    "profile": PROFILE, "raft_dir": "/srv/no-such-chain/raft", "cluster": 1, "health": 60,
}  # fmt: skip


def test_handover_is_started_with_the_given_settings_and_followed(run_module, monkeypatch):
    started = []
    monkeypatch.setattr(handover.launch, "start", lambda settings, key: started.append((settings, key)) or True)
    monkeypatch.setattr(handover.launch, "follow", lambda settings: {"outcome": "committed", "run": settings.run})
    found = run_module(handover, GIVEN)
    assert (found["changed"], found["receipt"]) == (True, {"outcome": "committed", "run": "run-1"})
    [(settings, key)] = started
    assert (key, settings.address, settings.execution_rpc) == (KEY, ("10.0.0.1", 5002), "")
    assert (settings.member, settings.coordinator, settings.raft_address) == ("n2-2", "n1-2", "10.0.0.2:5001")
    # The client ports are closed for this long before the stop. Otherwise accepted transactions are lost.
    assert settings.scrape_interval == 5
    fingerprints = dict(settings.plan.fingerprints)
    assert (len(fingerprints["binary"]), fingerprints["genesis"], settings.limits.agree) == (64, "unread", 20)
    assert KEY not in str(found) + str(settings)


@pytest.mark.parametrize("outcome", ["aborted", "waiting"])
def test_a_handover_that_is_not_committed_fails_unless_the_caller_checks(run_module, monkeypatch, outcome):
    receipt = {"outcome": outcome, "reason": "node-3 is away"}
    monkeypatch.setattr(handover.launch, "start", lambda _settings, _key: True)
    monkeypatch.setattr(handover.launch, "follow", lambda _settings: receipt)
    found = run_module(handover, GIVEN)
    assert found["failed"] and "node-3 is away" in found["msg"] and found["receipt"] == receipt
    assert not run_module(handover, {**GIVEN, "require_commit": False}).get("failed")


@pytest.mark.parametrize(
    ("configured", "ports", "required"),
    [([], (9090,), False), ([80], (80,), True)],
    ids=["of the process", "of the operator"],
)
def test_client_ports_are_closed(configured, ports, required):
    node = {**PROFILE, "client_ports": [9090]}
    settings = handover.build_settings({**GIVEN, "profile": node, "intake_ports": configured})
    assert (settings.intake_ports, settings.intake_required) == (ports, required)


@pytest.mark.parametrize("block_time_s", [1, 60], ids=["lazy", "slow"])
def test_the_proxy_is_drained_however_rare_blocks_are(monkeypatch, block_time_s):
    monkeypatch.setattr(handover, "with_proxy_ports", lambda _unit, ports, stops_client: [*ports, 8545])
    node = {**PROFILE, "block_time_s": block_time_s, "longest_interval_s": 60}
    assert handover.build_settings({**GIVEN, "profile": node, "intake_ports": []}).intake_ports == (8545,)


@pytest.mark.parametrize("has_filters", [True, False])
def test_a_rollback_holds_the_polls_of_local_filters(monkeypatch, has_filters):
    monkeypatch.setattr(handover, "has_local_filters", lambda _unit: has_filters)
    settings = handover.build_settings({**GIVEN, "to": "single", "intake_ports": []})
    assert settings.holds_filter_polls is has_filters


def test_lazy_chain_gets_a_timeout_that_covers_its_interval():
    plain, lazy = (
        handover.build_settings({**GIVEN, "intake_ports": [], "profile": {**PROFILE, "longest_interval_s": longest}})
        for longest in (1, 121)
    )
    assert lazy.limits.freeze == plain.limits.freeze + 120
    assert (plain.lazy, lazy.lazy) == (False, True)


@pytest.mark.parametrize(
    ("rpc", "p2p", "expected"),
    [
        ("127.0.0.1:7331", "/ip4/0.0.0.0/tcp/7676", ["127.0.0.1:7331", "0.0.0.0:7676"]),
        ("10.0.0.1:7331", "/ip4/10.0.0.1/tcp/7676", ["10.0.0.2:7331", "10.0.0.2:7676"]),
        (":7331", "/ip6/::/tcp/7676/ws", ["0.0.0.0:7331", "0.0.0.0:7676"]),
        ("localhost:7331", "/ip4/0.0.0.0/udp/7676/quic-v1", ["127.0.0.1:7331"]),
        ("node-1:7331", "/ip4/0.0.0.0/tcp/7676", ["0.0.0.0:7676"]),
    ],
)
def test_a_member_listens_like_the_sequencer_at_its_own_address(rpc, p2p, expected):
    node = {"effective": {"rpc.address": {"value": rpc}, "p2p.listen_address": {"value": p2p}}}
    assert handover.listen_addresses(node, of_sequencer="10.0.0.1", of_member="10.0.0.2") == expected


def test_an_ipv6_member_listens_for_peers_on_ipv6():
    values = {"rpc.address": "127.0.0.1:7331", "p2p.listen_address": "/ip4/0.0.0.0/tcp/7676"}
    node = {"effective": {key: {"value": value} for key, value in values.items()}}
    found = handover.listen_addresses(node, of_sequencer="10.0.0.1", of_member="fd00::2")
    assert found == ["127.0.0.1:7331", "[::]:7676"]


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        (
            {"member": "node-9"},
            "The members must include node-9 and exactly one sequencer, but they are node-1, node-2",
        ),
        ({"members": MEMBERS[1:]}, "The members must include node-2 and exactly one sequencer, but they are node-2"),
        ({"key": "x" * 31}, "The one-time key is too short: it must have at least 32 characters"),
    ],
)
def test_contradictory_options_start_nothing(run_module, changes, reason):
    assert run_module(handover, {**GIVEN, **changes})["msg"] == reason


@pytest.mark.parametrize(
    ("of_sequencer", "of_member"),
    [("10.0.0.1:7331", "10.0.0.2:7331"), ("127.0.0.1:7331", "127.0.0.1:7331"), ("10.0.0.9:7331", "10.0.0.9:7331")],
)
def test_each_node_is_queried_at_its_own_rpc_address(of_sequencer, of_member):
    node = {**PROFILE, "rpc_address": of_sequencer}
    assert handover.build_settings({**GIVEN, "intake_ports": [], "profile": node}).rpc_address == of_member
