# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The order in which a run restarts the watch and guard services."""

from __future__ import annotations

from pathlib import Path

import pytest

from .runs import role, synced_members
from .stub_modules import run_with_stubs

RUNNING = {"is_outdated": True}


def test_stopped_guards_start_first_and_current_ones_are_left_alone(tmp_path: Path) -> None:
    answers = {
        "node-1": RUNNING,
        "node-2": {"is_outdated": False},
        "node-3": {"is_outdated": False, "changed": True},
        "node-4": RUNNING,
    }
    run = run_with_stubs(tmp_path, [role("services")], {name: {} for name in answers}, {"member": answers})
    assert [call.host for call in run.calls[len(answers) :]] == ["node-1", "node-4"]
    assert all(call.arguments["keep_running_guard"] for call in run.calls[: len(answers)])


def test_a_failed_upgrade_reaches_no_other_member(tmp_path: Path) -> None:
    hosts = {name: {"services_examined": RUNNING} for name in ("node-1", "node-2", "node-3")}
    upgrades = [role("services", "upgrade", services_member=name) for name in hosts]
    run = run_with_stubs(tmp_path, upgrades, hosts, {"member": {"failed": True}}, code=2)
    assert [call.host for call in run.calls] == ["node-1"]


def test_installed_settings_win_over_the_defaults_of_the_role(tmp_path: Path) -> None:
    chain = {"run": "r", "installed": {"evnode_self_repair": True, "evnode_watch_port": 9320}}
    tasks = [role("lock", "backup"), role("services")]
    run = run_with_stubs(tmp_path, tasks, {"node-1": {"discovery_chain": chain}}, {"member": {}, "run_lock": {}})
    suspended, installed = (call.arguments for call in run.calls)
    assert (suspended["state"], int(installed["watch_port"])) == ("backup", 9320)


@pytest.mark.parametrize(
    ("chain", "states"),
    [
        ({}, ["installed", "services_installed", "services_installed"]),
        ({"lacks_quorum": True}, ["installed"]),
    ],
)
def test_the_run_lock_is_followed_by_one_upgrade_of_the_outdated_members(tmp_path: Path, chain, states) -> None:
    hosts, answers = synced_members(leader="node-1")
    for host in hosts.values():
        host["discovery_chain"] = {**host["discovery_chain"], "lacks_quorum": False, "to_upgrade": ["node-2"], **chain}
    tasks = [role("lock", "main"), role("lock", "main")]
    run = run_with_stubs(tmp_path, tasks, hosts, {**answers, "run_lock": {}, "member": RUNNING, "decide": {}})
    calls = [(call.host, call.arguments["state"]) for call in run.calls if call.module.startswith("member")]
    assert calls == [("node-2", state) for state in states]
