# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host that may be unreachable does not end the run.

With `run_once` or `any_errors_fatal`, Ansible fails all other hosts in spite of `ignore_unreachable`.
"""

from __future__ import annotations

import re

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from tests.unit.plugins.typed_facts import complete

from .runs import CHECKOUT, role, synced_members
from .stub_modules import run_with_stubs

UNREACHABLE = {"unreachable": True, "msg": "no route to host"}
FAILED = {"failed": True, "msg": "read-only file system"}


def stage(name, tasks, **variables):
    included = str(CHECKOUT / "playbooks" / "tasks" / "stage.yml")
    return {"include_tasks": included, "vars": {"stage_role": name, "stage_tasks": tasks, **variables}}


def lock_answers(second):
    return {"state=absent": {}, "node-1": {}, "node-2": second, "node-3": {}}


@pytest.mark.parametrize("leader", ["node-1", "node-4"])
def test_a_membership_change_continues_without_the_removed_host(tmp_path, leader):
    hosts, answers = synced_members(leader=leader, node_config_checked={})
    removed = {"node-4": "127.0.0.4:5001"}
    removals = {"cluster": {"members": []}, "members": removed}
    hosts["node-1"]["discovery_chain"].update(state="regroup", taken_out=removed, removals=removals, old=None)
    directory = CHECKOUT / "roles" / "rollback" / "tasks"
    text = (directory / "membership_change.yml").read_text(encoding="utf-8")
    text = text.replace("file: add_", f"file: {directory}/add_")
    # The rollback between these tasks has tests of its own.
    own = [task for task in yaml.safe_load(text) if not any("include_" in key for key in task)]
    own.append(role("rollback", "dismiss"))
    for name, variables in hosts.items():
        variables.update(rollback_status=answers["node_status_info"][name], rollback_cluster={"members": []})
        variables.update(evnode_sequencer_host="node-1", evnode_intake_ports=[], evnode_block_timeout=1)
        variables["evnode_is_sequencer"] = name == "node-1"
    run = run_with_stubs(
        tmp_path, own, hosts, {"member": {"state=removals_recorded": {}, **dict.fromkeys(hosts, UNREACHABLE)}}
    )
    assert [call.arguments.get("taken_out") for call in run.of("member_removal", "removals_recorded")] == [
        removed,
        None,
    ]
    assert len(run.of("member", "leadership_transferred")) == (leader == "node-4")
    assert "node-4 was removed from the cluster, but could not be reached" in run.shown


@pytest.mark.parametrize(
    ("answer", "stopped"),
    [
        (UNREACHABLE, ["node-1", "node-2", "node-3"]),
        (FAILED, ["node-1", "node-2", "node-3"]),
        ({"failed": True, "msg": "Another run has the lock.", "is_busy": True}, []),
    ],
    ids=["unreachable", "broken", "busy"],
)
def test_only_another_run_prevents_a_halt(tmp_path, answer, stopped):
    hosts, answers = synced_members(leader="node-1", discovery_self={"sequencer": complete(Profile, {"mode": "raft"})})
    decided = {"members": list(hosts), "stopped": [], "lines": ["halted"], "state": "healthy"}
    answers |= {"run_lock": lock_answers(answer), "halt": {}, "decide": decided}
    run = run_with_stubs(tmp_path, [stage("halt", "main")], hosts, answers, code=0 if stopped else 2)
    assert sorted(call.host for call in run.of("halt", "stopped")) == stopped
    assert stopped or answer["msg"] in run.shown


@pytest.mark.parametrize(
    ("answer", "source"),
    [(UNREACHABLE, "node-1"), (FAILED, "node-1"), (FAILED, "node-2")],
    ids=["other-unreachable", "other-failed", "source-failed"],
)
def test_a_copy_needs_only_its_own_members(tmp_path, answer, source):
    hosts, answers = synced_members(leader="node-1")
    answers["run_lock"] = lock_answers(answer)
    marked = stage(
        "lock", "copy", lock_state="exclusive", lock_is_required=f"{{{{ inventory_hostname == '{source}' }}}}"
    )
    after = {"debug": {"msg": "continued on {{ inventory_hostname }}"}}
    is_needed = source == "node-2"
    run = run_with_stubs(tmp_path, [marked, after], hosts, answers, code=2 if is_needed else 0)
    assert run.shown.count("continued on") == (0 if is_needed else 3)


@pytest.mark.parametrize("answer", [FAILED, UNREACHABLE], ids=["failed", "unreachable"])
def test_no_client_is_installed_after_another_joiner_could_not_be_read(tmp_path, answer):
    hosts, answers = synced_members(leader="node-1", lock_taken={})
    hosts["node-1"]["discovery_chain"].update(state="single", joining=["node-2", "node-3"])
    source = {"source": {"unit": "reth"}, "copied": {}}
    answers["member_client"] = {
        "state=read": {"node-1": source, "node-2": answer, "node-3": {"needed": True, "lacking": []}}
    }
    answers["decide"] = {"lines": [], "state": "healthy"}
    after = {"debug": {"msg": "next stage on {{ inventory_hostname }}"}}
    run = run_with_stubs(tmp_path, [stage("provision", "client"), after], hosts, answers, code=(2, 4))
    assert not run.of("member_client", "installed") and "msg: next stage on" not in run.shown
    assert {"node-1", "node-3"} <= {call.host for call in run.of("run_lock", "absent")}


@pytest.mark.parametrize("answer", [FAILED, UNREACHABLE], ids=["failed", "unreachable"])
def test_no_host_starts_the_handover_after_a_failed_catch_up(tmp_path, answer):
    checked = {"behind": ["node-1"], "floor": 4}
    hosts, answers = synced_members(leader="node-2", rollback_check=checked, rollback_status={"status": {}})
    answers |= {"follow_progress": answer}
    handover = {"debug": {"msg": "handover on {{ inventory_hostname }}"}}
    tasks = [{"block": [role("rollback", "catch_up"), handover], "ignore_unreachable": True}]
    for variables in hosts.values():
        variables["discovery_self"] = {"sequencer": complete(Profile, {"mode": "raft"})}
    run = run_with_stubs(tmp_path, tasks, hosts, answers, code=2)
    assert [call.host for call in run.of("member", "joined")] == ["node-1"]
    assert "msg: handover on" not in run.shown and "node-1 could not fetch its missing blocks" in " ".join(
        run.shown.split()
    )


def test_no_error_handling_is_a_template():
    """The linear strategy does not render these keywords, so it takes any template for true."""
    pattern = re.compile(
        r"^ *(ignore_errors|ignore_unreachable|any_errors_fatal|run_once): *(?!true|false)\S", re.MULTILINE
    )
    paths = [*CHECKOUT.glob("roles/*/tasks/*.yml"), *CHECKOUT.glob("playbooks/**/*.yml")]
    assert paths and not [path for path in paths if pattern.search(path.read_text(encoding="utf-8"))]
