# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run relies on what it read before it took the lock, which a handover may have changed or be about to change."""

from __future__ import annotations

import json
import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.settings import Settings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.receipt import RECEIPT_RECORD
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records import lock as lock_file
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.files import FileError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._upgrade import formats, records
from ansible_collections.evnode.sequencer_ha.plugins.modules import run_lock


@pytest.fixture(autouse=True)
def _no_ssh_connection(monkeypatch):
    """The lock searches the parent processes for one, and only root can read them all."""
    monkeypatch.setattr(lock_file, "connection_of", lambda *_arguments: "")


@pytest.fixture
def lock(run_module, monkeypatch, tmp_path):
    """Acquire the lock of a member in mode single, for a run that has read the given mode."""
    for name in ("RUNTIME_DIR", "CONFIG_DIR", "STATE_DIR"):
        monkeypatch.setattr(run_lock, name, str(tmp_path / name))
    (tmp_path / "CONFIG_DIR" / "ev-node").mkdir(parents=True)
    (tmp_path / "CONFIG_DIR" / "ev-node" / "current").symlink_to("single")

    def take(mode):
        return run_module(run_lock, {"unit": "ev-node", "run": "run-2", "mode": mode})

    return take


@pytest.fixture
def handover(tmp_path):
    """Another run's handover on this member, which has just started."""
    settings = Settings(
        run="run-1", to="cluster", member="node-1", coordinator="node-1", members={"node-1": "10.0.0.1"}, port=5002,
        unit="ev-node", rpc_address="127.0.0.1:7331", raft_address="10.0.0.1:5001", raft_dir="/srv/raft", cluster=1,
        state_dir=str(tmp_path / "STATE_DIR"),
    )  # fmt: skip
    os.makedirs(settings.folder)
    path = os.path.join(settings.folder, "settings.json")
    with open(path, "w", encoding="utf-8") as file:
        json.dump(settings.dump(), file)
    return settings, path


def test_lock_is_refused_if_the_mode_changed_since_it_was_read(lock):
    assert "mode of this host has changed from follower to single since this run started" in lock("follower")["msg"]
    assert "failed" not in lock("single")


def test_handover_blocks_the_lock_until_it_finishes_or_waits_for_a_lost_host(lock, handover):
    settings, path = handover
    assert "the handover of run run-1 is in progress on this host" in lock("single")["msg"]
    with open(RECEIPT_RECORD.path(settings.state), "w", encoding="utf-8") as file:
        json.dump({"run": "run-1", "final": True}, file)
    assert "failed" not in lock("single")
    os.remove(RECEIPT_RECORD.path(settings.state))
    os.utime(path, (0, 0))
    assert "failed" not in lock("single")


def test_refused_run_of_the_same_name_does_not_release_the_lock(lock, run_module, tmp_path):
    def call(controller, state):
        arguments = {"unit": "ev-node", "run": "adopt-1", "controller": {"id": controller}, "state": state}
        return run_module(run_lock, arguments)

    assert "failed" not in call("first", "absent")
    assert not (tmp_path / "RUNTIME_DIR").exists()
    assert "failed" not in call("first", "present")
    assert call("second", "present")["failed"]
    assert "failed" not in call("second", "absent")
    assert call("second", "present")["failed"]
    assert "failed" not in call("first", "absent")
    assert "failed" not in call("second", "present")


def test_only_an_urgent_run_takes_the_lock_and_only_from_a_copy(lock, run_module):
    def succeeds(run, **options):
        return "failed" not in run_module(run_lock, {"unit": "ev-node", "run": run, **options})

    assert succeeds("backup") and not succeeds("rollback", urgent=True)
    assert succeeds("backup", state="interruptible") and not succeeds("restart")
    assert succeeds("backup", state="exclusive") and not succeeds("rollback", urgent=True)
    assert succeeds("backup", state="interruptible") and succeeds("rollback", urgent=True)
    assert not succeeds("outage", urgent=True)
    assert succeeds("rollback", state="absent") and not succeeds("backup", state="exclusive")


def test_a_run_that_has_lost_the_lock_leaves_the_new_holders_marker(lock, run_module, tmp_path):
    def call(run, state, **options):
        return run_module(run_lock, {"unit": "ev-node", "run": run, "state": state, "changes": ["binary"], **options})

    marker = tmp_path / "CONFIG_DIR" / "ev-node" / "unfinished.json"
    call("first", "present")
    call("first", "begun")
    call("second", "present", take_over=True)
    assert call("first", "renewed")["is_lock_lost"]
    call("first", "reverted")
    assert marker.exists()
    call("second", "finished")
    assert not marker.exists()


def test_a_newer_format_is_refused_before_the_lock_is_taken(run_module, lock, tmp_path):
    formats.write_format("ev-node")
    Path(formats.format_path("ev-node")).write_text("12")
    for result in (lock("single"), run_module(run_lock, {"unit": "ev-node", "run": "r"}, check=True)):
        assert result["failed"] and "data format 12" in result["msg"]
    assert not (tmp_path / "RUNTIME_DIR").exists()


def test_a_run_that_writes_nothing_else_leaves_no_format_number(run_module, lock):
    run_module(run_lock, {"unit": "ev-node", "run": "run-2"}, check=True)
    assert not os.path.exists(formats.STATE_DIR)
    assert lock("single")["changed"] is False and formats.read_format("ev-node") == formats.FORMAT
    run_module(run_lock, {"unit": "ev-node", "run": "run-2", "state": "absent"})
    assert not os.path.exists(formats.STATE_DIR)


def test_records_that_cannot_be_written_stop_no_run(lock, monkeypatch, tmp_path):
    monkeypatch.setattr(records, "upgrade", mock.Mock(side_effect=FileError("the disk is full")))
    assert not lock("single").get("failed") and (tmp_path / "RUNTIME_DIR/ev-node/lock.json").exists()
