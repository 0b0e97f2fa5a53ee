# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import fcntl
import json
import os
import shutil
import stat
import subprocess
import sys

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records import lock, unfinished
from tests.unit.playbook import CHECKOUT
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


@pytest.fixture
def marker(tmp_path, monkeypatch):
    monkeypatch.setattr(unfinished.UNFINISHED, "path", lambda _directory: str(tmp_path / "unfinished.json"))
    return str(tmp_path / "unfinished.json")


def connect_from(monkeypatch, port):
    monkeypatch.setattr(lock, "connection_of", lambda *_arguments: f"10.0.0.2 {port} 10.0.0.1 22")


def repairs(path, clock):
    try:
        with lock.hold_for_repair(path, clock=clock):
            return True
    except lock.LockError:
        return False


def test_self_repair_takes_a_lock_only_ten_minutes_after_its_last_renewal(path, proc, fake_clock, monkeypatch):
    connect_from(monkeypatch, 1)
    lock.acquire(path, OURS, proc=str(proc), clock=fake_clock)
    for _renewal in range(3):
        fake_clock.sleep(599)
        assert not repairs(path, fake_clock)
        assert lock.renew(path, OURS, str(proc), fake_clock)
    fake_clock.sleep(601)
    assert lock.describe_holder(path, str(proc), fake_clock)["expires_in_s"] == 0
    assert repairs(path, fake_clock)
    assert not lock.renew(path, OURS, str(proc), fake_clock)


def test_a_lock_of_an_earlier_release_never_expires(path, proc, fake_clock):
    os.makedirs(os.path.dirname(path), mode=0o700)
    with open(path, "w", encoding="utf-8") as file:
        json.dump({**THEIRS, "since": "then", "connection": "10.0.0.2 50000 10.0.0.1 22"}, file)
    fake_clock.sleep(86400)
    assert not repairs(path, fake_clock)
    assert not lock.acquire(path, OURS, proc=str(proc), clock=fake_clock).mine
    holder = lock.describe_holder(path, str(proc), fake_clock)
    assert (holder["is_active"], holder["expires_in_s"]) == (True, None)


def test_a_connection_that_stays_open_does_not_keep_a_dead_run_alive(path, proc, fake_clock, monkeypatch):
    connect_from(monkeypatch, 50000)
    lock.acquire(path, THEIRS, proc=str(proc), clock=fake_clock)
    fake_clock.sleep(61)
    assert not lock.describe_holder(path, str(proc), fake_clock)["is_active"]
    assert not lock.acquire(path, OURS, proc=str(proc), clock=fake_clock).mine
    fake_clock.sleep(540)
    assert lock.acquire(path, OURS, proc=str(proc), clock=fake_clock).mine


def test_a_run_without_a_persistent_connection_is_active_between_renewals(path, proc, fake_clock, monkeypatch):
    connect_from(monkeypatch, 1)
    lock.acquire(path, THEIRS, proc=str(proc), clock=fake_clock)
    connect_from(monkeypatch, 2)
    lock.renew(path, THEIRS, str(proc), fake_clock)
    fake_clock.sleep(59)
    assert not lock.acquire(path, OURS, proc=str(proc), clock=fake_clock).mine
    fake_clock.sleep(2)
    assert lock.acquire(path, OURS, proc=str(proc), clock=fake_clock).mine


@pytest.mark.parametrize("was_taken", [False, True])
def test_a_renewal_restores_the_lock_after_a_reboot_unless_it_had_another_holder(path, proc, was_taken):
    lock.acquire(path, OURS, proc=str(proc))
    shutil.rmtree(os.path.dirname(path))
    if was_taken:
        lock.acquire(path, THEIRS, proc=str(proc))
        lock.release(path, THEIRS)
    assert lock.renew(path, OURS, str(proc)) is not was_taken
    assert lock.read(path).get("run") == (None if was_taken else OURS["run"])


def test_the_announcement_of_a_dead_backup_expires_like_a_lock(path, proc, fake_clock):
    lock.announce_backup(path, OURS, 86400, fake_clock)
    fake_clock.sleep(599)
    assert not repairs(path, fake_clock)
    assert lock.describe_holder(path, str(proc), fake_clock)["is_active"] is False
    fake_clock.sleep(2)
    assert repairs(path, fake_clock)


def test_an_unfinished_change_suspends_self_repair_without_a_lock(path, marker, fake_clock):
    unfinished.begin("ev-node", ["binary"], "1")
    unfinished.begin("ev-node", ["binary", "settings"], "2")
    unfinished.revert("ev-node", ["binary", "settings"], "2")
    assert lock.find_suspension(path) == "the upgrade that run 1 began is unfinished"
    assert not repairs(path, fake_clock)
    unfinished.finish("ev-node", ["binary"])
    assert repairs(path, fake_clock)
    assert not os.path.exists(marker)


def test_the_watch_service_can_read_the_lock_but_not_block_it(path, proc):
    os.makedirs(os.path.dirname(path), mode=0o700)
    lock.acquire(path, OURS, proc=str(proc))
    modes = [stat.S_IMODE(os.stat(each).st_mode) for each in (os.path.dirname(path), path, f"{path}.guard")]
    assert modes == [0o711, 0o644, 0o600]


STEP = """
import sys, time
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records import lock
with lock.register_step(sys.argv[1], "2"):
    try:
        print("registered", flush=True)
        with lock.abortable():
            time.sleep(600)
    except lock.LockError as exc:
        print(exc.message, flush=True)
"""


def test_a_take_over_aborts_the_registered_step_and_waits_for_it(path, proc):
    write_lock(path, THEIRS)
    environment = {**os.environ, "PYTHONPATH": str(CHECKOUT / "collections")}
    with subprocess.Popen([sys.executable, "-c", STEP, path], stdout=subprocess.PIPE, env=environment) as step:
        assert step.stdout.readline() == b"registered\n"
        lock.abort_step(lock.acquire(path, OURS, over=True, proc=str(proc)).holder)
        assert step.poll() == 0
        assert b"has taken over the run lock" in step.stdout.read()
    with pytest.raises(lock.LockError, match="taken over"), lock.register_step(path, THEIRS["run"]):
        pass
