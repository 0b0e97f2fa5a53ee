# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a load balancer and Prometheus are told, with a node's recorded answers."""

from __future__ import annotations

import asyncio
import base64
import contextlib
import http.client
import json
import math
import os
import queue
import re
import socket
import subprocess
import sys
import threading
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import port as _port
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.history import Fork, History, HistoryRecord
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.header_hash import header_hash
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import wait_until
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import daemon as watch


@pytest.fixture
def watched(recorded_node, monkeypatch):
    monkeypatch.setattr(watch, "ask", lambda _address: RaftMember("node-1", "10.0.0.1:5001", 3, 70))

    def of(kind: str, **more: t.Any) -> watch.Watched:
        return watch.Watched("127.0.0.1", 0, recorded_node(kind).address, "10.0.0.1:5001", **more)

    return of


@pytest.fixture
def service():
    """Start services, each in a thread of its own, and tell their ports."""
    with contextlib.ExitStack() as stack:

        def start(wanted: watch.Watched, record: HistoryRecord | None = None) -> tuple[watch.Service, int]:
            service, started = watch.Service(wanted, record), queue.SimpleQueue()

            async def serve() -> None:
                stop = asyncio.Event()
                async with await service.start() as server:
                    started.put((server.sockets[0].getsockname()[1], asyncio.get_running_loop(), stop))
                    await stop.wait()

            thread = threading.Thread(target=asyncio.run, args=(serve(),))
            thread.start()
            port, loop, stop = started.get()
            stack.callback(thread.join)
            stack.callback(loop.call_soon_threadsafe, stop.set)
            return service, port

        yield start


def ask(port: int, path: str, method: str = "GET") -> tuple[int, str]:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    with contextlib.closing(connection):
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()


@pytest.fixture
def get(service):
    return lambda wanted, path, method="GET": ask(service(wanted)[1], path, method)


def test_only_who_makes_blocks_is_the_leader(watched, get, tmp_path):
    assert get(watched("raft"), "/leader") == (200, "leader\n")
    assert get(watched("raft"), "/leader", "HEAD") == (200, "")
    # Without Raft the link tells the single sequencer from a full node; there is none where nothing was migrated.
    for mode, status in (("single", 200), ("follower", 503)):
        link = tmp_path / mode
        link.symlink_to(mode)
        assert get(watched("single", switch=str(link)), "/leader")[0] == status
    assert get(watched("single", switch=str(tmp_path / "none")), "/leader")[0] == 200
    nobody = watch.Watched("127.0.0.1", 0, "127.0.0.1:1", "127.0.0.1:1")
    assert get(nobody, "/leader") == (503, "not the leader\n")
    assert get(nobody, "/else")[0] == 404


def test_metrics_have_what_the_node_does_not_tell(watched, get):
    status, text = get(watched("raft"), "/metrics")
    values = dict(line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#"))
    (chain,) = {name.partition("{")[2] for name in values if "checkpoint" not in name}
    assert status == 200
    assert values[f"evnode_ha_leader{{{chain}"] == "1"
    assert (values[f"evnode_ha_raft_term{{{chain}"], values[f"evnode_ha_raft_index{{{chain}"]) == ("3", "70")
    assert int(values[f"evnode_ha_height{{{chain}"]) > 0
    assert {name.partition("{")[0].removeprefix("evnode_ha_") for name in values} <= watch.HELP.keys()


def test_members_with_different_histories_tell_different_checkpoints(watched, monkeypatch):
    monkeypatch.setattr(watch, "_CHECKPOINT", 5)
    told = []
    for name in ("raft", "single"):
        text = watch.metrics(watched(name))
        told += [line.rsplit(" ", 1) for line in text.splitlines() if line.startswith("evnode_ha_checkpoint{")]
    (one, first), (other, second) = told
    assert first != second and all(re.search(r'height="\d*[05]"', labels) for labels in (one, other))


@pytest.mark.parametrize(
    ("history", "value"),
    [
        pytest.param(None, [], id="nothing-was-compared"),
        pytest.param(History(1, 76), ["0"], id="one-history"),
        pytest.param(History(1, 76, (Fork(70, "a", "b"), Fork(50, "c", "d"))), ["70"], id="two-forks"),
    ],
)
def test_the_newest_block_of_another_history_is_a_metric(watched, history, value):
    lines = watch.metrics(watched("raft"), history).splitlines()
    assert [line.rsplit(" ", 1)[1] for line in lines if line.startswith("evnode_ha_fork_height{")] == value


def test_the_service_compares_the_store_of_its_member(service, recorded_node):
    """A block with another time was planted below the newest one."""
    node = recorded_node("raft")
    path = "/evnode.v1.StoreService/GetBlock"
    planted = json.loads(node.find("POST", path, {"height": "75"})["body"])
    true_header = planted["block"]["header"]["header"]
    older = {**planted, "block": {**planted["block"], "header": {"header": {**true_header, "height": "74"}}}}
    parent = base64.b64encode(bytes.fromhex(header_hash(older["block"]["header"]["header"]))).decode()
    planted["block"]["header"]["header"] = {**true_header, "time": "7", "lastHeaderHash": parent}
    for height, block in (("75", planted), ("74", older)):
        node.put("POST", path, {"height": height}, {"status": 200, "body": json.dumps(block)})
    record = HistoryRecord(NodeClient(node.address))
    record.update()
    _made, port = service(watch.Watched("127.0.0.1", 0, node.address, "127.0.0.1:1"), record)
    assert re.search(r"^evnode_ha_fork_height\{.*\} 75$", ask(port, "/metrics")[1], re.MULTILINE)


def test_whether_the_guard_runs_and_where_it_was_of_no_use_are_metrics(watched, tmp_path, monkeypatch):
    monkeypatch.setattr(watch, "guard_directory", lambda unit: str(tmp_path / unit))
    settings = watched("raft")._replace(switch="/etc/evnode-ha/chain/current")
    assert "evnode_ha_guard_seconds" not in watch.metrics(settings)
    (tmp_path / "chain").mkdir()
    os.utime(tmp_path / "chain", (7, 7))
    assert re.search(r"^evnode_ha_guard_seconds\{.*\} 7.0$", watch.metrics(settings), re.MULTILINE)
    assert re.search(r"^evnode_ha_unguarded_height\{.*\} 0$", watch.metrics(settings), re.MULTILINE)
    (tmp_path / "chain" / "unguarded_height").write_text("44")
    assert re.search(r"^evnode_ha_unguarded_height\{.*\} 44$", watch.metrics(settings), re.MULTILINE)
    (tmp_path / "chain" / "cannot_kill").touch()
    assert "evnode_ha_guard_seconds" not in watch.metrics(settings)
    assert re.search(r"^evnode_ha_unguarded_height\{.*\} 44$", watch.metrics(settings), re.MULTILINE)
    (tmp_path / "chain" / "unguarded_height").write_text("none")
    with pytest.raises(HaError, match="does not contain a valid block height"):
        watch.published_height(settings, "unguarded_height")


def test_a_node_that_is_down_is_said_to_be():
    text = watch.metrics(watch.Watched("", 0, "127.0.0.1:1", "127.0.0.1:1", "127.0.0.1:1"))
    told = {line for line in text.splitlines() if not line.startswith("#")}
    assert told == {"evnode_ha_up 0", "evnode_ha_leader 0", "evnode_ha_client_up 0"}


def test_the_name_of_a_chain_stays_a_label(recorded_node):
    """Whoever answers as the node must not write metrics of its own."""
    node = recorded_node("single")
    forged = 'x"} 1\nevnode_ha_leader{chain_id="other\\'
    state = {"state": {"chainId": forged, "lastBlockHeight": "7"}}
    node.put("POST", "/evnode.v1.StoreService/GetState", {}, {"status": 200, "body": json.dumps(state)})
    text = watch.metrics(watch.Watched("", 0, node.address, "127.0.0.1:1"))
    lines = [line for line in text.splitlines() if line.startswith("evnode_ha_leader")]
    assert lines == ['evnode_ha_leader{chain_id="x\\"} 1 evnode_ha_leader{chain_id=\\"other\\\\"} 1']


RAFT_ANSWER = b"\xa0\x84\xa2ID\xa6node-1\xa4Addr\xa9a.x:50001\xa4Term\x03\xa7LastLog\x01"

SERVE = """
import resource, sys
resource.setrlimit(resource.RLIMIT_NOFILE, (128, 128))
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import daemon as watch
sys.exit(watch.main(sys.argv[1:]))
"""


def test_a_load_balancer_gets_its_answer_while_somebody_holds_more_connections_than_there_are_files(recorded_node):
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    settings = watch.Watched("127.0.0.1", port, recorded_node("raft").address, "127.0.0.1:1")
    arguments = [sys.executable, "-c", SERVE, json.dumps(settings._asdict())]
    ended = threading.Event()
    held: list[socket.socket] = []

    def hold() -> None:
        """One byte at a time, so that no connection is ever silent for long."""
        while not ended.wait(0.5):
            for connection in held:
                with contextlib.suppress(OSError):
                    connection.send(b"G")

    dripping = threading.Thread(target=hold)
    with subprocess.Popen(arguments, env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}) as process:
        try:
            assert wait_until(
                lambda: _port.connect([_port.Target("", "127.0.0.1", port)], timeout=1),
                is_open,
                timeout=60,
                interval=0.05,
            ).ok
            dripping.start()
            for _each in range(200):
                with contextlib.suppress(OSError):
                    held.append(socket.create_connection(("127.0.0.1", port), timeout=1))
            # On a busy machine its node may be late with an answer.
            assert wait_until(lambda: ask(port, "/leader")[0], lambda code: code == 200, timeout=60, interval=0.05).ok
        finally:
            ended.set()
            process.kill()
            for connection in held:
                connection.close()
    dripping.join()


def is_open(answers: t.Any) -> bool:
    return bool(answers[0]["state"] == "open")


def test_an_address_keeps_a_few_connections_and_the_newest_are_served(service, watched):
    made, port = service(watched("raft"))
    with contextlib.ExitStack() as stack:
        held = [stack.enter_context(socket.create_connection(("127.0.0.1", port))) for _each in range(50)]
        assert ask(port, "/leader") == (200, "leader\n")
        assert held[0].recv(1) == b""  # the oldest has given way
        assert len(made._connections) <= 16


def test_who_never_ends_the_request_is_cut_off(service, watched, monkeypatch):
    monkeypatch.setattr(watch, "_REQUEST_S", 0.05)
    _made, port = service(watched("raft"))
    with socket.create_connection(("127.0.0.1", port), timeout=60) as connection:
        connection.sendall(b"GET /leader HTTP/1.0\r\nHost: ")
        with contextlib.suppress(ConnectionResetError):
            assert connection.recv(1) == b""


@pytest.mark.parametrize(("fresh", "asked"), [(math.inf, 1), (-1.0, 3)], ids=["while-it-is-fresh", "later"])
def test_the_node_is_asked_once_for_all_who_ask_at_a_time(service, recorded_node, monkeypatch, fresh, asked):
    monkeypatch.setattr(watch, "_FRESH_S", fresh)
    node = recorded_node("raft")
    _made, port = service(watch.Watched("127.0.0.1", 0, node.address, "127.0.0.1:1"))
    assert {ask(port, "/leader")[0] for _each in range(3)} == {200}
    assert len(node.asked) == asked


def test_the_service_records_raft_logs_in_its_state_directory(serve, tmp_path):
    """In the directory that systemd names, and without a port for clients."""
    member = serve(RAFT_ANSWER)
    logs = {"cluster": 1, "members": {"node-1": member.address}}
    settings = watch.Watched("127.0.0.1", 0, "127.0.0.1:1", member.address, raft_logs=logs)
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), "STATE_DIRECTORY": str(tmp_path)}
    arguments = [sys.executable, "-c", SERVE, json.dumps(settings._asdict())]
    with subprocess.Popen(arguments, env=environment) as process:
        try:
            record = tmp_path / "raft-logs.json"
            assert wait_until(record.exists, bool, timeout=60, interval=0.05).ok
            assert json.loads(record.read_text())["members"]["node-1"]["index"] == 1
        finally:
            process.kill()
