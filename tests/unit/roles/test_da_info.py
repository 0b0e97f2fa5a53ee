# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module da_info, run by Ansible: each host uses its own token, and no token is printed."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Any

from tests.unit.plugins.fake_celestia import TOKEN, FakeCelestia

from .runs import play
from .stub_modules import run_with_stubs


def test_each_host_is_probed_with_its_own_settings(tmp_path: Path) -> None:
    with FakeCelestia() as celestia:
        original = f"da:\n  address: {celestia.url}\n  auth_token: {TOKEN}\n"
        material = {"base": base64.b64encode(original.encode()).decode(), "arguments": "WyJzdGFydCJd"}
        chain = {"state": "single", "sequencer": {"da_start_height": 0}, "cluster": {"members": []}}
        hosts: dict[str, dict[str, Any]] = {
            "node-1": {"discovery_self": {"material": material}, "expected": ["ok", False]},
            "node-2": {"evnode_config_overrides": {"da.start_height": 50}, "expected": ["ok", True]},
            "node-3": {
                "evnode_config_overrides": {"da.auth_token": "a-wrong-token"},
                "expected": ["token rejected", None],
            },
        }
        for number, variables in enumerate(hosts.values(), 1):
            variables.update(discovery_chain=chain, evnode_address=f"127.0.0.{number}", ansible_pipelining=True)
        tasks: list[dict[str, Any]] = [
            {"evnode.sequencer_ha.da_info": {"mode": "raft"}, "register": "da"},
            {"assert": {"that": "[da.access.result, da.access.start_served | default(none)] == expected"}},
        ]
        shown = play(tmp_path, tasks, hosts, "-vvv")
    assert TOKEN not in shown and "a-wrong-token" not in shown
    assert base64.b64encode(b'{"address": "http').decode()[:20] not in shown, "nor the encoded settings"


def test_a_stage_without_preflight_tests_the_request_size_once(tmp_path: Path) -> None:
    with FakeCelestia() as celestia:
        celestia.max_request_bytes = 1 << 20
        original = f"da:\n  address: {celestia.url}\n  auth_token: {TOKEN}\n"
        material = {"base": base64.b64encode(original.encode()).decode(), "arguments": "WyJzdGFydCJd"}
        profile = {"binary_sha256": "ab", "can_poll_da": True}
        chain = {"state": "single", "sequencer": profile, "cluster": {"members": []}}
        hosts: dict[str, dict[str, Any]] = {
            "node-1": {"discovery_self": {"material": material}},
            "node-2": {"discovery_self": {}, "evnode_config_overrides": {"da.address": f"ws://{celestia.address}"}},
            "node-3": {"discovery_self": {}, "preflight_da": {}},
        }
        for number, variables in enumerate(hosts.values(), 1):
            variables.update(discovery_chain=chain, evnode_address=f"127.0.0.{number}", ansible_pipelining=True)
        known = {"evnode_sources_known": True, "node_config_checked": {}, "evnode_peer_ids": {}, "evnode_max_rtt_ms": 1}
        stage = {"include_role": {"name": "evnode.sequencer_ha.node_config"}, "vars": known}
        run = run_with_stubs(tmp_path, [stage, stage], hosts, {"member_config": {}})
    assert run.shown.count("WARNING: node-1: [da-request-size]") == 1 and "DA polling stays off" in run.shown
    assert [method for method, _params in celestia.calls].count("state.Balance") == 2
