# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which edits make a running execution client outdated. A process that only waits stands in for it."""

from __future__ import annotations

import os
import shutil
import subprocess
import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_changes
from tests.unit.plugins.module_utils.started_process import start_process

COMMAND = [shutil.which("cat"), "-", "-u"]


@pytest.fixture
def properties(tmp_path, monkeypatch):
    (tmp_path / "reth.service.d").mkdir()
    for name in ("reth.service", "reth.service.d/a.conf", "reth.service.d/b.conf", "reth.env"):
        (tmp_path / name).write_text("TOKEN=old")
    with start_process(COMMAND, stdin=subprocess.PIPE, env={"EVNODE_PEER_FLAGS": "-u"}) as process:
        values = {
            "MainPID": process.pid,
            "ExecMainStartTimestamp": time.time_ns() // 1000,
            "ExecStart": [[COMMAND[0], COMMAND]],
            "FragmentPath": str(tmp_path / "reth.service"),
            "DropInPaths": [str(tmp_path / "reth.service.d" / "a.conf")],
            "EnvironmentFiles": [[str(tmp_path / "reth.env"), False], [str(tmp_path / "optional.env"), True]],
            "NeedDaemonReload": False,
        }
        monkeypatch.setattr(client_changes.systemd, "all_properties", lambda *_unit, run: values)
        monkeypatch.setattr(client_changes.systemd, "read_main_pid", lambda *_unit, run: values["MainPID"])
        time.sleep(0.05)  # a file's times come from a coarse clock
        yield values


def test_an_unchanged_client_needs_no_restart(properties):
    assert client_changes.find_unapplied_change("reth") is None


@pytest.mark.parametrize("name", ["reth.service", "reth.service.d/a.conf", "reth.env", "optional.env"])
def test_an_edited_file_is_named_without_its_values(properties, tmp_path, name):
    (tmp_path / name).write_text("TOKEN=s3cret")
    os.utime(tmp_path / name, (0, 0))  # as after cp -p
    assert client_changes.find_unapplied_change("reth") == (
        f"{tmp_path / name} has changed since its execution client started"
    )
    properties["MainPID"] = 0
    assert client_changes.find_unapplied_change("reth") is None


def test_a_removed_drop_in(properties, tmp_path):
    (tmp_path / "reth.service.d" / "b.conf").unlink()
    assert "reth.service.d has changed" in client_changes.find_unapplied_change("reth")


@pytest.mark.parametrize(
    ("words", "is_outdated"),
    [
        ([*COMMAND, "-n"], True),
        (COMMAND[:-1], True),
        ([*COMMAND[:-1], "$EVNODE_PEER_FLAGS"], False),
        ([*COMMAND, "$EVNODE_PEER_FLAGS"], True),
        ([COMMAND[0], "$OPTIONS"], False),
        (["/usr/local/bin/start-reth"], False),
    ],
    ids=["added", "removed", "peers", "added before the peers", "variable", "script"],
)
def test_a_client_that_was_restarted_before_systemd_was_reloaded(properties, words, is_outdated):
    properties["ExecStart"] = [[words[0], words]]
    assert bool(client_changes.find_unapplied_change("reth")) is is_outdated
