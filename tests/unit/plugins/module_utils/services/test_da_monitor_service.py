# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA monitor is installed on members that serve metrics, and on no others."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import (
    da_monitor_service,
    install,
    watch_service,
)
from tests.unit.plugins.conftest import Commands


@pytest.mark.parametrize("is_removed_by_port", [True, False], ids=["port 0", "rollback"])
def test_the_monitor_comes_and_goes_with_the_metrics(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, commands: Commands, is_removed_by_port: bool
) -> None:
    def named(name: str, _unit_dir: str) -> install.Service:
        return install.Service(f"{tmp_path}/{name}.pyz", f"{tmp_path}/{name}.service")

    monkeypatch.setattr(install, "named", named)
    monkeypatch.setattr(watch_service, "_OTHERS", ())
    monkeypatch.setattr(watch_service, "_await_answer", lambda *_arguments: None)
    for module in (watch_service, da_monitor_service):
        monkeypatch.setattr(module, "pack", str.encode)
    commands.answer(["systemctl"])
    profile = {
        "unit": "chain", "rpc_address": "127.0.0.1:1", "execution": None, "block_time_s": 1.0, "user": "evnode",
        "group": "chains",
    }  # fmt: skip
    me = {"name": "node-1", "node_id": "node-1", "address": "127.0.0.1", "raft_address": "127.0.0.1:2"}
    member = Member(profile, {"number": 1, "members": [me]}, "node-1", watch_port=9310)
    unit = tmp_path / "evnode-da-chain.service"

    assert f"write {unit}" in watch_service.install(member, check=False, run=commands)
    assert {"User=evnode", "Group=chains", "RuntimeDirectory=evnode-da-chain"} <= set(unit.read_text().splitlines())
    assert watch_service.install(member, check=False, run=commands) == []

    step = watch_service.install if is_removed_by_port else watch_service.remove
    assert f"remove {unit}" in step(member._replace(watch_port=0), check=False, run=commands)
    assert not list(tmp_path.glob("evnode-da-*"))
