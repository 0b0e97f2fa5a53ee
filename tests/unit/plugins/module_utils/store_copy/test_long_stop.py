# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A long checkpoint is estimated first, and gives way when the cluster needs its member."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy import checkpoint, estimate, progress
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy.archive import Directory, StoreError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import disk
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.copy_stop import StopPolicy
from tests.unit.plugins.conftest import GROUP, USER, FakeClock
from tests.unit.plugins.module_utils.execution_client.test_client import Units

SIZE = 1 << 20
PEERS = dict.fromkeys("bcde", "unused")


@pytest.fixture
def store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Directory:
    monkeypatch.chdir(tmp_path)  # a copy changes the directory
    monkeypatch.setattr(disk, "supports_reflinks", lambda _path: False)
    (tmp_path / "mdbx.dat").write_bytes(b"x" * SIZE)
    return Directory("chain", str(tmp_path), USER, GROUP)


@pytest.mark.parametrize(("downtime", "remedy"), [(False, "max_stop: 3000"), (True, "accept_downtime=3000")])
def test_a_refusal_names_a_limit_that_suffices(
    store: Directory, monkeypatch: pytest.MonkeyPatch, downtime: bool, remedy: str
) -> None:
    assert estimate._measure_speed(store.path, "mdbx.dat")
    monkeypatch.setattr(estimate, "_MEASURE_FROM_BYTES", SIZE)
    monkeypatch.setattr(estimate, "_measure_speed", lambda *_file: SIZE / 990)
    with pytest.raises(StoreError, match=remedy):
        estimate.check_source([store], StopPolicy(180, downtime))
    estimate.check_source([store], StopPolicy(3000, downtime))
    monkeypatch.setattr(disk, "supports_reflinks", lambda _path: True)
    assert estimate.check_source([store], StopPolicy(180, downtime))[0][1:] == (0, 0, 0)


def test_a_fast_sample_does_not_hide_a_long_stop(store: Directory, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(estimate, "_estimate", lambda *_store: estimate.Estimate(0, 0, 50, 1000))
    with pytest.raises(StoreError, match="accept_downtime=3000"):
        estimate.check_source([store], StopPolicy(60))
    text = estimate.describe(estimate.check_source([store], StopPolicy(180)), StopPolicy(180))
    assert "stops the node for about 50 to 1001 s" in text and "accept_downtime=3000" in text


def test_a_large_file_needs_its_space_once(store: Directory, monkeypatch: pytest.MonkeyPatch) -> None:
    capacity = disk.RESERVED_BYTES + 5 * SIZE // 2
    monkeypatch.setattr(disk, "free_bytes", lambda path: capacity - (disk.allocated_bytes(path) or 0))
    estimate.check_source([store], StopPolicy(60))
    estimate.check_target(store, 2 * SIZE)
    with pytest.raises(StoreError, match="of free disk space"):
        estimate.check_target(store, 3 * SIZE)
    capacity -= SIZE
    with pytest.raises(StoreError, match="of free disk space"):
        estimate.check_source([store], StopPolicy(60))
    capacity += SIZE
    for _pass in range(2):
        checkpoint._copy_while_running(store, 0, 600)
    estimate.check_source([store], StopPolicy(60))


@pytest.mark.parametrize(("holder", "message"), [("rollback", "taken over the run lock"), ("copy", "for a quorum")])
def test_a_member_is_stopped_only_with_the_lock_and_a_quorum(
    store: Directory, monkeypatch: pytest.MonkeyPatch, holder: str, message: str
) -> None:
    monkeypatch.setattr(checkpoint.lock, "read", lambda _path: {"run": holder})
    monkeypatch.setattr(checkpoint, "read_peers", lambda _unit: PEERS)
    monkeypatch.setattr(progress, "query_peers", lambda _peers: [RaftMember("b", "", 1)] * 2)
    units = Units(monkeypatch, "chain.service")
    with pytest.raises(StoreError, match=message):
        checkpoint.make([store], 0, StopPolicy(60, False, run="copy"), on_stall=pytest.fail, run=units)
    assert units.done == []


@pytest.mark.parametrize(
    ("interval_s", "logs_at", "reason"),
    [
        pytest.param(1, lambda s: [(1, 3 * s)] * 3, None, id="one more member down"),
        pytest.param(60, lambda s: [(1, 3 * (s // 60))] * 4, None, id="lazy"),
        pytest.param(1, lambda s: [(1, 3 * min(s, 20)) if s < 28 else (2, 3 * s)] * 4, None, id="failover"),
        pytest.param(600, lambda s: [(1, 9)] * 2, "a quorum is 3", id="quorum lost"),
        pytest.param(1, lambda s: [(1, 9)] * 4, "no block", id="stalled"),
        pytest.param(1, lambda s: [(s // 2, s)] * 4, "no block", id="only elections"),
        pytest.param(1, lambda s: [(1, 3 * s), *[(1, 9)] * 3], "no block", id="not replicated"),
    ],
)
def test_a_stall_is_detected_from_the_raft_logs(
    monkeypatch: pytest.MonkeyPatch, fake_clock: FakeClock, interval_s: int, logs_at: t.Any, reason: str | None
) -> None:
    monkeypatch.setattr(
        progress, "query_peers", lambda _peers: [RaftMember("", "", *log) for log in logs_at(int(fake_clock.now))]
    )
    monitor, found = progress.ProgressMonitor(PEERS, interval_s, fake_clock), None
    while fake_clock.now < 300 and not found:
        fake_clock.sleep(1)
        found = monitor.poll()
    assert reason in str(found) if reason else found is None
