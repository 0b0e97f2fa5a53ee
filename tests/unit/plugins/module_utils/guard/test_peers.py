# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard's requests to the other members."""

from __future__ import annotations

import concurrent.futures
import queue
import threading
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import peers
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError


@pytest.fixture
def network(monkeypatch):
    """Run each request at once, and record its calls. Every member is in term 3, at index 7."""

    def submit(_pool, function, *arguments):
        future = concurrent.futures.Future()
        future.set_result(function(*arguments))
        return future

    calls = mock.Mock()
    calls.query_member.return_value = RaftMember("node-2", "node-2:1", 3, 7)
    monkeypatch.setattr(concurrent.futures.ThreadPoolExecutor, "submit", submit)
    for name in ("query_member", "trigger_election", "time"):
        monkeypatch.setattr(peers, name, getattr(calls, name))
    return calls


ELECTION = mock.call.trigger_election("node-2:1", timeout=1.0, has_log=True)


@pytest.mark.usefixtures("network")
@pytest.mark.parametrize("addresses", [[], ["node-2:1", "node-3:1"]])
def test_the_last_indexes_arrive_with_the_next_poll(addresses):
    others = peers.Peers(addresses)
    assert others.poll_last_indexes() == {}
    assert others.poll_last_indexes() == dict.fromkeys(addresses, 7)


@pytest.mark.parametrize("delay_s", [0, -0.5])
def test_an_election_without_a_delay_takes_one_request(network, delay_s):
    peers.Peers(["node-2:1"]).request_election("node-2:1", 3, delay_s)
    assert network.mock_calls == [ELECTION]


@pytest.mark.parametrize(("term", "elections"), [(3, [ELECTION]), (2, [])])
def test_a_delayed_election_is_dropped_if_the_term_has_changed(network, term, elections):
    peers.Peers(["node-2:1"]).request_election("node-2:1", term, 0.4)
    query = mock.call.query_member("node-2:1", timeout=1.0)
    assert network.mock_calls == [mock.call.time.sleep(0.4), query, *elections]


def test_peers_report_each_response_once_and_are_not_asked_twice_at_a_time(monkeypatch) -> None:
    requests: list[tuple[str, concurrent.futures.Future[int]]] = []

    def submit(_pool: object, _query: object, address: str) -> concurrent.futures.Future[int]:
        requests.append((address, concurrent.futures.Future()))
        return requests[-1][1]

    monkeypatch.setattr(concurrent.futures.ThreadPoolExecutor, "submit", submit)
    others = peers.Peers(["fast", "down", "slow"])
    assert others.poll_last_indexes() == {}
    requests[0][1].set_result(7)
    requests[1][1].set_exception(RaftProbeError("down"))
    assert others.poll_last_indexes() == {"fast": 7}
    assert others.poll_last_indexes() == {}
    assert [address for address, _request in requests] == ["fast", "down", "slow", "fast", "down"]


def test_an_election_is_requested_while_every_peer_has_an_unanswered_query(monkeypatch) -> None:
    released, requests = threading.Event(), queue.SimpleQueue()
    monkeypatch.setattr(peers, "_query_last_index", lambda _address: released.wait(120))
    monkeypatch.setattr(peers, "trigger_election", lambda address, timeout, has_log: requests.put((address, has_log)))
    others = peers.Peers(["node-2:1", "node-3:1"])
    try:
        assert others.poll_last_indexes() == {} == others.poll_last_indexes()
        others.request_election("node-2:1", 3, 0)
        assert requests.get(timeout=30) == ("node-2:1", True)
    finally:
        released.set()
