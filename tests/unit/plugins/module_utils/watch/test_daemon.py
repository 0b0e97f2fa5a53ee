# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The watch service's HTTP responses, based on recorded responses of a node."""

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
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import guard_state
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.history import Fork, History, HistoryRecord
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.header_hash import header_hash
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.http_client import request
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.service_probe import PADDING
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import wait_until
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import http_server, link_probe, metrics
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig


@pytest.fixture
def make_config(recorded_node, monkeypatch):
    member = RaftMember("node-1", "10.0.0.1:5001", 3, 70)
    monkeypatch.setattr(metrics, "query_member", lambda _address, **_timeout: member)

    def of(kind: str, **more: t.Any) -> WatchConfig:
        return WatchConfig("127.0.0.1", 0, recorded_node(kind).address, "10.0.0.1:5001", **more)

    return of


@pytest.fixture
def service():
    """Start services, each in a thread of its own, and return their ports."""
    with contextlib.ExitStack() as stack:

        def start(config: WatchConfig, record: HistoryRecord | None = None) -> tuple[http_server.HttpServer, int]:
            service, started = http_server.HttpServer(config, record), queue.SimpleQueue()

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
    return lambda config, path, method="GET": ask(service(config)[1], path, method)


def test_only_the_block_producer_is_reported_as_leader(make_config, get, tmp_path):
    assert get(make_config("raft"), "/leader") == (200, "leader\n")
    assert get(make_config("raft"), "/leader", "HEAD") == (200, "")
    # Without Raft the mode link distinguishes the single sequencer from a full node. An unmigrated host has none.
    for mode, status in (("single", 200), ("follower", 503)):
        link = tmp_path / mode
        link.symlink_to(mode)
        assert get(make_config("single", switch=str(link)), "/leader")[0] == status
    assert get(make_config("single", switch=str(tmp_path / "none")), "/leader")[0] == 200
    nobody = WatchConfig("127.0.0.1", 0, "127.0.0.1:1", "127.0.0.1:1")
    assert get(nobody, "/leader") == (503, "not the leader\n")
    assert get(nobody, "/else")[0] == 404


@pytest.mark.parametrize(("lag", "status"), [(None, 200), (-1, 200), (5, 200), (6, 503)])
def test_a_node_is_in_sync_if_it_has_about_the_blocks_of_its_log(make_config, get, tmp_path, monkeypatch, lag, status):
    monkeypatch.setattr(http_server, "guard_directory", {"chain": str(tmp_path)}.get)
    monkeypatch.setattr(http_server, "_RPC_TIMEOUT_S", 60)
    config = make_config("raft", switch="/etc/evnode-ha/chain/current")
    if lag is not None:
        height = NodeClient(config.rpc_address, timeout=60).state()["height"]
        guard_state.publish_height(str(tmp_path), guard_state.LOGGED_HEIGHT, height + lag)
    assert get(config, "/in-sync") == (status, "in sync\n" if status == 200 else "not in sync\n")


def test_large_packets_can_be_exchanged_with_the_service(service, make_config):
    url = f"http://127.0.0.1:{service(make_config('raft'))[1]}{link_probe.LARGE_ROUTE}"
    reply = request(url, headers=PADDING, timeout=60)
    assert reply.status == 200 and len(reply.body) > 9000


def test_a_node_that_does_not_respond_is_not_in_sync(get, serve, tmp_path, monkeypatch):
    monkeypatch.setattr(http_server, "guard_directory", lambda _unit: str(tmp_path))
    assert get(WatchConfig("127.0.0.1", 0, serve(b"").address, ""), "/in-sync") == (503, "not in sync\n")


def test_metrics_include_the_raft_state(make_config, get):
    status, text = get(make_config("raft"), "/metrics")
    values = dict(line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#"))
    (chain,) = {name.partition("{")[2] for name in values if not re.search("checkpoint|service|maintenance", name)}
    assert status == 200
    assert values[f"evnode_ha_leader{{{chain}"] == "1"
    assert (values[f"evnode_ha_raft_term{{{chain}"], values[f"evnode_ha_raft_index{{{chain}"]) == ("3", "70")
    assert int(values[f"evnode_ha_height{{{chain}"]) > 0
    assert {name.partition("{")[0].removeprefix("evnode_ha_") for name in values} <= metrics.HELP.keys()


def test_maintenance_is_one_series_whether_or_not_the_node_responds(make_config, tmp_path, monkeypatch):
    monkeypatch.setattr(metrics, "is_kept_stopped", lambda _unit: (tmp_path / "drop-in").exists())
    assert "\nevnode_ha_maintenance 0\n" in metrics.render_metrics(make_config("raft"))
    (tmp_path / "drop-in").touch()
    assert "\nevnode_ha_maintenance 1\n" in metrics.render_metrics(WatchConfig("", 0, "127.0.0.1:1", "127.0.0.1:1"))


def test_forked_members_report_different_checkpoints(make_config, monkeypatch):
    monkeypatch.setattr(metrics, "_CHECKPOINT_INTERVAL", 5)
    samples = []
    for name in ("raft", "single"):
        text = metrics.render_metrics(make_config(name))
        samples += [line.rsplit(" ", 1) for line in text.splitlines() if line.startswith("evnode_ha_checkpoint{")]
    (one, first), (other, second) = samples
    assert first != second and all(re.search(r'height="\d*[05]"', labels) for labels in (one, other))


@pytest.mark.parametrize(
    ("history", "value"),
    [
        pytest.param(None, [], id="nothing-was-compared"),
        pytest.param(History(1, 76), ["0"], id="one-history"),
        pytest.param(History(1, 76, (Fork(70, "a", "b"), Fork(50, "c", "d"))), ["70"], id="two-forks"),
    ],
)
def test_the_newest_orphaned_block_is_a_metric(make_config, history, value):
    lines = metrics.render_metrics(make_config("raft"), history).splitlines()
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
    _server, port = service(WatchConfig("127.0.0.1", 0, node.address, "127.0.0.1:1"), record)
    assert re.search(r"^evnode_ha_fork_height\{.*\} 75$", ask(port, "/metrics")[1], re.MULTILINE)


def test_the_guards_heartbeat_and_unguarded_height_are_metrics(make_config, tmp_path, monkeypatch):
    monkeypatch.setattr(metrics, "guard_directory", lambda unit: str(tmp_path / unit))
    settings = make_config("raft")._replace(switch="/etc/evnode-ha/chain/current")
    assert "evnode_ha_guard_seconds" not in metrics.render_metrics(settings)
    (tmp_path / "chain").mkdir()
    os.utime(tmp_path / "chain", (7, 7))
    assert re.search(r"^evnode_ha_guard_seconds\{.*\} 7.0$", metrics.render_metrics(settings), re.MULTILINE)
    assert re.search(r"^evnode_ha_unguarded_height\{.*\} 0$", metrics.render_metrics(settings), re.MULTILINE)
    (tmp_path / "chain" / "unguarded_height").write_text("44")
    assert re.search(r"^evnode_ha_unguarded_height\{.*\} 44$", metrics.render_metrics(settings), re.MULTILINE)
    (tmp_path / "chain" / "cannot_kill").touch()
    assert "evnode_ha_guard_seconds" not in metrics.render_metrics(settings)
    assert re.search(r"^evnode_ha_unguarded_height\{.*\} 44$", metrics.render_metrics(settings), re.MULTILINE)
    (tmp_path / "chain" / "unguarded_height").write_text("none")
    with pytest.raises(HaError, match="does not contain a valid block height"):
        guard_state.read_height(str(tmp_path / "chain"), "unguarded_height")


def test_versions_and_the_raft_log_check_are_metrics(make_config, tmp_path, monkeypatch):
    monkeypatch.setattr(metrics, "guard_directory", lambda _unit: str(tmp_path))
    monkeypatch.setattr(metrics.da_monitor, "runtime_directory", lambda _unit: str(tmp_path))
    config = make_config("raft")
    assert "guard_raft_log_readable" not in metrics.render_metrics(config), "a guard of an earlier release"
    metrics.da_monitor.record(str(tmp_path), {"result": "ok"})
    for error, value in ((None, "1"), ("it is missing", "0")):
        guard_state.write_status(str(tmp_path), guard_state.GuardStatus('1.0.0+"a', error))
        text = metrics.render_metrics(config)
        assert re.findall(r"^evnode_ha_guard_raft_log_readable\{.*\} (\d)$", text, re.MULTILINE) == [value]
    versions = re.findall(
        r'^evnode_ha_service_info\{chain_id=.*,service="(\w+)",version="(.*)"\} 1$', text, re.MULTILINE
    )
    assert versions == [("watch", "unpacked"), ("guard", '1.0.0+\\"a'), ("da", "unpacked")]


def test_a_node_that_is_down_is_reported_as_down():
    text = metrics.render_metrics(WatchConfig("", 0, "127.0.0.1:1", "127.0.0.1:1", "127.0.0.1:1"))
    samples = {line for line in text.splitlines() if not line.startswith(("#", "evnode_ha_service_info"))}
    assert samples == {
        f"evnode_ha_{name} 0" for name in ("up", "leader", "client_up", "maintenance", "repair_suspended")
    }


def test_series_keep_their_labels_while_the_node_is_down(recorded_node):
    node = recorded_node("single")
    config = WatchConfig("", 0, node.address, "127.0.0.1:1")
    (series,) = re.findall(r"^(evnode_ha_up\{chain_id=.*) 1$", metrics.render_metrics(config), re.MULTILINE)
    node.put("POST", "/evnode.v1.StoreService/GetState", {}, {"status": 500, "body": ""})
    assert f"{series} 0" in metrics.render_metrics(config).splitlines()


def test_the_name_of_a_chain_stays_a_label(recorded_node):
    """A process that responds in the node's place must not be able to inject metrics."""
    node = recorded_node("single")
    forged = 'x"} 1\nevnode_ha_leader{chain_id="other\\'
    state = {"state": {"chainId": forged, "lastBlockHeight": "7"}}
    node.put("POST", "/evnode.v1.StoreService/GetState", {}, {"status": 200, "body": json.dumps(state)})
    text = metrics.render_metrics(WatchConfig("", 0, node.address, "127.0.0.1:1"))
    lines = [line for line in text.splitlines() if line.startswith("evnode_ha_leader")]
    assert lines == ['evnode_ha_leader{chain_id="x\\"} 1 evnode_ha_leader{chain_id=\\"other\\\\"} 1']


RAFT_ANSWER = b"\xa0\x84\xa2ID\xa6node-1\xa4Addr\xa9a.x:50001\xa4Term\x03\xa7LastLog\x01"

SERVE = """
import resource, sys
resource.setrlimit(resource.RLIMIT_NOFILE, (128, 128))
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import daemon as watch
sys.exit(watch.main(sys.argv[1:]))
"""


def test_a_load_balancer_is_served_during_a_connection_flood(recorded_node):
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    settings = WatchConfig("127.0.0.1", port, recorded_node("raft").address, "127.0.0.1:1")
    arguments = [sys.executable, "-c", SERVE, json.dumps(settings._asdict())]
    ended = threading.Event()
    held: list[socket.socket] = []

    def hold() -> None:
        """One byte at a time, so that no connection is ever idle for long."""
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


def test_an_address_keeps_a_few_connections_and_the_newest_are_served(service, make_config):
    server, port = service(make_config("raft"))
    with contextlib.ExitStack() as stack:
        held = [stack.enter_context(socket.create_connection(("127.0.0.1", port))) for _each in range(50)]
        assert ask(port, "/leader") == (200, "leader\n")
        assert held[0].recv(1) == b""  # the oldest was evicted
        assert len(server._connections) <= 16


def test_an_incomplete_request_times_out(service, make_config, monkeypatch):
    monkeypatch.setattr(http_server, "_REQUEST_TIMEOUT_S", 0.05)
    _server, port = service(make_config("raft"))
    with socket.create_connection(("127.0.0.1", port), timeout=60) as connection:
        connection.sendall(b"GET /leader HTTP/1.0\r\nHost: ")
        with contextlib.suppress(ConnectionResetError):
            assert connection.recv(1) == b""


@pytest.mark.parametrize(("fresh", "asked"), [(math.inf, 1), (-1.0, 3)], ids=["while-it-is-fresh", "later"])
def test_responses_are_cached(service, recorded_node, monkeypatch, fresh, asked):
    monkeypatch.setattr(http_server, "_CACHE_S", fresh)
    node = recorded_node("raft")
    _server, port = service(WatchConfig("127.0.0.1", 0, node.address, "127.0.0.1:1"))
    assert {ask(port, "/leader")[0] for _each in range(3)} == {200}
    assert len(node.asked) == asked


def test_the_service_records_raft_logs_in_its_state_directory(serve, tmp_path):
    """In the directory that systemd names, and without a port for clients."""
    member = serve(RAFT_ANSWER)
    logs = {"cluster": 1, "members": {"node-1": member.address}}
    settings = WatchConfig("127.0.0.1", 0, "127.0.0.1:1", member.address, raft_logs=logs)
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), "STATE_DIRECTORY": str(tmp_path)}
    arguments = [sys.executable, "-c", SERVE, json.dumps(settings._asdict())]
    with subprocess.Popen(arguments, env=environment) as process:
        try:
            record = tmp_path / "raft-logs.json"
            assert wait_until(record.exists, bool, timeout=60, interval=0.05).ok
            assert json.loads(record.read_text())["members"]["node-1"]["index"] == 1
        finally:
            process.kill()
