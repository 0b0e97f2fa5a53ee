# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import fcntl
import json

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import lock
from tests.unit.plugins.conftest import write_process

OURS = {"run": "1", "controller": "a 0 10 5", "user": "operator", "host": "desk"}
THEIRS = {"run": "2", "controller": "b 0 11 6", "user": "bert", "host": "awx"}
# A connection from client port 50000 (0xC350), as the server sees it.
TCP = (
    "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
    "   0: 0100000A:0016 0200000A:C350 {state} 00000000:00000000 00:00000000 00000000     0        0 4711 1\n"
)


@pytest.fixture
def proc(tmp_path):
    """Process 30 under a shell under the sshd session; only the session has SSH_CONNECTION set."""
    root = tmp_path / "proc"
    connected = ["A=b", "SSH_CONNECTION=10.0.0.2 50000 10.0.0.1 22", ""]
    for pid, parent, environment in ((30, 20, ["PATH=/bin"]), (20, 10, ["HOME=/"]), (10, 1, connected)):
        write_process(root, pid, "sh", name="a (strange) name", parent=parent, environment=environment)
    (root / "net").mkdir()
    (root / "net" / "tcp").write_text(TCP.format(state="01"))
    return root


@pytest.fixture
def path(tmp_path):
    return str(tmp_path / "run" / "ev-node" / "lock.json")


def write_lock(path, holder, connection="10.0.0.2 50000 10.0.0.1 22"):
    lock.acquire(path, holder, proc=f"{path}.no-processes")
    record = {**lock.read(path), "connection": connection}
    with open(path, "w", encoding="utf-8") as file:
        json.dump(record, file)


def test_the_connection_is_found_behind_sudo(proc):
    assert lock.connection_of(30, str(proc)) == "10.0.0.2 50000 10.0.0.1 22"
    assert lock.connection_of(99, str(proc)) == ""


def test_a_lock_is_acquired_once_and_released_only_by_its_holder(path, proc):
    assert lock.acquire(path, OURS, proc=str(proc)) == lock.LockResult(True, {})
    assert lock.acquire(path, OURS, proc=str(proc)) == lock.LockResult(True, {})
    assert lock.release(path, THEIRS) is False
    assert lock.read(path)["user"] == "operator"
    assert lock.release(path, OURS) is True
    assert lock.read(path) == {}


def test_a_connected_run_locks_others_out(path, proc):
    write_lock(path, THEIRS)
    taken = lock.acquire(path, OURS, proc=str(proc))
    assert (taken.mine, taken.holder["user"]) == (False, "bert")
    assert lock.read(path)["run"] == "2"
    write_lock(path, {**THEIRS, "run": OURS["run"]})
    assert not lock.acquire(path, OURS, proc=str(proc)).mine


@pytest.mark.parametrize("state", ["06", "08"])
def test_the_lock_of_a_disconnected_run_is_stale(path, proc, state):
    (proc / "net" / "tcp").write_text(TCP.format(state=state))
    write_lock(path, THEIRS)
    taken = lock.acquire(path, OURS, proc=str(proc))
    assert (taken.mine, taken.holder["user"]) == (True, "bert")
    assert lock.read(path)["run"] == "1"


def test_a_lock_without_a_connection_is_held_until_taken_over(path, proc):
    write_lock(path, THEIRS, connection="")
    assert not lock.acquire(path, OURS, proc=str(proc)).mine
    assert lock.acquire(path, OURS, over=True, proc=str(proc)).mine


def test_a_corrupt_lock_is_reported(path, proc):
    lock.acquire(path, OURS, proc=str(proc))
    with open(path, "w", encoding="utf-8") as file:
        file.write("{")
    with pytest.raises(lock.LockError, match="is not JSON"):
        lock.acquire(path, OURS, proc=str(proc))


def test_waiting_for_the_guard_file_times_out(path, proc, fake_clock):
    lock.acquire(path, OURS, proc=str(proc))
    with open(f"{path}.guard", "wb") as guard:
        fcntl.flock(guard, fcntl.LOCK_EX)
        with pytest.raises(lock.LockError, match=r"still holds .*lock.json.guard after 30 s"):
            lock.acquire(path, THEIRS, proc=str(proc), clock=fake_clock)
    assert lock.read(path)["run"] == OURS["run"]
