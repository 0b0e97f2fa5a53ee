# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The leader stops between two blocks, and a follower once the leader is gone and it has stored the last one."""

from __future__ import annotations

import threading
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.joint_stop import Head, JointStop


def node_with(read_height, *, is_leader=False):
    return mock.Mock(
        poll_height=read_height,
        raft_node=lambda: {"is_leader": is_leader},
        state=lambda: {"next_proposer": "key"},
        metadata=lambda _key: 3,
        hash_of=lambda height: f"hash-{height}",
    )


@pytest.mark.parametrize(
    ("is_leader", "election_at", "logged", "stops_at"),
    [
        pytest.param(True, 99, 0, 3.4, id="leader"),
        pytest.param(False, 3.5, 3, 3.5, id="follower"),
        pytest.param(False, 3.5, 4, 4, id="still executing"),
        pytest.param(False, 3.5, 90, 5.5, id="far behind"),
        pytest.param(False, 99, 0, 12, id="the leader is not stopped"),
    ],
)
def test_each_role_waits_for_its_turn(fake_clock, is_leader, election_at, logged, stops_at):
    node = node_with(lambda: int(fake_clock.now), is_leader=is_leader)
    JointStop(node, lambda: int(fake_clock.now >= election_at), lambda: logged, fake_clock).wait_for_turn(1.0)
    assert fake_clock.now == pytest.approx(stops_at, abs=0.05)


def test_a_silent_node_is_stopped_at_once(fake_clock):
    refuse, stop_unit = mock.Mock(side_effect=RpcError("refused", "down")), mock.Mock()
    joint = JointStop(mock.Mock(raft_node=refuse, poll_height=refuse), int, int, fake_clock)
    joint.wait_for_turn(1.0)
    assert (fake_clock.now, joint.stop(stop_unit), stop_unit.call_count) == (0, Head(), 1)


def test_a_block_that_is_stored_during_the_shutdown_counts(fake_clock):
    heights, exited = [7, 7, 8], threading.Event()

    def read_height():
        if heights:
            return heights.pop(0)
        exited.set()
        raise RpcError("refused", "down")

    assert JointStop(node_with(read_height), int, int, fake_clock).stop(lambda: exited.wait(60)) == (
        8,
        "hash-8",
        "key",
        3,
    )
