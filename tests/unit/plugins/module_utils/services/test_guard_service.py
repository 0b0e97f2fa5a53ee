# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import shlex
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.daemon import Guarded
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import install, watch_service
from tests.unit.plugins.conftest import Commands


@pytest.fixture
def member(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, commands: Commands) -> Member:
    """The second member of three, whose services are written into a folder; forced inclusion is on."""

    def named(name: str, _unit_dir: str) -> install.Service:
        return install.Service(f"{tmp_path}/{name}.pyz", f"{tmp_path}/{name}.service")

    monkeypatch.setattr(install, "named", named)
    commands.answer(["systemctl"])
    profile = {
        "unit": "chain", "rpc_address": "127.0.0.1:1", "execution": None, "block_time_s": 1.0, "user": "evnode",
        "group": "chains", "effective": {"da.forced_inclusion_namespace": {"value": "forced"}},
    }  # fmt: skip
    members = [
        {
            "name": f"node-{number}",
            "node_id": f"{number}-2",
            "raft_address": f"10.0.0.{number}:1",
            "address": "10.0.0.2",
        }
        for number in (1, 2, 3)
    ]
    cluster = {"members": members, "number": 2, "raft_dir": "/home/chain/raft-2"}
    return Member(profile, cluster, "node-2", watch_port=0)


def test_every_watched_member_has_a_guard_with_the_rights_of_its_node(
    member: Member, tmp_path: Path, commands: Commands
) -> None:
    changes = watch_service.install(member, check=False, run=commands)
    unit = tmp_path / "evnode-guard-chain.service"
    assert f"write {unit}" in changes
    assert watch_service.install(member, check=False, run=commands) == []
    text = unit.read_text()
    assert {"User=evnode", "Group=chains", "RuntimeDirectory=evnode-guard-chain"} <= set(text.splitlines())
    command = shlex.split(text.partition("ExecStart=")[2].splitlines()[0])
    guarded = Guarded(**json.loads(command[-1]))
    assert (guarded.node_id, guarded.others) == ("2-2", ["10.0.0.1:1", "10.0.0.3:1"])
    assert guarded.raft_log == f"{member.raft_dir}/raft-log.db"


def test_the_guard_is_removed_with_the_other_service(member: Member, tmp_path: Path, commands: Commands) -> None:
    watch_service.install(member, check=False, run=commands)
    foretold = watch_service.remove(member, check=True, run=commands)
    assert len(foretold) == 6 == len(list(tmp_path.iterdir()))
    assert watch_service.remove(member, check=False, run=commands) == foretold
    assert list(tmp_path.iterdir()) == []


def test_the_packed_program_runs(member: Member, tmp_path: Path, commands: Commands) -> None:
    watch_service.install(member, check=False, run=commands)
    folder = tmp_path / "run"
    folder.mkdir()
    guarded = Guarded("2-2", str(tmp_path / "no log"), "127.0.0.1:1", "127.0.0.1:1", [], 1.0, str(folder))
    before = folder.stat().st_mtime_ns
    program: subprocess.Popen[t.Any] = subprocess.Popen(
        [sys.executable, "-I", str(tmp_path / "evnode-guard-chain.pyz"), json.dumps(guarded._asdict())]
    )
    try:
        while folder.stat().st_mtime_ns == before:
            assert program.poll() is None
    finally:
        program.kill()
        program.wait()


@pytest.mark.parametrize(("longest_interval_s", "is_lazy"), [(1.0, False), (60.0, True)])
def test_the_watch_service_is_told_whether_the_chain_is_lazy(
    member: Member, tmp_path: Path, commands: Commands, longest_interval_s: float, is_lazy: bool
) -> None:
    t.cast("dict[str, t.Any]", member.profile)["longest_interval_s"] = longest_interval_s
    watch_service.install(member, check=False, run=commands)
    text = (tmp_path / "evnode-watch-chain.service").read_text()
    command = shlex.split(text.partition("ExecStart=")[2].splitlines()[0])
    assert json.loads(command[-1])["is_lazy"] is is_lazy
