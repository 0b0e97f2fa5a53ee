# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which joiners get a copy, and the comparison of their history with the sequencer's."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from tests.unit.plugins.typed_facts import complete

from .runs import role
from .stub_modules import run_with_stubs

NAMES = ["node-1", "node-2", "node-3"]


def members(seed: str, *profiles: dict[str, str]) -> dict[str, dict[str, Any]]:
    chain = {
        "state": "single", "seed": seed, "seed_from": "node-1", "joining": NAMES[1:], "execution_rpc": {},
        "execution_units": {}, "client_copy_problem": "",
        "sequencer": {"node": {"height": 9, "hash": "h9"}},
        "cluster": {"members": [{"name": name, "address": f"127.0.0.{name[-1]}"} for name in NAMES]},
    }  # fmt: skip
    return {
        name: {"discovery_chain": chain, "discovery_self": {"sequencer": profile}}
        for name, profile in zip(NAMES, ({"mode": "unmanaged"}, *profiles), strict=True)
    }


def test_a_stopped_follower_gets_a_new_copy_and_a_running_one_does_not(tmp_path: Path) -> None:
    hosts = members(
        "copy", {"mode": "follower", "active_state": "active"}, {"mode": "follower", "active_state": "inactive"}
    )
    run = run_with_stubs(
        tmp_path, [role("data_sync", "copy")], hosts, {"store_copy": {"public_key": "k", "sources": {}, "estimate": ""}}
    )
    assert [call.host for call in run.of("store_copy", "completed")] == ["node-3"]


def test_a_copy_in_a_cluster_can_be_interrupted(tmp_path: Path) -> None:
    hosts = members("copy", {"mode": "absent"}, {"mode": "absent"})
    hosts["node-1"]["discovery_chain"].update(state="replace", run="run-1")
    answers = {"store_copy": {"public_key": "k", "sources": {}, "estimate": ""}, "run_lock": {}}
    run = run_with_stubs(tmp_path, [role("data_sync", "copy")], hosts, answers)
    states = [call.arguments["state"] for call in run.calls if call.host == "node-1"]
    assert states == ["interruptible", "served", "checkpoint", "closed", "exclusive"]


@pytest.mark.parametrize(("digest", "code"), [("canonical", 0), ("own", 2)])
def test_an_unlinked_block_has_to_match_the_sequencers(tmp_path: Path, digest: str, code: int) -> None:
    hosts = members("follow", {"mode": "absent"}, {"mode": "absent"})
    hosts["node-2"]["data_sync_progress"] = {"unlinked_blocks": {"7": digest}}
    hosts["node-3"]["data_sync_progress"] = {"unlinked_blocks": {}}
    answers = {"node_status_info": {"status": {"headers": {"7": {"header_digest": "canonical"}}}}}
    run = run_with_stubs(tmp_path, [role("data_sync", "history")], hosts, answers, code=code)
    assert [(call.host, call.arguments["heights"]) for call in run.calls] == [("node-1", [7])]
    assert ("node-2 holds a different history: its block 7" in run.shown) is bool(code)


def test_a_member_is_not_stopped_for_a_copy_if_it_would_not_start_again(tmp_path: Path) -> None:
    running = complete(Profile, {"mode": "raft", "node": {"height": 9}})
    hosts = members("copy", running, complete(Profile, {"mode": "absent"}))
    hosts["node-1"]["discovery_self"]["sequencer"] = running
    hosts["node-1"]["discovery_chain"].update(state="replace", run="run-1", joining=["node-3"], sequencer=running)
    problem = {"subject": "node", "found": "the signing key is missing"}
    answers = {"node_status_info": {"status": {"next_start": {"problems": [problem]}}}, "store_copy": {}}
    run = run_with_stubs(tmp_path, [role("data_sync", "copy")], hosts, answers, code=2)
    assert "node-1 could not restart, because the signing key is missing" in " ".join(run.shown.split())
    assert {(call.host, call.arguments.get("state")) for call in run.calls} == {("node-1", None), ("node-2", None)}
