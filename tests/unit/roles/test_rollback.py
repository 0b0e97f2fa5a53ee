# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checking and writing the settings only warn, and never prevent a rollback."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from tests.unit.plugins.typed_facts import complete

from .runs import role, synced_members
from .stub_modules import run_with_stubs


def test_the_rollback_continues_if_every_check_of_the_settings_fails(tmp_path: Path) -> None:
    hosts, _answers = synced_members(leader="node-1")
    failure = {"failed": True, "msg": "injected failure"}
    answers = {"decide": failure, "da_info": failure}
    run = run_with_stubs(tmp_path, [role("rollback", "settings")], hosts, answers)
    assert "WARNING: The rollback may revert settings" in run.shown
    assert run.calls[-1].arguments["about"] == "rollback_warnings"


@pytest.mark.parametrize(("trust", "is_complete"), [("", False), ("", True), ("node-1", False)])
def test_an_unfinalized_cluster_rolls_back_if_its_configuration_cannot_be_written(
    tmp_path: Path, trust: str, is_complete: bool
) -> None:
    check = {"behind": [], "floor": 4, "is_sequencer_complete": is_complete, "is_planned": False, "repairs_da": False}
    hosts, _answers = synced_members(leader="node-1", rollback_check=check, evnode_rollback_trust=trust)
    modes = {"node-1": "raft", "node-2": "raft", "node-3": "absent"}
    for name, variables in hosts.items():
        variables["discovery_self"] = {"sequencer": complete(Profile, {"mode": modes[name], "final": False})}
        variables["discovery_chain"].update(raft_members=["node-1", "node-2"], waiting=[], old=None, away=1)
        variables["discovery_chain"]["cluster"].update(number=1, handover_port=5002, raft_dir="/srv/raft")
        variables["discovery_handover_key"] = "key"
    failure = {"failed": True, "msg": "injected failure"}
    outcome = {"verdict": "healthy", "sentence": ""}
    answers = {"member_config": failure, "handover": {}, "decide": outcome}
    run = run_with_stubs(tmp_path, [role("rollback", "leave", rollback_cause="membership_change")], hosts, answers)
    assert "WARNING: node-1 may start with outdated settings in mode single and follower" in run.shown
    assert {call.host for call in run.calls if call.module == "member_config"} == {"node-1", "node-2"}
    assert {call.host for call in run.calls if call.module == "handover"} == {"node-1", "node-2"}
    assert {call.arguments["trust"] for call in run.calls if call.module == "handover"} == {bool(trust) or is_complete}


@pytest.mark.parametrize(
    ("block_time_s", "cause", "timeout"),
    [(0.1, "requested", 10), (6, "membership_change", 30), (6, "failed_cutover", 0)],
)
def test_a_rollback_waits_for_the_stores_unless_the_cutover_has_failed(
    tmp_path: Path, block_time_s: float, cause: str, timeout: int
) -> None:
    hosts, answers = synced_members(leader="node-1")
    hosts["node-1"]["discovery_chain"]["sequencer"]["block_time_s"] = block_time_s
    hosts["node-1"]["discovery_chain"].update(state="single", endpoints={})  # skips the check of the settings
    answers["decide"] = {"heights_at_risk": "WARNING: It lacks block 21."}
    run = run_with_stubs(tmp_path, [role("rollback", "check", rollback_cause=cause)], hosts, answers)
    assert {float(call.arguments["store_timeout"]) for call in run.calls if call.module == "node_status_info"} == {
        timeout
    }
    assert run.shown.count("WARNING: It lacks block 21.") == 1


FAILURE = {"failed": True, "msg": "injected failure"}
UNREACHABLE = {"unreachable": True, "msg": "injected failure"}


@pytest.mark.parametrize(
    ("fault", "is_requested", "restarts"),
    [
        ({"member": {"state=joined": FAILURE}}, False, 1),
        ({"member": {"state=joined": FAILURE}}, True, 1),
        ({"member": {"state=joined": UNREACHABLE}}, False, 1),
        ({"member": {"state=da_caught_up": FAILURE}}, False, 1),
        ({"member_config": FAILURE}, False, 0),
        ({"node_status_info": {"node-3": UNREACHABLE}}, False, 0),
    ],
    ids=["restart", "restart on request", "lost target", "still frozen", "configuration", "lost member"],
)
def test_a_failed_da_repair_stops_the_rollback_only_on_request(
    tmp_path: Path, fault: dict[str, dict[str, Any]], is_requested: bool, restarts: int
) -> None:
    hosts, answers = synced_members(leader="node-2", evnode_repair_da=is_requested)
    for reading in answers["node_status_info"].values():
        reading["status"]["da"] = {"included": 5, "include_lag_s": 40, "included_da_height": 77, "first_da_height": 3}
    answers |= {"member_config": {}, "da_info": {}}
    answers |= {module: answers[module] | answer for module, answer in fault.items()}
    tasks = [{"block": [role("rollback", "repair_da"), {"debug": {"msg": "handover"}}], "ignore_unreachable": True}]
    run = run_with_stubs(tmp_path, tasks, hosts, answers, code=2 if is_requested else 0)
    assert run.shown.count("msg: handover") == (0 if is_requested else 3)
    assert ("The rollback was not started" if is_requested else "The rollback continues without") in " ".join(
        run.shown.split()
    )
    assert len(run.of("member", "joined")) == restarts
    start_heights = [int(call.arguments["da_start_height"]) for call in run.calls if call.module == "member_config"]
    assert start_heights in ([57, 0], [])


@pytest.mark.parametrize(("is_refrozen", "restarts"), [(True, 3), (False, 1)])
def test_the_da_repair_is_repeated_twice_if_the_height_keeps_freezing(tmp_path, is_refrozen, restarts):
    hosts, answers = synced_members(leader="node-2")
    decided = {"included": 5, "start_height": 57, "successor": "node-3", "is_refrozen": is_refrozen, "lines": []}
    answers |= {"member_config": {}, "da_info": {}, "decide": decided}
    run = run_with_stubs(tmp_path, [role("rollback", "repair_da")], hosts, answers)
    assert [call.host for call in run.of("member", "joined")] == ["node-1"] * restarts
