# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A failed run releases the run lock, and the Raft firewall changes only under it."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from .runs import CHECKOUT, role, synced_members
from .stub_modules import run_with_stubs
from .test_time_limits import tasks_in

PARTS = CHECKOUT / "playbooks" / "parts"


def load_plays(name: str) -> list[dict[str, Any]]:
    plays = yaml.safe_load((PARTS / name).read_text(encoding="utf-8"))
    return [play for play in plays if "tasks" in play]


def releases_on_failure(task: dict[str, Any]) -> bool:
    included = task.get("ansible.builtin.import_tasks") or task.get("ansible.builtin.include_tasks") or {}
    cleanup = str(task.get("always") or task.get("rescue"))
    return included.get("file") == "../tasks/stage.yml" or "failed.yml" in cleanup or "release.yml" in cleanup


def test_every_task_under_the_lock_releases_it_on_failure() -> None:
    unprotected = []
    for part in sorted(path.name for path in PARTS.iterdir()):
        is_locked = part in ("stages.yml", "repair.yml", "members.yml", "verify.yml", "finalize.yml")  # after lock.yml
        for task in (task for play in load_plays(part) for task in play["tasks"]):
            is_locked = is_locked or "acquire the run lock" in str(task).lower()
            if "release.yml" in str(task):
                is_locked = False
            elif is_locked and "ansible.builtin.meta" not in task and not releases_on_failure(task):
                unprotected.append(f"{part}: {task['name']}")
    assert unprotected == []


@pytest.mark.parametrize(
    ("failure", "released"),
    [
        pytest.param({"when": False}, [], id="success"),
        pytest.param({"when": "inventory_hostname == 'node-2'"}, ["node-2"], id="one-host"),
        pytest.param({"run_once": True}, ["node-1", "node-2", "node-3"], id="whole-run"),
    ],
)
def test_only_failed_hosts_release_the_lock_early(tmp_path: Path, failure: dict[str, Any], released: list[str]) -> None:
    block = load_plays("verify.yml")[0]["tasks"][-1]
    block["block"][0] = {"block": [{"fail": {"msg": "injected failure"}, **failure}]}  # as a role is imported
    block["always"][0]["ansible.builtin.include_tasks"]["file"] = str(PARTS.parent / "tasks" / "failed.yml")
    hosts, answers = synced_members(leader="node-1", lock_taken={})
    run = run_with_stubs(tmp_path, [block], hosts, {**answers, "run_lock": {}}, code=2 if released else 0)
    assert ("Health: " in run.shown) is (len(released) == len(hosts))  # otherwise the last play shows it
    assert sorted(call.host for call in run.of("run_lock", "absent")) == released


def test_a_refused_stage_releases_the_lock_on_every_member(tmp_path: Path) -> None:
    hosts, answers = synced_members(leader="node-1")
    stage = {"include_tasks": str(PARTS.parent / "tasks" / "stage.yml")}
    refused = {**stage, "vars": {"stage_role": "remove"}}  # not possible on a cluster
    run = run_with_stubs(tmp_path, [refused], hosts, {**answers, "run_lock": {}}, code=2)
    assert sorted(call.host for call in run.of("run_lock", "absent")) == sorted(hosts)


def test_ansible_skips_no_cleanup_after_a_failed_run_once_task() -> None:
    """From 2.17 on it would if that task is directly in the block, and 2.16 if the cleanup starts with an import."""
    tasks = [task for part in PARTS.iterdir() for play in load_plays(part.name) for task in tasks_in(play["tasks"])]
    blocks = [task for task in tasks if "always" in task]
    assert blocks
    assert [task["name"] for block in blocks for task in block["block"] if task.get("run_once")] == []
    assert [block["name"] for block in blocks if "ansible.builtin.import_" in str(block["always"][0])] == []


def test_preflight_and_plan_leave_the_firewall_alone() -> None:
    read_only = [PARTS / "preflight.yml", PARTS / "plan.yml"]
    read_only += [path for name in ("preflight", "plan") for path in (CHECKOUT / "roles" / name).rglob("*.yml")]
    assert [path.name for path in read_only if "sequencer_ha.raft_ports" in path.read_text(encoding="utf-8")] == []


@pytest.mark.parametrize("state", ["open", "refused"])
def test_the_raft_port_is_tested_after_a_new_member_is_admitted(tmp_path: Path, state: str) -> None:
    hosts, answers = synced_members(leader="node-1")
    chain = hosts["node-1"]["discovery_chain"]
    chain.update(state="replace", joining=["node-3"], raft_members=["node-1", "node-2"], old=None)
    hosts["node-1"]["preflight_host"] = {"host": {"listening": {"5001": True}}}  # node-2 was not read
    answers["decide"] = {"addresses": {name: {} for name in hosts}}
    answers["rtt_info"] = {"ports": [{"peer": "node-1", "state": state}, {"peer": "", "state": "free"}]}
    run = run_with_stubs(tmp_path, [role("raft_ports", "lift")], hosts, answers, code=0 if state == "open" else 2)
    assert len(run.of("member_firewall", "firewall_extended")) == 3
    assert (run.calls[-1].host, [peer["name"] for peer in run.calls[-1].arguments["peers"]]) == ("node-3", ["node-1"])
    assert ("TCP port 5001 on node-1 are blocked" in run.shown) is (state == "refused")


def test_every_action_that_acquires_the_lock_releases_it_on_success() -> None:
    """Only lock.yml, for the stages of a migration or a repair, is followed by end.yml."""
    parts = {path.stem: path.read_text(encoding="utf-8") for path in (CHECKOUT / "playbooks" / "parts").glob("*.yml")}
    locking = [name for name, text in parts.items() if "stage_role: lock" in text and name != "lock"]
    assert "action" in locking
    assert [name for name in locking if "tasks_from: release.yml" not in parts[name]] == []
    assert re.findall(r"import_playbook: (\S+)", parts["repair"])[-2:] == ["end.yml", "load_balancers.yml"]


def test_a_resume_may_abort_the_backup_of_a_halted_chain(tmp_path: Path) -> None:
    hosts, answers = synced_members(leader="node-1")
    for host in hosts.values():
        host["discovery_self"] = {"sequencer": {"mode": "raft", "active_state": "inactive"}, "halt": {"stopped": []}}
    answers.update(halt={"failed": True, "msg": "enough"})
    backup = run_with_stubs(tmp_path, [role("backup", "halted")], hosts, answers, code=2)
    assert len(backup.of("run_lock", "interruptible")) == 3
    resume = run_with_stubs(tmp_path, [role("halt", "resume")], hosts, answers, code=2)
    assert [call.arguments["urgent"] for call in resume.calls if call.module == "run_lock"] == [True] * 3
