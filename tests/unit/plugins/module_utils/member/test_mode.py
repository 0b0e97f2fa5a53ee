# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import shutil
import subprocess
import time
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import mode
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.conftest import CHAIN_USER
from tests.unit.plugins.module_utils.raft_log import SEALED_LOG

if t.TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path


@pytest.fixture
def config(tmp_path: Path) -> str:
    for name in ("single", "raft"):
        directory = tmp_path / "chain" / name
        directory.mkdir(parents=True)
        (directory / "args.env").write_text("EVNODE_HA_ARGS=start\n")
        (directory / "evnode.yaml").write_text("")
    return str(tmp_path)


def test_the_mode_is_a_relative_link_that_supports_check_mode_and_removal(config: str) -> None:
    link = mode.link_path(config, "chain")
    assert mode.current(config, "chain") == "absent"
    assert mode.switch(config, "chain", "single") == (True, "absent", "single")
    assert mode.switch(config, "chain", "raft", check=True) == (True, "single", "raft")
    assert mode.current(config, "chain") == "single"
    assert mode.switch(config, "chain", "raft") == (True, "single", "raft")
    assert mode.switch(config, "chain", "raft").changed is False
    assert os.readlink(link) == "raft"
    assert mode.switch(config, "chain", "absent").changed is True
    assert not os.path.lexists(link)
    assert mode.switch(config, "chain", "absent").changed is False


def test_removing_the_link_survives_a_power_cut(config: str, monkeypatch: pytest.MonkeyPatch) -> None:
    link, on_disk = mode.link_path(config, "chain"), []
    mode.switch(config, "chain", "raft")
    monkeypatch.setattr(os, "fsync", lambda fd: on_disk.append((os.fstat(fd).st_ino, os.path.lexists(link))))
    mode.switch(config, "chain", "absent")
    assert (os.stat(os.path.dirname(link)).st_ino, False) in on_disk


def test_a_mode_without_its_files_is_refused_and_the_old_one_stays(config: str) -> None:
    mode.switch(config, "chain", "single")
    os.unlink(os.path.join(config, "chain", "raft", "args.env"))
    with pytest.raises(mode.ModeError, match=r"raft/args\.env.*Run the config stage"):
        mode.switch(config, "chain", "raft")
    assert mode.current(config, "chain") == "single"


def test_a_member_keeps_the_number_of_its_cluster(config: str, tmp_path: Path) -> None:
    (tmp_path / "state" / "chain").mkdir(parents=True)
    mode.switch(config, "chain", "raft", state_dir=str(tmp_path / "state"), cluster=3)
    number = tmp_path / "state" / "chain" / "cluster"
    assert (number.read_text(), number.stat().st_mode & 0o777) == ("3\n", 0o644)


def test_an_unset_mode_is_distinguished_from_a_lost_one(config: str, tmp_path: Path) -> None:
    state = tmp_path / "state"
    (state / "chain" / "original").mkdir(parents=True)

    def seen(*, exists: bool = True) -> str:
        return mode.detect(config, "chain", exists=exists, state_dir=str(state))

    assert (seen(), seen(exists=False)) == ("unmanaged", "absent")
    (state / "chain" / "cluster").write_text("2\n")
    assert seen() == "unmanaged", "it was a member, and its files are back"
    (state / "chain" / "original" / mode.ORIGINAL).touch()
    assert seen() == "lost"
    (state / "chain" / "cluster").unlink()
    assert seen() == "unmanaged", "it was prepared, and never a member"
    mode.switch(config, "chain", "single")
    assert seen() == "single"


def test_an_unexpected_entry_at_the_links_path_is_reported(config: str) -> None:
    link = mode.link_path(config, "chain")
    os.symlink("/etc", link)
    with pytest.raises(mode.ModeError, match="points at /etc"):
        mode.current(config, "chain")
    os.unlink(link)
    os.mkdir(link)
    with pytest.raises(mode.ModeError, match="must be a symbolic link"):
        mode.switch(config, "chain", "single")


def test_raft_mode_is_refused_on_an_incomplete_store_copy(config: str, tmp_path: Path) -> None:
    state = tmp_path / "state"
    (state / "chain").mkdir(parents=True)
    (state / "chain" / ".copying").write_text('{"/srv/chain/data": {"phase": "warm", "from": "10.0.0.1"}}')
    with pytest.raises(mode.ModeError, match=r"/srv/chain/data.*never verified"):
        mode.switch(config, "chain", "raft", state_dir=str(state))
    assert mode.current(config, "chain") == "absent"
    assert mode.switch(config, "chain", "single", state_dir=str(state)).changed is True
    (state / "chain" / ".copying").unlink()
    assert mode.switch(config, "chain", "raft", state_dir=str(state)).changed is True


def test_a_member_without_a_raft_log_does_not_join(config: str, tmp_path: Path) -> None:
    log = tmp_path / "raft-log.db"
    with pytest.raises(mode.ModeError, match="has no Raft log with the membership"):
        mode.switch(config, "chain", "raft", raft_dir=str(tmp_path))
    log.write_bytes(SEALED_LOG)
    assert mode.switch(config, "chain", "raft", raft_dir=str(tmp_path)).changed
    log.unlink()
    assert not mode.switch(config, "chain", "raft", raft_dir=str(tmp_path)).changed


def test_a_node_whose_binary_was_replaced_is_restarted(config: str, tmp_path: Path) -> None:
    mode.switch(config, "chain", "raft")
    binary = tmp_path / "sleep"
    shutil.copy(shutil.which("sleep") or "sleep", binary)
    with subprocess.Popen([str(binary), "60"]) as node:
        started = int(time.clock_gettime(time.CLOCK_MONOTONIC) * 1e6) + 1
        facts = f"ActiveState=active\nExecMainStartTimestampMonotonic={started}\nMainPID={node.pid}\n"

        def reason() -> str:
            return mode.restart_reason(config, "chain", "raft", run=lambda argv, **_kwargs: Result(0, facts, ""))

        before = reason()
        binary.unlink()
        after = reason()
        node.kill()
    assert (before, after) == ("", "its binary was replaced since the node started")


def test_the_raft_log_is_read_as_the_nodes_account(
    config: str, public_dir: Path, as_chain: Callable[..., None]
) -> None:
    raft, secret = public_dir / "raft", public_dir / "raft-log.db"
    secret.write_bytes(SEALED_LOG)
    secret.chmod(0o600)
    raft.mkdir()
    shutil.chown(raft, CHAIN_USER, CHAIN_USER)
    as_chain(["ln", "-s", secret, raft / "raft-log.db"])
    owner = account(CHAIN_USER, CHAIN_USER)
    with pytest.raises(HaError, match="Permission denied"):
        mode.switch(config, "chain", "raft", raft_dir=str(raft), owner=owner)
    shutil.chown(secret, CHAIN_USER, CHAIN_USER)
    assert mode.switch(config, "chain", "raft", raft_dir=str(raft), owner=owner).changed


@pytest.mark.parametrize(
    ("state", "uptime_s", "is_marked"), [("active", 0, True), ("active", 3600, False), ("failed", 0, False)]
)
def test_only_a_node_that_started_after_the_given_time_is_marked_for_a_restart(
    tmp_path: Path, state: str, uptime_s: int, is_marked: bool
) -> None:
    path = tmp_path / "chain/raft/evnode.yaml"
    path.parent.mkdir(parents=True)
    path.touch()
    os.utime(path, (0, 0))
    started = int((time.clock_gettime(time.CLOCK_MONOTONIC) - uptime_s) * 1e6)
    facts = f"ActiveState={state}\nExecMainStartTimestampMonotonic={started}\n"
    mode.require_restart(str(tmp_path), "chain", time.time() - 60, run=lambda _argv, **_kwargs: Result(0, facts, ""))
    assert (path.stat().st_mtime > 0) is is_marked


@pytest.mark.parametrize(("content", "number"), [(None, 0), ("damaged", 0), ("2\n", 2)])
def test_a_host_without_a_readable_cluster_number_was_in_no_cluster(tmp_path: Path, content, number: int) -> None:
    if content:
        (tmp_path / "chain").mkdir()
        (tmp_path / "chain/cluster").write_text(content)
    assert mode.cluster_number("chain", state_dir=str(tmp_path)) == number
