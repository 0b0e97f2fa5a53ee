# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When the watch service may trigger elections."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records.node import RAFT_STATE, RaftState
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import arming, leader
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.arming import ArmedDuty
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig

FIRST, FINAL = (RAFT_STATE.encode(RaftState(is_final, 60, False, 1)).decode() for is_final in (False, True))


class Host:
    def __init__(self, directory, **options):
        self.link, self.record = directory / "current", directory / "raft" / "raft-state.json"
        self.record.parent.mkdir()
        self.create = mock.Mock()
        config = WatchConfig("", 0, "", "", switch=str(self.link), raft_logs={"cluster": 1})
        self.duty = ArmedDuty(config, self.create, **options)

    def is_armed(self, mode, record):
        self.link.unlink(missing_ok=True)
        if mode:
            self.link.symlink_to(mode)
        if record is not None:
            self.record.write_text(record)
        self.create.return_value.poll.reset_mock()
        self.duty.poll()
        self.duty.poll()
        return self.create.return_value.poll.called


def test_only_finalize_arms_it_in_each_cluster(tmp_path):
    host = Host(tmp_path)
    for clusters in (1, 2):
        assert not host.is_armed("single", FIRST)
        assert not host.is_armed("raft", FIRST)
        assert host.is_armed("raft", FINAL)
        assert not host.is_armed("follower", FINAL)
        assert host.create.call_count == clusters


@pytest.mark.parametrize("record", [None, "{", "[]", "{}"])
def test_a_member_without_a_valid_record_is_armed(tmp_path, record):
    assert Host(tmp_path).is_armed("raft", record)


@pytest.mark.parametrize("serves_raft", [False, True])
def test_without_a_mode_link_the_raft_port_decides(tmp_path, monkeypatch, serves_raft):
    monkeypatch.setattr(leader, "_serves_raft", lambda _config: serves_raft)
    assert Host(tmp_path).is_armed(None, FINAL) is serves_raft


@pytest.mark.parametrize("from_first_block", [False, True])
def test_a_block_in_the_raft_log_arms_the_stalled_leader_check(tmp_path, monkeypatch, from_first_block):
    monkeypatch.setattr(arming, "guard_directory", lambda _unit: str(tmp_path))
    host = Host(tmp_path, from_first_block=from_first_block)
    assert not host.is_armed("raft", FIRST)
    (tmp_path / "logged_height").write_text("41")
    assert not host.is_armed("single", FIRST)
    assert host.is_armed("raft", FIRST) is from_first_block
    (tmp_path / "logged_height").write_text("0")
    assert not host.is_armed("raft", FIRST)
