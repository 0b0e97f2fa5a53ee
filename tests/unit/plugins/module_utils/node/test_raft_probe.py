# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import random
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftProbeError

# Responses of hashicorp/raft v1.7.3 to this module's requests, captured on the wire.
ANSWER = bytes.fromhex(
    "a087a441646472af3132372e302e302e313a3238383632a24944a66e6f64652d31a74c6173744c6f6701ae4e6f52657472794261636b6f"
    "6666c2af50726f746f636f6c56657273696f6e03a753756363657373c2a45465726d01"
)
REFUSAL = b"\xda\x005operation not supported with current protocol version\xc0"


def test_the_response_identifies_the_member(serve):
    assert raft_probe.query_member(serve(ANSWER).address, timeout=60) == ("node-1", "127.0.0.1:28862", 1, 1)
    in_pieces = serve(*(bytes([byte]) for byte in ANSWER))
    assert raft_probe.query_member(in_pieces.address, timeout=60).node_id == "node-1"
    answer = ANSWER.replace(b"\xa6node-1", b"\xda\x00\x28" + b"n" * 40).replace(b"Log\x01", b"Log\xcd\x01\x00")
    assert raft_probe.query_member(serve(answer).address, timeout=60)[::3] == ("n" * 40, 256)


@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        pytest.param(REFUSAL, "refused the request: operation not supported", id="refusal"),
        pytest.param(b"\xa0\x80", "has no id, term or last index", id="empty-map"),
        pytest.param(b"\xa0\x81\xa2ID\xa6node-1", "has no id, term or last index", id="id-only"),
        pytest.param(b"\xa0\xc0", "something that is not Raft", id="nil"),
        pytest.param(b"\xff\xfe", "something that is not Raft", id="noise"),
        pytest.param(b"\xda\xff\xff" + b"x" * 65535, "something that is not Raft|cannot be reached", id="flood"),
        pytest.param(b"", "closed the connection", id="nothing"),
    ],
)
def test_an_invalid_response_is_an_error(serve, answer, reason):
    with pytest.raises(RaftProbeError, match=reason):
        raft_probe.query_member(serve(answer).address, timeout=60)


def test_a_closed_silent_or_slow_port_fails_by_the_deadline(serve, monkeypatch):
    with pytest.raises(RaftProbeError, match="cannot be reached"):
        raft_probe.query_member("127.0.0.1:1")
    with (
        socket.create_server(("127.0.0.1", 0)) as unresponsive,
        pytest.raises(RaftProbeError, match=r"gave no Raft answer within 0\.05 s"),
    ):
        raft_probe.query_member(f"127.0.0.1:{unresponsive.getsockname()[1]}", timeout=0.05)
    now = [1000.0]
    monkeypatch.setattr(raft_probe.time, "monotonic", lambda: now[0])

    def drip(_request):
        for byte in ANSWER:
            now[0] += 10  # each gap is shorter than the timeout
            yield bytes([byte])

    with pytest.raises(RaftProbeError, match="gave no Raft answer within 60 s"):
        raft_probe.query_member(serve(reply=drip).address, timeout=60)


def test_an_election_is_triggered_only_once_the_member_has_a_membership(serve):
    member, blank = serve(ANSWER), serve(ANSWER.replace(b"LastLog\x01", b"LastLog\x00"))
    raft_probe.trigger_election(member.address, timeout=60)
    assert member.requests[1] == b"\x03\x81\xafProtocolVersion\x03"
    with pytest.raises(RaftProbeError, match="has no membership yet"):
        raft_probe.trigger_election(blank.address, timeout=60)
    assert len(blank.requests) == 1
    raft_probe.trigger_election(member.address, timeout=60, has_log=True)
    assert member.requests[2:] == member.requests[1:2], "who has seen the log asks no more"


FORGED = b"\xa0\x85\xa7Granted\xc2\xa2ID\xa6node-1\xa4Addr\xadnode-1.x:5001\xa4Term\x03\xa7LastLog\x07"


@pytest.mark.parametrize(
    "answer",
    [
        pytest.param(FORGED.replace(b"Term\x03", b"Term\xa1x"), id="text-as-term"),
        pytest.param(FORGED.replace(b"LastLog\x07", b"LastLog\xa1x"), id="text-as-index"),
        pytest.param(FORGED.replace(b"\xa6node-1", b"\x05"), id="number-as-name"),
        pytest.param(b"\xa0" + b"\x81\xa0" * 5000, id="nested"),
        pytest.param(b"\xa0\x84\x81\xa0\xa0\xa0" + b"\xa0" * 50, id="map-as-key"),
        pytest.param(b"\xa0\xdf\xff\xff\xff\xff" + b"\xa0" * 1000, id="endless-map"),
        pytest.param(b"\xa0\x8f" + b"\xdf" * 4096, id="nested-endless-maps"),
    ],
)
def test_a_forged_response_raises_raft_probe_error(serve, answer):
    with pytest.raises(RaftProbeError):
        raft_probe.query_member(serve(answer).address, timeout=60)


def test_a_corrupt_response_raises_raft_probe_error(serve):
    rng, answer = random.Random(13), bytearray(FORGED)
    address = serve(reply=lambda _request: [bytes(answer)]).address
    for _each in range(300):
        answer[:] = FORGED
        for _change in range(rng.randint(1, 4)):
            answer[rng.randrange(len(answer))] = rng.randrange(256)
        with contextlib.suppress(RaftProbeError):
            found = raft_probe.query_member(address)
            assert isinstance(found.term, int) and found.node_id


def test_only_a_refused_connection_counts_as_a_closed_port(serve):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with pytest.raises(raft_probe.RaftPortClosedError):
            raft_probe.query_member(f"127.0.0.1:{closed.getsockname()[1]}", timeout=60)
    with pytest.raises(RaftProbeError) as error:
        raft_probe.query_member(serve(b"").address, timeout=60)
    assert error.type is RaftProbeError


def test_a_process_is_running_if_it_closes_a_connection_without_a_request():
    with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor(1) as pool:
        address = f"127.0.0.1:{server.getsockname()[1]}"
        check = pool.submit(raft_probe.check_running, address, timeout=60)
        with server.accept()[0] as connection:
            assert connection.recv(1) == b""
        check.result()
        with pytest.raises(raft_probe.RaftTimeoutError):
            raft_probe.check_running(address, timeout=0.05)  # only the kernel accepts, as for a frozen process
    with pytest.raises(raft_probe.RaftPortClosedError):
        raft_probe.check_running(address, timeout=60)
