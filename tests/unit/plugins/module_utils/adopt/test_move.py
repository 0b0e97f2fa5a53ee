# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a move between a container and a unit ends where the container engine fails."""

from __future__ import annotations

import dataclasses
import json
import os
import pwd
import re
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import home as adopt_home
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import move as adopt_move
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import old_process
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.record import (
    ADOPTED,
    RETURNED,
    RETURNING,
    AdoptError,
    Adoption,
    Home,
    OldProcess,
    ProcessId,
    load,
)
from tests.unit.plugins.conftest import CHAIN_USER, Commands, FakeClock

OLD = 4321
"""The account of a process in a terminal."""


@pytest.fixture
def undo(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, commands: Commands, fake_clock: FakeClock
) -> t.Callable[..., adopt_move.Move]:
    """Undo the move to a unit that has the home and no longer responds."""
    monkeypatch.setattr(adopt_move, "STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setattr(adopt_move, "UNITS", str(tmp_path))
    before, after = tmp_path / "volume" / "_data", tmp_path / "home"
    before.parent.mkdir()
    (after / "data").mkdir(parents=True)
    status = after.stat()
    old = OldProcess(
        ProcessId(1 << 30, 1), (), "c0ffee", "container seq", "seq", "127.0.0.1:1", (), "always",
        "", (), (), "", 0, 0, (),
    )  # fmt: skip
    home = Home(str(before), str(after), status.st_ino, status.st_uid, status.st_gid)
    commands.answer(["systemctl"], "ActiveState=inactive\n")
    commands.answer(["docker", "update"])

    def finish(reason: str = "") -> adopt_move.Move:
        owner = (status.st_uid, status.st_gid)
        adoption = Adoption("chain", "run", RETURNING, old, home, "data", *owner, "127.0.0.1:1", 60, (), reason=reason)
        move = adopt_move.Move(str(tmp_path), adoption, run=commands, clock=fake_clock)
        move.finish()
        return move

    return finish


def container(identity: str, source: Path) -> str:
    """The output of docker inspect."""
    return json.dumps([{"Id": identity, "Mounts": [{"Source": str(source)}]}])


def test_the_unit_gets_the_home_again_when_the_old_container_does_not_start(
    undo: t.Callable[..., adopt_move.Move], tmp_path: Path, commands: Commands
) -> None:
    commands.answer(["docker", "inspect"], container("c0ffee", tmp_path / "volume" / "_data"))
    commands.answer(["docker", "start"], rc=1, stderr="port is already allocated")
    adoption = undo().adoption
    assert adoption.phase == ADOPTED
    assert "port is already allocated" in adoption.reason
    assert adopt_home.place(adoption.home) == adopt_home.AFTER
    assert commands.starting_with("systemctl", "start")


def test_the_unit_gets_the_home_again_when_the_old_client_does_not_answer(
    undo: t.Callable[..., adopt_move.Move],
    tmp_path: Path,
    commands: Commands,
    fake_clock: FakeClock,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """That takes longer than a block may take, and no node was started meanwhile."""

    def start(*_arguments: object, **_options: object) -> None:
        fake_clock.sleep(61)
        raise AdoptError("no answer")

    monkeypatch.setattr(old_process, "start", start)
    commands.answer(["docker", "inspect"], container("c0ffee", tmp_path / "volume" / "_data"))
    adoption = undo().adoption
    assert (adoption.phase, adoption.reason) == (ADOPTED, "no answer")
    assert commands.starting_with("systemctl", "start")


def test_a_sidecar_has_to_be_in_the_clients_network(commands: Commands) -> None:
    """Compose 1 creates it elsewhere while the client does not run."""
    old = OldProcess(
        ProcessId(1 << 30, 1), (), "f00d", "container shim", "shim", "", (), "always", "", (), (), "", 0, 0, ()
    )
    client = dataclasses.replace(old, container="beef", name="container reth")
    described: dict[str, t.Any] = {"Id": "f00d", "HostConfig": {"NetworkMode": "default"}}
    commands.answer(["docker", "inspect"], json.dumps([described]))
    with pytest.raises(AdoptError, match=r"find container shim in the network of container reth. Recreate both"):
        old_process.restartable_sidecar(old, client, run=commands)
    described["HostConfig"] = {"NetworkMode": "container:beef"}
    commands.answer(["docker", "inspect"], json.dumps([described]))
    assert old_process.restartable_sidecar(old, client, run=commands) == old


def test_a_failed_move_reports_why_the_old_container_does_not_start(
    undo: t.Callable[..., adopt_move.Move], tmp_path: Path, commands: Commands
) -> None:
    """There is no working unit to fall back to."""
    commands.answer(["docker", "inspect"], container("c0ffee", tmp_path / "volume" / "_data"))
    commands.answer(["docker", "start"], rc=1, stderr="port is already allocated")
    adoption = undo("The unit made no block").adoption
    assert (adoption.phase, adoption.pause_s) == (RETURNED, None)
    assert re.match("The unit made no block.*port is already allocated", adoption.reason)


@pytest.mark.parametrize("gone", [True, False], ids=["gone", "without the home"])
def test_the_unit_keeps_running_if_no_container_mounts_the_home(
    undo: t.Callable[..., adopt_move.Move], commands: Commands, gone: bool
) -> None:
    commands.answer(["docker", "inspect"], "[]" if gone else container("beef", Path("/elsewhere")), rc=int(gone))
    adoption = undo().adoption
    assert adoption.phase == ADOPTED
    assert "up --no-start" in adoption.reason
    assert commands.starting_with("systemctl", "start")
    assert not commands.starting_with("systemctl", "stop")


def test_a_container_that_compose_has_recreated_gets_the_home(
    undo: t.Callable[..., adopt_move.Move], tmp_path: Path, commands: Commands
) -> None:
    commands.answer(["docker", "inspect", "--type=container"], rc=1)
    successor = container("beef", tmp_path / "volume" / "_data")
    commands.answer(["docker", "inspect", "--type=container", "seq"], successor)
    commands.answer(["docker", "start"])
    undo()
    assert commands.starting_with("docker", "start")[0] == ["docker", "start", "beef"]


@pytest.fixture
def terminal(
    public_dir: Path, monkeypatch: pytest.MonkeyPatch, commands: Commands, fake_clock: FakeClock
) -> t.Callable[..., adopt_move.Move]:
    """The rollback of a process from a terminal, whose binary is in its home."""
    monkeypatch.setattr(adopt_move, "STATE_DIR", str(public_dir / "state"))
    monkeypatch.setattr(adopt_move, "UNITS", str(public_dir))
    before, after, state = public_dir / "user" / ".evm", public_dir / "home", public_dir / "state"
    for directory in (before.parent, after / "bin", after / "data", state):
        directory.mkdir(parents=True)
    shutil.copy("/bin/true", after / "bin" / "evm")
    chain = pwd.getpwnam(CHAIN_USER)
    subprocess.run(["chown", "-R", f"{CHAIN_USER}:{CHAIN_USER}", after], check=True)
    commands.answer(["systemctl"], "ActiveState=active\n")
    commands.answer(["systemd-run"])

    def finish(uid: int = OLD, reason: str = "", store: str = "data", **changes: t.Any) -> adopt_move.Move:
        old = OldProcess(
            ProcessId(1 << 30, 1), (), "", "process 7", "", "127.0.0.1:1", (), "", str(before / "bin" / "evm"),
            ("evm", "--token=s3cr3t"), ("TOKEN=s3cr3t",), "/", uid, uid, (),
        )  # fmt: skip
        home = Home(str(before), str(after), after.stat().st_ino, uid, uid)
        adoption = Adoption(
            "chain", "run", RETURNING, dataclasses.replace(old, **changes), home, store, chain.pw_uid, chain.pw_gid,
            "127.0.0.1:1", 1, (), reason=reason,
        )  # fmt: skip
        move = adopt_move.Move(str(state), adoption, run=commands, clock=fake_clock)
        move.finish()
        return move

    return finish


def test_a_binary_in_the_home_is_rolled_back_with_it(
    terminal: t.Callable[..., adopt_move.Move], public_dir: Path
) -> None:
    """While the home is at the unit's path, the binary is not at its old one."""
    adoption = terminal(reason="The unit made no block").adoption
    assert adoption.phase == RETURNED
    assert (public_dir / "user" / ".evm" / "bin" / "evm").stat().st_uid == OLD
    assert "s3cr3t" not in (public_dir / "state" / "record.json").read_text()


def test_a_rollback_restores_the_owner_of_a_store_outside_the_home(
    terminal: t.Callable[..., adopt_move.Move], public_dir: Path
) -> None:
    store = public_dir / "disk"
    store.mkdir()
    shutil.chown(store, CHAIN_USER)
    terminal(reason="The unit made no block", store=str(store))
    assert store.stat().st_uid == OLD


def test_a_process_of_root_does_not_get_a_home_that_another_account_had(
    terminal: t.Callable[..., adopt_move.Move], public_dir: Path
) -> None:
    """It would follow links that were added meanwhile, so it restarts as the unit's account, if that has access."""
    chain = pwd.getpwnam(CHAIN_USER).pw_uid
    (public_dir / "user").chmod(0o700)
    adoption = terminal(uid=0).adoption
    assert adoption.phase == ADOPTED
    assert f"user {CHAIN_USER} cannot access {public_dir / 'user'}" in adoption.reason
    (public_dir / "user").chmod(0o755)
    move = terminal(uid=0)
    assert move.adoption.phase == RETURNED
    assert move.adoption.old.uid == chain
    assert (public_dir / "user" / ".evm").stat().st_uid == chain


def test_root_gets_its_home_back_from_a_unit_that_never_worked(terminal: t.Callable[..., adopt_move.Move]) -> None:
    move = terminal(uid=0, reason="The unit made no block")
    assert move.adoption.old.uid == 0
    assert Path(move.adoption.home.before).stat().st_uid == 0


def test_the_unit_is_not_stopped_if_the_home_cannot_be_rolled_back(
    terminal: t.Callable[..., adopt_move.Move], public_dir: Path, commands: Commands
) -> None:
    """The operator has since made a backup with hard links."""
    block = public_dir / "home" / "data" / "1.sst"
    block.touch()
    shutil.chown(block, CHAIN_USER)
    os.link(block, public_dir / "backup")
    adoption = terminal().adoption
    assert adoption.phase == ADOPTED
    assert f"a hard link ({block})" in adoption.reason
    assert not commands.starting_with("systemctl", "stop")


PROCESS = {"pid": 7, "started": 8}
EARLIER_PROCESS = {
    "node": PROCESS, "wrappers": [PROCESS], "container": "", "name": "process 7", "container_name": "",
    "rpc_address": "127.0.0.1:7331", "ports": [7331], "restart_policy": "", "program": "/usr/bin/evm",
    "arguments": ["evm"], "environment": ["A=b"], "directory": "/", "uid": 1000, "gid": 100, "groups": [100],
}  # fmt: skip
EARLIER_RECORD = {
    "unit": "chain", "run": "run", "phase": "adopted", "old": EARLIER_PROCESS,
    "home": {"before": "/home/chain/.evm", "after": "/var/lib/chain/home", "inode": 256, "uid": 1000, "gid": 100},
    "store": "data", "uid": 999, "gid": 999, "rpc_address": "127.0.0.1:7331", "patience_s": 61.0,
    "files": ["/var/lib/chain/jwt", "/etc/chain.env"], "stopping": True, "block": {"height": 1, "hash": "aa"},
    "reason": "", "pause_s": 2.0,
}  # fmt: skip
"""A record from the first version, which moved only the node."""


def test_the_record_of_an_earlier_version_is_read(tmp_path: Path) -> None:
    """Its move can still be undone."""
    (tmp_path / "record.json").write_text(json.dumps(EARLIER_RECORD))
    adoption = load(str(tmp_path))
    assert adoption
    assert (adoption.old.groups, adoption.old.wrappers) == ((100,), (ProcessId(7, 8),))
    assert json.loads(json.dumps(dataclasses.asdict(adoption))) == {
        **EARLIER_RECORD,
        "old": {**EARLIER_PROCESS, "engine": "docker", "started_by": ""},
        "client": None,
        "forwards": {},
        "compose_edits": {},
        "subnets": [],
        **{name: [] for name in ("compose", "compose_undo", "published", "peers")},
    }
