# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What keeps a run from ending early, and from writing files that were built from an outdated reading."""

from __future__ import annotations

import base64
import json
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import config
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.incomplete_copy import CLEANUP
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import inspection, states, write_files


@pytest.fixture
def member(tmp_path):
    (tmp_path / "chain").mkdir()
    profile = {"unit": "chain", "home": "/home/chain", "db_path": "/srv/data", "rpc_address": "127.0.0.1:1"}
    return Member(profile, {}, "node-1", state_dir=str(tmp_path), run_dir=str(tmp_path))


def nft(rc):
    return lambda _argv: SimpleNamespace(rc=rc)


@pytest.mark.parametrize(
    ("name", "leftover"),
    [
        ("lock.json", "a run lock"),
        ("frozen", "a fence"),
        (f"copy{CLEANUP}", "a copy"),
        ("store-link-problem.json", "a missing store link"),
    ],
)
def test_a_file_of_an_earlier_run_is_a_leftover(member, tmp_path, name, leftover):
    assert inspection.find_leftovers(member, run=nft(1)) == []
    (tmp_path / "chain" / name).touch()
    assert inspection.find_leftovers(member, run=nft(1)) == [leftover]


def test_a_handover_and_its_closed_ports_are_leftovers(member, monkeypatch):
    monkeypatch.setattr(inspection.tools, "find", lambda name: name)
    monkeypatch.setattr(inspection, "busy", lambda _state: "in progress")
    assert inspection.find_leftovers(member, run=nft(0)) == ["a handover", "closed client ports"]


@pytest.mark.parametrize(("is_leader", "due"), [(True, []), (False, ["changed"])])
def test_only_a_followers_restart_is_due(member, monkeypatch, is_leader, due):
    monkeypatch.setattr(inspection, "restart_reason", lambda *_arguments: "changed")
    monkeypatch.setattr(inspection.NodeClient, "raft_node", lambda _node: {"is_leader": is_leader})
    assert inspection.find_due_restart(member) == due


@pytest.mark.parametrize(("process", "writes"), [("1@1", True), ("2@2", False)])
def test_files_are_written_only_if_their_reading_still_holds(member, monkeypatch, process, writes):
    on_disk, written = {"process": process, "setting_types": None}, []
    monkeypatch.setattr(config, "read", lambda _unit: on_disk)
    monkeypatch.setattr(write_files, "apply_files", lambda params, **_options: written.append(params) or ([], []))
    request = {"files": [], "based_on": {"process": "1@1", "setting_types": {"log.level": "string"}}}
    result = states.write_config(member._replace(files=base64.b64encode(json.dumps(request).encode())), False)
    assert (bool(written), result.returned) == (writes, {"files": []} if writes else {"config": on_disk})
