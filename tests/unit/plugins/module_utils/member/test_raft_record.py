# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import json
import os
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import raft_record
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.raft_record import RaftLogs, RaftRecord
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.files import FileError

LOGS = RaftLogs(3, {"node-1-3": "10.0.0.1:5001", "node-2-3": "10.0.0.2:5001"})


class Members(dict[str, RaftMember]):
    """The reachable members, by Raft address."""

    def ask(self, address: str) -> RaftMember:
        if address not in self:
            raise RaftProbeError(f"{address} cannot be reached")
        return self[address]

    def put(self, node_id: str, index: int, address: str = "") -> None:
        address = address or LOGS.members[node_id]
        self[address] = RaftMember(node_id, address, 7, index)


@pytest.fixture
def members(monkeypatch: pytest.MonkeyPatch) -> Members:
    answering = Members()
    monkeypatch.setattr(raft_record, "query_member", answering.ask)
    return answering


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    """The state directory that systemd creates for the watch service of the unit ``chain``."""
    path = tmp_path / raft_record.state_directory("chain")
    path.mkdir()
    return path


def highest(directory: Path) -> dict[str, int]:
    return raft_record.highest_indexes("chain", str(directory.parent))


def test_the_highest_index_of_each_member_is_kept(members: Members, directory: Path) -> None:
    record = RaftRecord(str(directory), LOGS, now=lambda: 1766375000.9)
    members.put("node-1-3", 1234)
    record.update()
    assert json.loads((directory / "raft-logs.json").read_text()) == {
        "cluster": 3,
        "members": {"node-1-3": {"index": 1234, "at": 1766375000}},
    }
    members.put("node-1-3", 7)  # restored from a backup
    members.put("node-2-3", 1240)
    record.update()
    assert highest(directory) == {"node-1-3": 1234, "node-2-3": 1240}
    # The service restarts, for example after a reboot.
    members.put("node-2-3", 8)
    RaftRecord(str(directory), LOGS).update()
    assert highest(directory) == {"node-1-3": 1234, "node-2-3": 1240}


def test_the_record_is_written_only_when_an_index_has_changed(members: Members, directory: Path) -> None:
    record = RaftRecord(str(directory), LOGS)
    members.put("node-1-3", 5)
    record.update()
    path = directory / "raft-logs.json"
    path.unlink()
    record.update()
    assert not path.exists()
    members.put("node-1-3", 6)
    record.update()
    assert highest(directory) == {"node-1-3": 6}


def test_a_new_cluster_starts_a_new_record(members: Members, directory: Path) -> None:
    members.put("node-1-3", 900)
    RaftRecord(str(directory), LOGS).update()
    address = LOGS.members["node-1-3"]
    members.put("node-1-4", 2, address)
    RaftRecord(str(directory), RaftLogs(4, {"node-1-4": address})).update()
    assert highest(directory) == {"node-1-4": 2}


def test_the_index_of_a_member_of_another_cluster_is_not_recorded(members: Members, directory: Path) -> None:
    members.put("node-1", 5000, LOGS.members["node-1-3"])
    RaftRecord(str(directory), LOGS).update()
    assert highest(directory) == {}


def test_a_full_disk_keeps_the_last_record_and_is_reported(
    members: Members, directory: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    record = RaftRecord(str(directory), LOGS)
    members.put("node-1-3", 5)
    record.update()
    members.put("node-1-3", 6)

    def fail(_descriptor: int) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    with monkeypatch.context() as full:
        full.setattr(os, "fsync", fail)
        with pytest.raises(FileError, match="No space left"):
            record.update()
    assert highest(directory) == {"node-1-3": 5}
    record.update()
    assert highest(directory) == {"node-1-3": 6}


@pytest.mark.parametrize(
    "content",
    ["", "{", "[]", "7", '{"cluster": 3}', '{"cluster": 3, "members": {"a": 5}}', '{"cluster": 3, "members": []}'],
)
def test_a_corrupt_record_counts_as_empty(members: Members, directory: Path, content: str) -> None:
    (directory / "raft-logs.json").write_text(content)
    assert highest(directory) == {}
    members.put("node-1-3", 5)
    RaftRecord(str(directory), LOGS).update()
    assert highest(directory) == {"node-1-3": 5}


def test_without_a_record_there_is_no_index(tmp_path: Path) -> None:
    assert raft_record.highest_indexes("chain", str(tmp_path)) == {}


def test_the_record_is_in_the_services_state_directory(directory: Path) -> None:
    assert raft_record.record_path("chain", str(directory.parent)) == str(directory / "raft-logs.json")
    assert raft_record.record_path("chain").startswith("/var/lib/evnode-watch-chain/")


def test_root_does_not_follow_a_link_of_the_watch_service(directory: Path) -> None:
    (directory.parent / "other").write_text('{"cluster": 3, "members": {"a": {"index": 5, "at": 1}}}')
    (directory / "raft-logs.json").symlink_to(directory.parent / "other")
    assert highest(directory) == {}
