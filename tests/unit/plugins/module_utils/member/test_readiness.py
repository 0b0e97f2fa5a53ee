# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A healthy member is not stopped if its restart would fail, and the error says what is missing."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import readiness
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_writer import arguments_file
from tests.unit.plugins.conftest import GROUP, USER, Commands
from tests.unit.plugins.module_utils.raft_log import write_raft_files

FILES = ("program", "config/signer.json", "passphrase", "config/genesis.json", "config/node_key.json")


@pytest.fixture
def member(tmp_path: Path) -> Member:
    for path in (*(f"home/{name}" for name in FILES), "etc/chain/raft/args.env", "etc/chain/raft/evnode.yaml"):
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).touch(mode=0o700)
    for directory in ("home/data", "raft"):
        (tmp_path / directory).mkdir()
    write_raft_files(tmp_path / "raft", log=3, votes=3)
    (tmp_path / "etc/chain/raft/args.env").write_text(arguments_file(["start"]))
    home = tmp_path / "home"
    profile: dict[str, t.Any] = {
        "unit": "chain", "user": USER, "group": GROUP, "home": str(home), "binary": str(home / "program"),
        "signer": {"path": str(home / "config/signer.json")}, "passphrase_file": str(home / "passphrase"),
        "db_path": str(home / "data"), "jwt_file": None,
    }  # fmt: skip
    me = {"name": "node-2", "node_id": "node-2", "address": "10.0.0.2"}
    return Member(
        profile, {"raft_dir": str(tmp_path / "raft"), "members": [me]}, "node-2", config_dir=str(tmp_path / "etc")
    )


@pytest.fixture
def host(commands: Commands) -> Commands:
    commands.answer(["systemctl", "show"])
    commands.answer(["ip"], '[{"addr_info": [{"local": "127.0.0.1"}, {"local": "10.0.0.2"}]}]')
    return commands


def test_a_member_that_can_start(member: Member, host: Commands) -> None:
    readiness.require_ready(member, run=host)


@pytest.mark.parametrize(
    ("path", "part"),
    [
        ("home/config/signer.json", "the signing key is missing at"),
        ("home/program", "the binary is missing at"),
        ("etc/chain/raft/args.env", "repair -i INVENTORY to restore it"),
    ],
)
def test_a_missing_file_is_reported(member: Member, host: Commands, tmp_path: Path, path: str, part: str) -> None:
    (tmp_path / path).unlink()
    with pytest.raises(readiness.NotReadyError, match=f"node-2 was not restarted, .*{part}"):
        readiness.require_ready(member, run=host)


def test_an_address_that_the_host_no_longer_has_is_reported(member: Member, commands: Commands) -> None:
    commands.answer(["systemctl", "show"])
    commands.answer(["ip"], '[{"addr_info": [{"local": "10.0.0.9"}]}]')
    with pytest.raises(readiness.NotReadyError, match=r"this host does not have the address 10\.0\.0\.2 of node-2"):
        readiness.require_ready(member, run=commands)


def test_a_running_member_is_not_stopped_if_its_unit_would_refuse_to_start_it(
    member: Member, host: Commands, tmp_path: Path
) -> None:
    (tmp_path / "raft/raft-log.db").unlink()
    with pytest.raises(readiness.NotReadyError, match=r"it has lost its Raft file \S+/raft-log\.db"):
        readiness.require_ready(member, run=host)
