# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What keeps a run from ending early, and from writing files that were built from an outdated reading."""

from __future__ import annotations

import base64
import functools
import json
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import config, discovery
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.incomplete_copy import CLEANUP
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import file_states, inspection
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._upgrade import formats
from tests.unit.plugins.conftest import GROUP, USER, systemd_reply


@pytest.fixture
def member(tmp_path, monkeypatch):
    monkeypatch.setattr(formats, "STATE_DIR", str(tmp_path))
    formats.write_format("chain")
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


@pytest.mark.parametrize("event", [None, "restart", "edit"])
def test_files_are_written_only_if_their_reading_still_holds(member, tmp_path, monkeypatch, event):
    raft = tmp_path / "etc/chain/raft"
    raft.mkdir(parents=True)
    (raft / "args.env").write_text("")
    (raft / "evnode.yaml").write_text("log: {level: info}")
    unit = {"User": USER, "MainPID": 1}
    host = discovery.Host(run=lambda argv, **_options: systemd_reply(argv, unit))
    read = functools.partial(config.read, config_dir=str(tmp_path / "etc"), state_dir=str(tmp_path), host=host)
    monkeypatch.setattr(config, "read", read)
    # The controller's reading has the types of the settings, for which the host does not run the binary again.
    reading = {**read("chain"), "setting_types": {"log.level": "string"}}
    if event == "restart":
        unit["MainPID"] = 2
    elif event == "edit":
        (raft / "evnode.yaml").write_text("log: {level: debug}")

    target = tmp_path / "written"
    file = {"path": str(target), "content": "", "owner": USER, "group": GROUP, "mode": "0600", "parents_mode": None}
    request = base64.b64encode(json.dumps({"files": [file], "based_on": reading}).encode())
    profile = {**member.profile, "user": USER, "group": GROUP, "db_path": str(tmp_path / "data")}
    result = file_states.write_config(member._replace(profile=profile), False, files=request)
    assert target.exists() is (event is None)
    assert result.returned.get("config") == (read("chain") if event else None)


def test_records_without_a_format_number_are_a_leftover(member, tmp_path):
    (tmp_path / "chain" / "format").unlink()
    assert inspection.find_leftovers(member, run=nft(1)) == ["an upgrade of the records"]
