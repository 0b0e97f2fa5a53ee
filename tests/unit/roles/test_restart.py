# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json
import os
from pathlib import Path
from typing import Any

import pytest

from tests.unit.plugins.plugin_utils.operations.test_chain_file import FORK, OLD, client, sha256

from .runs import role, synced_members
from .stub_modules import StubbedRun, run_with_stubs


def rollout(**settings: Any) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return hosts and module results for a whole rolling restart with the leader node-2, and without a proxy."""
    hosts, answers = synced_members(leader="node-2", discovery_run_key="a-key", evnode_client_proxy=False, **settings)
    material = {"base": "", "arguments": base64.b64encode(b'["start"]').decode()}
    hosts["node-1"]["discovery_self"] = {"material": material}
    answers.update(rtt_info={"rtt": []}, da_info={}, member_config={"long_timeouts": False})
    return hosts, answers


def marks(run: StubbedRun) -> list[tuple[str, list[str]]]:
    calls = [call.arguments for call in run.calls if call.module == "run_lock" and call.host == "node-1"]
    return [(arguments["state"], arguments["changes"]) for arguments in calls]


@pytest.mark.parametrize("boots", [True, False])
def test_the_host_of_the_controller_is_not_booted(tmp_path: Path, boots: bool) -> None:
    """The run would end with it, while the chain counts on its next steps."""
    hosts, answers = rollout(evnode_reboot=boots)
    for name, host in hosts.items():
        host["lock_taken"] = {"runs_controller": name == "node-3"}
    run = run_with_stubs(tmp_path, [role("restart")], hosts, answers, "--check", code=2 if boots else 0)
    assert ("running on the member node-3" in " ".join(run.shown.split())) is boots


@pytest.mark.parametrize("action", ["restart", "lead", "drill"])
def test_no_member_restarts_while_the_da_node_hangs(tmp_path: Path, action: str) -> None:
    """It would make no block for minutes."""
    hosts, answers = synced_members(leader="node-2", evnode_leader="node-1")
    answers["node_status_info"]["node-1"]["hanging"] = "the DA node hangs"
    run = run_with_stubs(tmp_path, [role(action)], hosts, answers, code=2)
    assert "the DA node hangs" in run.shown
    assert {call.module for call in run.calls if call.arguments.get("state") != "read"} == {"node_status_info"}


@pytest.mark.parametrize(("setting", "restarted"), [([], []), (["node-3"], ["node-3"])])
def test_only_members_that_need_a_restart_are_waited_for(
    tmp_path: Path, setting: list[str], restarted: list[str]
) -> None:
    hosts, answers = rollout(evnode_restart=setting)
    reasons = {name: {"restart_reason": "it was requested" if name in restarted else ""} for name in hosts}
    answers.update(member=reasons)
    run = run_with_stubs(tmp_path, [role("restart")], hosts, answers)
    assert [call.host for call in run.of("member", "restart_checked") if call.arguments["restart_reason"]] == restarted
    assert [call.host for call in run.of("member", "joined") if call.arguments["restart_reason"]] == restarted
    assert len(run.of("member", "joined")) == len(restarted)
    assert ("Restarted node-3: it was requested." if restarted else "Nothing to apply") in run.shown


def test_only_followers_restart_for_shorter_timeouts(tmp_path: Path) -> None:
    hosts, answers = synced_members(leader="node-2", node_config_checked={})
    answers.update(member={"restart_reason": "evnode.yaml changed"}, member_config={"long_timeouts": False})
    for host in hosts.values():
        host.update(restart_scope={"selected": list(hosts), "down": []}, restart_ordered={"order": []})
        host.update(restart_before={"status": {}}, restart_examined={})
    tasks = [role("restart", "timeouts", evnode_sources_known=True), role("restart", "report")]
    run = run_with_stubs(tmp_path, tasks, hosts, answers)
    assert sorted(call.host for call in run.of("member", "joined")) == ["node-1", "node-3"]
    assert run.calls[-1].module == "member_config" and run.calls[-1].host == "node-2", "the leader's file comes last"
    assert "Restarted node-3: it got its final Raft timeouts." in run.shown


def test_a_canary_that_cannot_lead_is_reverted_and_ends_the_rollout(tmp_path: Path) -> None:
    hosts, answers = rollout()
    answers["sequencer_info"] = {}
    answers["member_config"].update(restart_reason="a setting changed", modes=["raft"])
    failure = {"failed": True, "msg": "it produced no block"}
    answers["member"] = {"restart_reason": "a setting changed", "state=leading": failure}
    # As an extra variable, it replaces the comparison with files that these hosts do not have.
    checked = {"node_config_checked": {"lines": [], "states": {name: {"changes": ["a: 1 -> 2"]} for name in hosts}}}
    run = run_with_stubs(tmp_path, [role("restart")], hosts, answers, "-e", json.dumps(checked), code=2)
    (canary,) = (call.host for call in run.of("member", "leading"))
    assert [call.host for call in run.of("member", "joined")] == [canary, canary]
    writes = [(call.host, call.arguments["previous"]) for call in run.calls if "previous" in call.arguments]
    assert writes == [(canary, False), (canary, True)]
    assert f"{canary} runs with its previous settings again." in run.shown
    assert marks(run) == [("begun", ["settings"]), ("reverted", ["settings"])]


def test_a_lost_lock_ends_the_rollout_without_a_revert(tmp_path: Path) -> None:
    hosts, answers = rollout()
    answers["member_config"].update(restart_reason="a setting changed", modes=["raft"])
    lost = {"failed": True, "msg": "the lock is lost", "is_lock_lost": True}
    answers["member"] = {"restart_reason": "a setting changed", "state=joined": lost}
    checked = {"node_config_checked": {"lines": [], "states": {name: {"changes": ["a: 1 -> 2"]} for name in hosts}}}
    run = run_with_stubs(tmp_path, [role("restart")], hosts, answers, "-e", json.dumps(checked), code=2)
    assert len(run.of("member", "joined")) == 1
    assert marks(run) == [("begun", ["settings"])]


def upgrade(tmp_path: Path, **settings: Any) -> tuple[dict[str, Any], dict[str, Any]]:
    (tmp_path / "new").write_text("new")
    hosts, answers = rollout(evnode_program=str(tmp_path / "new"), **settings)
    binaries = {"is_due": True, "is_kept": False, "last_good": {"path": "/old", "sha256": "ab"}, "can_poll": None}
    answers["member"] = {"restart_reason": "a new binary is staged"}
    answers["member_binary"] = {"binaries": binaries, "has_run": True}
    return hosts, answers


@pytest.mark.parametrize("is_guarded", [True, False])
def test_the_old_leader_and_the_old_binaries_stay_until_the_guards_pass(tmp_path: Path, is_guarded: bool) -> None:
    hosts, answers = upgrade(tmp_path)
    answers["member_binary"]["state=guard_checked"] = {"failed": not is_guarded, "msg": "the log is unreadable"}
    no_copy = json.dumps({"restart_upgrades": False})
    run = run_with_stubs(tmp_path, [role("restart")], hosts, answers, "-e", no_copy, code=0 if is_guarded else 2)
    expected = ["joined", "joined", "leading", *["guard_checked"] * 3, "joined", *["upgrade_completed"] * 3]
    states = [state for call in run.calls if (state := call.arguments.get("state")) in expected]
    assert states == (expected if is_guarded else expected[:6])
    assert ("evnode_program=file:///old" in run.shown) is not is_guarded
    ended = ("finished", ["settings", "binary"]) if is_guarded else ("reverted", ["settings"])
    assert marks(run) == [("begun", ["binary"]), ended]


def upgrade_clients(tmp_path, **settings):
    (tmp_path / "reth").write_text("new")
    settings = {"evnode_execution_program": str(tmp_path / "reth"), "evnode_execution_service": "reth", **settings}
    hosts, answers = rollout(**settings)
    for host in hosts.values():
        host["discovery_chain"]["sequencer"]["execution"] = {"eth_url": "http://127.0.0.1:8545"}
        host["discovery_chain"]["execution_rpc"] = dict.fromkeys(hosts, "http://127.0.0.1:8545")
        host["discovery_chain"]["installed"] = {"evnode_execution_peering": False}
    binaries = {"is_due": True, "is_kept": False, "last_good": {"path": "/old", "sha256": "ab"}}
    answers["member"] = {"restart_reason": "a new binary is staged for its execution client"}
    answers["member_binary"] = {"client_binaries": binaries}
    answers["member_chain_file"] = {"rules": None}
    return hosts, answers, ("-e", f"evnode_client_upload={tmp_path}/upload")


def list_client_steps(run):
    steps = ("joined", "leading", "client_upgrade_completed")
    calls = [call for call in run.calls if call.arguments.get("state") in steps]
    return [(call.arguments["state"], call.host, len(call.arguments.get("client_sha256", ""))) for call in calls]


@pytest.mark.skipif(os.geteuid() != 0, reason="the upload belongs to root")
@pytest.mark.parametrize("can_lead", [True, False])
def test_a_client_that_cannot_lead_is_reverted_before_the_old_leader_gets_it(tmp_path, can_lead):
    hosts, answers, upload = upgrade_clients(tmp_path)
    answers["member"]["state=leading"] = {"failed": not can_lead, "msg": "it produced no block"}
    run = run_with_stubs(tmp_path, [role("restart")], hosts, answers, *upload, code=0 if can_lead else 2)
    steps = list_client_steps(run)
    first, canary = steps[0][1], steps[1][1]
    assert steps[:3] == [("joined", first, 64), ("joined", canary, 64), ("leading", canary, 0)]
    if can_lead:
        assert steps[3] == ("joined", "node-2", 64) and len(steps) == 7
    else:
        done = ("joined", "client_upgrade_completed")
        assert sorted(steps[3:]) == sorted((state, name, len("ab")) for name in (first, canary) for state in done)
    ended = ("finished", ["settings", "client"]) if can_lead else ("reverted", ["settings", "client"])
    assert marks(run) == [("begun", ["client"]), ended]


@pytest.mark.skipif(os.geteuid() != 0, reason="the upload belongs to root")
def test_a_client_that_fails_on_the_second_member_leaves_a_command_for_the_first(tmp_path):
    hosts, answers, upload = upgrade_clients(tmp_path)
    first = run_with_stubs(tmp_path, [role("restart")], hosts, answers, "--check").shown
    assert "needs a halt instead" in " ".join(first.split())
    answers["member"]["state=joined"] = {**answers["member"], "node-1": {"failed": True, "msg": "it was rolled back"}}
    (tmp_path / "second").mkdir()
    run = run_with_stubs(tmp_path / "second", [role("restart")], hosts, answers, *upload, code=2)
    assert [host for _state, host, _length in list_client_steps(run)] == ["node-3", "node-1"]
    shown = " ".join(run.shown.split())
    assert "is installed on node-3." in shown and "evnode_execution_program=file:///old" in shown
    assert marks(run) == [("begun", ["client"]), ("reverted", ["settings"])]


@pytest.mark.parametrize("fails", [False, True])
def test_a_chain_file_reaches_all_members_or_none(tmp_path, fails):
    (tmp_path / "genesis.json").write_bytes(FORK)
    setting = {"evnode_execution_chain_file": str(tmp_path / "genesis.json"), "evnode_execution_program": ""}
    hosts, answers, upload = upgrade_clients(tmp_path, **setting)
    answers["member_chain_file"] = {
        "rules": {**client(OLD), "is_voting": True, "is_leader": False, "has_leftovers": False}
    }
    answers["member"]["state=joined"] = {
        **answers["member"],
        "node-1": {**answers["member"], "failed": fails, "msg": "no"},
    }
    run = run_with_stubs(tmp_path, [role("restart")], hosts, answers, *upload, code=2 if fails else 0)
    restarts = [(call.host, call.arguments["chain_sha256"]) for call in run.of("member", "joined")]
    last = ("node-3", sha256(OLD)) if fails else ("node-2", sha256(FORK))
    assert restarts == [("node-3", sha256(FORK)), ("node-1", sha256(FORK)), last]
    assert 0 < float(run.of("member", "joined")[0].arguments["chain_revert_s"]) <= 600
    assert len(run.of("member_chain_file", "staged")) == len(run.of("member_chain_file", "cleaned_up")) == 3
    assert marks(run) == [("begun", ["settings"]), ("reverted" if fails else "finished", ["settings"])]


@pytest.mark.parametrize("fails", [False, True])
def test_a_stopped_member_gets_the_clusters_rules_or_a_warning(tmp_path, fails):
    hosts, answers, _upload = upgrade_clients(tmp_path)
    hosts["node-3"]["discovery_chain"]["starting"] = ["node-3"]
    roles = {"is_voting": True, "is_leader": False, "has_leftovers": False}
    lacking = {"rules": {**client(OLD), **roles, "is_voting": False}}
    answers["member_chain_file"] = {
        "state=compared": {"rules": {**client(FORK), **roles}, "node-3": lacking},
        "state=installed": {"failed": fails, "msg": "the disk is full"},
    }
    run = run_with_stubs(tmp_path, [role("restart", "missing_rules")], hosts, answers)
    steps = [(call.arguments["state"], call.host) for call in run.calls[3:]]
    assert steps[0] in [("exported", "node-1"), ("exported", "node-2")]
    assert steps[1:] == [("staged", "node-3"), ("installed", "node-3")]
    assert ("WARNING: node-3 may lack" in run.shown) is fails
    assert ("chain rules. the disk is full" in run.shown) is fails


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        ({"evnode_execution_program": "https://127.0.0.1/reth"}, "needs the file's SHA-256"),
        ({"evnode_execution_program": "/nonexistent"}, "There is no readable file /nonexistent"),
        ({"evnode_execution_program_sha256": "ab" * 32}, "but evnode_execution_program_sha256 is abab"),
    ],
)
def test_a_client_binary_that_cannot_be_verified_is_refused(tmp_path, settings, error):
    hosts, answers, _upload = upgrade_clients(tmp_path, **settings)
    run = run_with_stubs(tmp_path, [role("restart", "client_program")], hosts, answers, code=2)
    assert error in " ".join(run.shown.split()) and run.calls == []


def test_a_local_binary_must_have_the_stated_checksum(tmp_path: Path) -> None:
    hosts, answers = upgrade(tmp_path, evnode_program_sha256="ab" * 32)
    run = run_with_stubs(tmp_path, [role("restart", "checksum")], hosts, answers, code=2)
    assert "but evnode_program_sha256 is abab" in " ".join(run.shown.split())


def test_a_resume_asks_for_a_restart_only_if_polling_has_to_change(tmp_path: Path) -> None:
    hosts, answers = synced_members(leader="node-2", halt_plan={"new_binary": "ab"})
    for name, host in hosts.items():
        host["discovery_self"] = {"sequencer": {"can_poll_da": name == "node-1"}}
    answers["member_binary"] = {"binaries": {"can_poll": False}}
    run = run_with_stubs(tmp_path, [role("halt", "polling")], hosts, answers)
    assert " ".join(run.shown.split()).count("the new one cannot poll the DA node") == 1
