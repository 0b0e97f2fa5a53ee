# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a restore stops waiting for the node to catch up, and which files it reads as root."""

from __future__ import annotations

import itertools
import typing as t
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.action import restore
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.manifest import BackupError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run

DA = {"next_height": 31, "head": 30, "highest_block": 9, "error": None, "unreadable_blobs": 0, "found_at": 30}


def catch_up(monkeypatch: pytest.MonkeyPatch, readings: list[tuple[int, int]]) -> str:
    """Return the summary for a node with these heights and restart counts, which are read 40 s apart."""
    monkeypatch.setattr(restore, "time", mock.Mock(monotonic=itertools.count(0, 40).__next__))
    common = {"hash": None, "da": DA, "full_nodes": [], "last_exit": "bad block"}
    results = [{"sync": {**common, "height": height, "restarts": restarts}} for height, restarts in readings]
    action = mock.Mock(_run=Run({}), **{"_call.side_effect": results})
    return " ".join(restore.ActionModule._sync(action, mock.Mock(halt_height=0))["summary"])


def test_a_node_that_makes_progress_may_restart(monkeypatch: pytest.MonkeyPatch) -> None:
    assert "at height 9" in catch_up(monkeypatch, [(5, 0), (5, 1), (7, 2), (9, 3)])


def test_a_stall_without_a_new_restart_is_left_to_the_next_task(monkeypatch: pytest.MonkeyPatch) -> None:
    assert "at height 5" in catch_up(monkeypatch, [(5, 1)] * 3)


def test_unreadable_blobs_give_the_node_time_and_are_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(DA, "unreadable_blobs", 2)
    summary = catch_up(monkeypatch, [(9, 0), *[(12, 0)] * 3])
    assert "at height 12" in summary and "2 unreadable blob(s)" in summary


def test_a_crash_loop_is_reported_instead_of_missing_peers(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(BackupError, match="keeps crashing at height 5: bad block"):
        catch_up(monkeypatch, [(5, 0), (5, 1), (5, 2)])


def test_root_reads_only_the_files_that_the_unit_or_the_inventory_names(monkeypatch: pytest.MonkeyPatch) -> None:
    node = {
        "home": "/srv/n",
        "signer": {"path": "/srv/n/config/signer.json"},
        "passphrase_file": "/etc/pass",
        "environment_files": ["-/srv/n/env"],
        "member_environment_files": ["-/etc/evnode-ha/chain/environment/env"],
    }
    reads = []

    def call(_action: object, module: str, arguments: dict[str, t.Any], _variables: object) -> dict[str, t.Any]:
        if module == "sequencer_info":
            return {"raw": {"home": "/srv/n", "mode": "single", "account": {"uid": 900, "user": "n", "group": "n"}}}
        reads.append((arguments["paths"], arguments.get("root_paths")))
        return {"files": [{"path": path, "present": True, "content": "YQ=="} for path in arguments["paths"]]}

    monkeypatch.setattr(restore, "call", call)
    monkeypatch.setattr(restore, "read_home", lambda *_arguments: restore.Source(None, {"node": node}, b"", [], {}))
    restore.ActionModule._read_home(mock.Mock(), "chain", {"home": "/srv/n"})
    assert reads == [
        (["/srv/n/config/evnode.yaml.backup"], []),
        (["/srv/n/config/signer.json", "/etc/pass", "/srv/n/env"], ["/etc/pass", "/srv/n/env"]),
    ]
