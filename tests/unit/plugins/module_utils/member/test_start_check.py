# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The check before each start of a node, with the record that the guard keeps for it."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.config import GuardConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.progress_record import ProgressRecord
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import start_check
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_writer import arguments_file
from tests.unit.plugins.module_utils.raft_log import SEALED_LOG, write_raft_files


class Host:
    """A sealed member in Raft mode, whose paths have spaces and characters that a shell would expand."""

    def __init__(self, root: Path) -> None:
        self.raft, self.store, self.record = root / "raft $x *", root / "data.store", root / "raft-progress"
        self.config, self.link = root / "etc", root / "etc/chain/current"
        for directory in (self.raft, self.store / "testapp", self.config / "chain/raft"):
            directory.mkdir(parents=True)
        self.link.symlink_to("raft")
        self.set_arguments(f"--evnode.raft.raft_dir={self.raft}", f"--evnode.db_path={self.store}")
        write_raft_files(self.raft, log=3, votes=3)
        self.height, self.pid = 0, 100
        config = GuardConfig("a", str(self.raft / "raft-log.db"), "", "", [], 1.0, "", mode_link=str(self.link))
        self.guard = ProgressRecord(config, str(self.record), lambda: self.height, lambda: self.pid)

    def set_arguments(self, *flags: str) -> None:
        (self.config / "chain/raft/args.env").write_text(arguments_file(["start", *flags]))

    def run_until(self, *, log: int, votes: int, height: int = 42) -> None:
        write_raft_files(self.raft, log=log, votes=votes)
        self.height = height
        self.guard.poll()

    def accept_new_log(self) -> None:
        start_check.accept_new_log("chain", Account(os.geteuid(), os.getegid()), str(self.raft))

    def refusal(self, default: str = "/raft of an earlier cluster") -> str | None:
        owner = Account(os.geteuid(), os.getegid())
        refusal = start_check.find_refusal("chain", owner, default, str(self.config))
        return refusal and refusal["found"] + " (rebuild)" * refusal["needs_rebuild"]


@pytest.fixture
def host(tmp_path, monkeypatch):
    monkeypatch.setattr(start_check, "progress_path", lambda _unit: str(tmp_path / "raft-progress"))
    return Host(tmp_path)


def test_a_member_that_was_just_sealed_starts(host):
    (host.raft / "raft-log.db").write_bytes(SEALED_LOG)
    host.guard.poll()
    assert host.refusal() is None and not host.record.exists()


@pytest.mark.parametrize("later", [0, 1, 1000])
@pytest.mark.parametrize("log", [500, 501, 2**40])
def test_a_member_with_intact_state_starts(host, log, later):
    host.run_until(log=log, votes=9)
    write_raft_files(host.raft, log=log + later, votes=9 + later)
    assert host.refusal() is None


@pytest.mark.parametrize("has_record", [True, False])
@pytest.mark.parametrize("left", [None, [], ["lost+found"]])
def test_a_missing_or_empty_directory_is_refused(host, left, has_record):
    host.run_until(log=500, votes=9, height=42 * has_record)
    shutil.rmtree(host.raft)
    for name in [] if left is None else ["", *left]:
        (host.raft / name).mkdir()
    host.guard.poll()
    history = " (its Raft log had reached block 42)" * has_record
    assert host.refusal() == f"an empty or missing Raft directory, {host.raft}{history}"


@pytest.mark.parametrize(("log", "votes", "name"), [(499, 9, "log"), (3, 3, "log"), (500, 8, "stable")])
def test_an_older_copy_is_refused_also_after_the_guard_has_seen_it(host, log, votes, name):
    host.run_until(log=500, votes=9)
    host.pid = 101
    host.run_until(log=log, votes=votes, height=7)
    assert host.refusal() == (
        f"an older copy of its Raft file {host.raft}/raft-{name}.db (its Raft log had reached block 42)"
    )


@pytest.mark.parametrize("name", ["raft-log.db", "raft-stable.db"])
@pytest.mark.parametrize(
    ("content", "found"),
    [
        (None, "lost its Raft file"),
        (b"", "lost its Raft file"),
        (b"x", "cannot be read"),
        (b"x" * 9000, "cannot be read"),
    ],
)
def test_a_lost_or_damaged_file_is_refused(host, name, content, found):
    host.run_until(log=500, votes=9)
    (host.raft / name).unlink()
    if content is not None:
        (host.raft / name).write_bytes(content)
    host.guard.poll()
    assert found in host.refusal() and name in host.refusal()


def test_a_refusal_has_the_height_for_a_forced_rollback(host):
    host.run_until(log=500, votes=9)
    shutil.rmtree(host.raft)
    owner = Account(os.geteuid(), os.getegid())
    assert start_check.find_refusal("chain", owner, "/", str(host.config))["logged_height"] == 42


def test_files_that_a_node_has_created_without_the_membership_are_refused(host):
    write_raft_files(host.raft, log=2, votes=2)
    assert "an older copy" in host.refusal()


@pytest.mark.parametrize("content", ["", "500\n", "500 9 x\n", "-1 9 42\n", "$(false) 9 42\n", "\0" * 9])
def test_a_damaged_record_is_refused_until_the_node_is_seen_running(host, content):
    host.record.write_text(content)
    host.pid = 0
    host.run_until(log=500, votes=9)
    assert host.refusal() == f"a damaged record of its Raft state, {host.record}"
    host.pid = 100
    host.guard.poll()
    assert host.refusal() is None


def test_an_empty_store_is_refused_only_while_the_guard_could_not_stop_such_a_leader(host):
    (host.store / "testapp").rmdir()
    assert host.refusal() == f"an empty or missing block store, {host.store} (rebuild)"
    host.run_until(log=500, votes=9)
    assert host.refusal() is None


@pytest.mark.parametrize("mode", ["single", "follower"])
def test_a_node_without_raft_is_not_checked_or_recorded(host, mode):
    host.link.unlink()
    host.link.symlink_to(mode)
    host.run_until(log=500, votes=9)
    shutil.rmtree(host.raft)
    assert host.refusal() is None and not host.record.exists()


def test_arguments_of_an_earlier_release_have_no_directory(host):
    host.set_arguments()
    assert host.refusal(default=str(host.raft)) is None
    assert "/elsewhere" in host.refusal(default="/elsewhere")


def test_a_new_seal_is_accepted_once_the_record_is_deleted(host):
    host.run_until(log=500, votes=9)
    write_raft_files(host.raft, log=3, votes=3)
    host.accept_new_log()
    assert host.refusal() is None
    host.run_until(log=20, votes=4)
    assert host.refusal() is None and host.record.read_text() == "20 4 42\n"


def test_a_replaced_log_is_refused_in_spite_of_its_higher_transaction_ids(host, tmp_path):
    for earlier in (tmp_path / "first", tmp_path / "second"):
        host.run_until(log=9000, votes=40)
        shutil.copytree(host.raft, earlier)
        write_raft_files(host.raft, log=3, votes=3)
        host.accept_new_log()
        host.run_until(log=600, votes=8)
        assert host.refusal() is None
    for earlier in (tmp_path / "first", tmp_path / "second"):
        shutil.rmtree(host.raft)
        earlier.rename(host.raft)
        assert "a Raft log that was replaced since" in host.refusal()


def test_a_member_that_has_lost_both_directories_needs_a_rebuild(host):
    host.run_until(log=500, votes=9)
    shutil.rmtree(host.raft)
    shutil.rmtree(host.store)
    assert host.refusal().endswith("(its Raft log had reached block 42) (rebuild)")


@pytest.mark.parametrize(("pid", "starts"), [(101, True), (100, False), (0, False)])
def test_only_a_new_process_may_convert_the_log_to_another_file(host, pid, starts):
    host.run_until(log=500, votes=9)
    (host.raft / "raft-log.db").rename(host.raft / "raft-new.db")
    host.pid = pid
    host.guard.poll()
    assert (host.refusal() is None) == starts


def test_a_transaction_is_flushed_before_it_is_recorded(host, monkeypatch):
    flushed = []
    monkeypatch.setattr(os, "fdatasync", lambda fd: flushed.append((os.fstat(fd).st_ino, host.record.exists())))
    host.run_until(log=500, votes=9)
    assert flushed == [((host.raft / name).stat().st_ino, False) for name in ("raft-log.db", "raft-stable.db")]
    host.guard.poll()
    assert len(flushed) == 2
