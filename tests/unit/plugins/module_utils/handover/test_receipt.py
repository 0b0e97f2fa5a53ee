# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the handover service writes to its receipt once the outcome is known, and when it reopens the client ports."""

from __future__ import annotations

import asyncio
import json
import os
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import launch, program, record
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import Finish
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.receipt import RECEIPT_RECORD
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files
from tests.unit.plugins.conftest import journal
from tests.unit.plugins.module_utils.handover.fake_cluster import KEY, Chain, Node, machine, member

ABORTED = Finish("aborted", "node-3: connection lost")


def finished_handover(node, *, n=0, digest="", marks=None):
    """Return the handover service on this node's host, with a state machine that has finished."""
    handover = program.Handover(node.settings)
    handover.machine = machine(node.settings, node)
    state = SimpleNamespace(n=n, hash=digest)
    handover.runtime = SimpleNamespace(driver=SimpleNamespace(state=state), marks=marks or {})
    return handover


def test_the_outcome_is_on_disk_before_the_wait_for_a_block_and_final_after_it(tmp_path):
    node = Node(Chain(), member(tmp_path))
    meanwhile, state = [], node.state
    node.state = lambda: meanwhile.append(launch.receipt(node.settings)) or state()
    finished_handover(node, n=20, digest="h20").ended(ABORTED)
    assert (meanwhile[0]["outcome"], meanwhile[0]["final"]) == ("aborted", False)
    found = launch.receipt(node.settings)
    assert (found["final"], found["healthy"], found["n"], found["hash"]) == (True, True, 20, "h20")
    assert [entry["event"] for entry in journal(node.settings.journal)] == ["handover_closed"]


def test_without_a_last_block_the_receipt_names_none(tmp_path):
    node = Node(Chain(), member(tmp_path, "node-2"))
    finished_handover(node).ended(ABORTED)
    found = launch.receipt(node.settings)
    assert (found["n"], found["hash"], "problem" in found) == (None, None, False)


def test_member_that_rejoined_without_its_latest_blocks_reports_it(tmp_path):
    node = Node(Chain(), member(tmp_path, "node-2", to="single"))
    handover = finished_handover(node)
    handover.machine.behind = "its store is at block 17"
    handover.ended(ABORTED)
    assert launch.receipt(node.settings)["problem"] == "its store is at block 17"


@pytest.mark.parametrize(
    ("earlier", "stays"), [({"final": True}, True), ({"final": False}, False), ({"final": True, "run": "old"}, False)]
)
def test_restarted_service_keeps_the_final_receipt_of_its_run(tmp_path, earlier, stays):
    node = Node(Chain(), member(tmp_path, "node-2"))
    with open(RECEIPT_RECORD.path(node.settings.state), "w", encoding="utf-8") as receipt:
        json.dump({"run": node.settings.run, "reason": "of before", **earlier}, receipt)
    finished_handover(node).ended(ABORTED)
    assert launch.receipt(node.settings)["reason"] == ("of before" if stays else ABORTED.reason)


@pytest.mark.parametrize(
    ("name", "produces", "named_by_operator", "opened"),
    [
        ("node-1", True, True, True),
        ("node-1", False, True, False),
        ("node-1", False, False, True),
        ("node-2", False, True, True),
    ],
)
def test_client_ports_stay_closed_if_no_blocks_are_produced(tmp_path, name, produces, named_by_operator, opened):
    """A transaction that is accepted then would be lost with the next stop of the node."""
    changes = {"intake_ports": (9090,), "intake_required": named_by_operator, "health": 60 if produces else 0}
    node = Node(Chain(block_time=0.05 if produces else 1000), member(tmp_path, name, **changes))
    finished_handover(node).ended(ABORTED)
    assert any(command.startswith("nft delete") for command in node.commands) is opened


def test_only_completed_phases_have_a_duration(tmp_path):
    marks = {"freeze": 10.0, "block": 10.0, "frozen": 12.0, "paused": 11.0, "agreed": 12.25, "told": 14, "started": 13}
    parts = finished_handover(Node(Chain(), member(tmp_path)), marks={**marks, "asked": 11.0}).parts()
    parts.pop("arm_s", None)  # it begins with the process
    assert parts == {"wait_block_s": 0.0, "last_block_s": 2.0, "agree_s": 0.25}


def test_service_that_cannot_write_exits_with_an_error_and_keeps_the_handover(tmp_path, capsys):
    settings = member(tmp_path)
    launch.start(settings, KEY, run=Node(Chain(), settings))
    os.mkdir(os.path.join(settings.folder, "record.json"))
    assert program.main([settings.folder]) == 1
    assert "record.json" in capsys.readouterr().err
    assert launch.under_way(settings.state).run == settings.run


def test_service_uses_its_key_and_removes_itself_at_the_end(tmp_path, monkeypatch):
    settings = member(tmp_path)
    launch.start(settings, KEY, run=Node(Chain(), settings))
    monkeypatch.setattr(program.Handover, "serve", serve := mock.AsyncMock())
    monkeypatch.setattr(program, "remove_handover", remove := mock.Mock())
    assert program.main([settings.folder]) == 0
    serve.assert_awaited_once_with(KEY.encode())
    remove.assert_called_once_with(settings)


def start_service(node, monkeypatch):
    """Start the coordinator's service up to its state machine. Return the problem that it passes on, and the host."""
    monkeypatch.setattr(program, "CoordinatorRuntime", mock.Mock(return_value=(runtime := mock.AsyncMock())))
    handover = program.Handover(node.settings)
    handover.machine = machine(node.settings, node)
    handover.machine.end_old_nodes = mock.Mock()
    asyncio.run(handover.serve(b"key"))
    return runtime.serve.await_args.args[1], handover.machine


def test_each_slow_step_of_the_start_gets_the_watchdogs_whole_timeout(tmp_path, monkeypatch):
    """On an overloaded host, the imports, the check and the reload of systemd can take longer together."""
    node, steps = Node(Chain(), member(tmp_path)), []
    os.makedirs(node.settings.folder)
    monkeypatch.setattr(program, "notify_watchdog", lambda: steps.append("notify"))
    monkeypatch.setattr(program.Machine, "check", lambda _machine: steps.append("check"))
    monkeypatch.setattr(program.systemd, "enable", lambda *_units, run: steps.append("reload"))
    start_service(node, monkeypatch)
    assert steps == ["notify", "check", "notify", "reload", "notify"]


def test_host_that_is_not_ready_tells_its_state_machine_why(tmp_path, monkeypatch):
    node = Node(Chain(), member(tmp_path))
    os.makedirs(node.settings.folder)
    node.loaded["LoadState"] = "masked"
    problem, _host = start_service(node, monkeypatch)
    assert "cannot take part" in problem and not node.enabled


@pytest.mark.parametrize(
    ("to", "state", "is_killed"),
    [("cluster", record.COMMITTED, True), ("cluster", record.OPEN, False), ("single", record.COMMITTED, False)],
)
def test_restarted_service_kills_stray_nodes_only_after_a_cutover(tmp_path, monkeypatch, to, state, is_killed):
    node = Node(Chain(), member(tmp_path, to=to))
    os.makedirs(node.settings.folder)
    record.write(node.settings, state, 20, "h20")
    if state == record.COMMITTED:
        files.switch_link(node.settings.current, node.settings.after)
    _problem, host = start_service(node, monkeypatch)
    assert host.end_old_nodes.called is is_killed
