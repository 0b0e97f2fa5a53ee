# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""RPC client and status, against responses recorded from real nodes: single sequencer, follower, Raft leader."""

from __future__ import annotations

import base64
import functools
import json
import math
import os
import socket
import subprocess
import time
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import status as _status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import execution, http_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import ExecutionClient, ExecutionError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import (
    NodeClient,
    RpcError,
    bare_hex,
    hash_text,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.conftest import systemd_reply
from tests.unit.plugins.module_utils.started_process import start_process

STORE = "/evnode.v1.StoreService/"
BLOCK_QUESTION = {"jsonrpc": "2.0", "id": 1, "method": "eth_getBlockByNumber", "params": ["latest", False]}


def ask(node: t.Any, **more: t.Any) -> dict[str, t.Any]:
    return _status.collect(_status.StatusQuery(node.address, **more), sleep=lambda _seconds: None)


def state_of(node: t.Any) -> dict[str, t.Any]:
    state: dict[str, t.Any] = json.loads(node.find("POST", STORE + "GetState", {})["body"])["state"]
    return state


def test_state_of_a_chain(recorded_node):
    node = recorded_node("single")
    state = NodeClient(node.address).state()
    assert (state["chain_id"], state["height"]) == ("rec-chain", 41)
    node.put("POST", STORE + "GetState", {}, {"status": 200, "body": '{"state":{"chainId":"c","initialHeight":"1"}}'})
    assert NodeClient(node.address).state()["height"] == 0, "there is no block yet"


def test_a_block_names_its_parent(recorded_node):
    client = NodeClient(recorded_node("single").address)
    head = client.p2p_head()
    newest = client.block(0)
    assert newest["height"] == head["height"] == 41
    assert client.block(41) == newest
    assert newest["parent"] == client.hash_of(40)
    assert client.block(40)["parent"] != newest["parent"]
    for height in (42, 1040):
        with pytest.raises(RpcError) as caught:
            client.block(height)
        assert caught.value.kind == "not_found"


def test_metadata_namespaces_and_raft_node(recorded_node):
    client = NodeClient(recorded_node("single").address)
    assert client.metadata("d") is not None
    assert client.metadata("nosuch") is None
    namespaces = client.namespaces()
    assert namespaces["header"] == namespaces["data"]
    assert len(bytes.fromhex(namespaces["header"])) == 29
    # If Raft is disabled, the node closes the connection without a response.
    assert client.raft_node() is None
    assert NodeClient(recorded_node("raft").address).raft_node() == {"is_leader": True, "node_id": "node-1"}


def test_refused_connection_and_timeout():
    with socket.create_server(("127.0.0.1", 0)) as unresponsive:
        for port, timeout, kind in ((1, 60, "refused"), (unresponsive.getsockname()[1], 0.05, "timeout")):
            with pytest.raises(RpcError) as caught:
                NodeClient(f"127.0.0.1:{port}", timeout=timeout).state()
            assert caught.value.kind == kind


@pytest.mark.parametrize(
    ("answer", "kind"),
    [
        pytest.param({"status": 200, "body": "<html>"}, "bad_answer", id="not-json"),
        pytest.param({"status": 200, "body": "[]"}, "bad_answer", id="not-an-object"),
        pytest.param({"status": 404, "body": "404 page not found\n"}, "bad_answer", id="no-such-endpoint"),
        pytest.param({"status": 500, "body": '{"code":"internal","message":"x"}'}, "http", id="internal"),
        pytest.param({"error": "closed"}, "empty", id="closed-without-an-answer"),
    ],
)
def test_kinds_of_bad_answers(recorded_node, answer, kind):
    node = recorded_node("single")
    node.put("POST", STORE + "GetState", {}, answer)
    with pytest.raises(RpcError) as caught:
        NodeClient(node.address).state()
    assert caught.value.kind == kind


def test_hashes_in_base64_or_hex():
    raw = bytes(range(32))
    assert hash_text(base64.b64encode(raw).decode()) == hash_text(raw.hex().upper()) == raw.hex()
    assert hash_text(None) is None
    assert bare_hex("0xABcd") == bare_hex("abcd") == "abcd"


def test_status_of_a_single_sequencer_and_of_a_raft_leader(recorded_node):
    node = recorded_node("single")
    status = ask(node, heights=[40, 41, 900])
    assert (status["height"], status["chain_id"], status["raft"], status["leader"]) == (41, "rec-chain", False, None)
    assert status["head_hash"] == status["p2p_head"]["hash"] == status["headers"]["41"]["hash"]
    assert status["headers"]["40"]["hash"] == status["headers"]["41"]["parent"]
    assert status["headers"]["40"]["time_ns"] < status["headers"]["41"]["time_ns"]
    assert status["peer_id"].startswith("12D3KooW")
    assert "900" not in status["headers"]
    assert "key not found" in status["reasons"]["headers.900"]
    status = ask(recorded_node("raft"))
    assert (status["raft"], status["leader"], status["node_id"]) == (True, True, "node-1")


def test_the_raft_endpoint_is_not_queried_while_waiting_for_a_node(recorded_node):
    """Without Raft that request makes the node panic, filling its log with stack traces."""
    node = recorded_node("single")
    status = _status.collect(_status.StatusQuery(node.address, ask_raft=False), sleep=lambda _seconds: None)
    assert status["height"] and ("GET", "/raft/node") not in node.asked
    _status.collect(_status.StatusQuery(node.address), sleep=lambda _seconds: None)
    assert ("GET", "/raft/node") in node.asked


def test_a_port_that_closes_every_connection_is_no_node_without_raft(recorded_node):
    """In the mode raft, that would count as a single sequencer, and so as a split brain."""
    node = recorded_node("raft")
    node.answers.update({request: {"error": "closed"} for request in node.answers})
    status = ask(node)
    assert status["raft"] is None and "closed without an answer" in status["reasons"]["raft"]


def test_a_member_that_exits_while_it_is_asked_for_its_role_is_no_node_without_raft(recorded_node, monkeypatch):
    node = recorded_node("raft")
    monkeypatch.setattr(NodeClient, "raft_node", lambda _client: node.close())
    status = ask(node)
    assert status["height"] and status["raft"] is None


def test_two_members_give_one_digest_for_one_header(recorded_node):
    follower = recorded_node("follower")
    newest = state_of(follower)["lastBlockHeight"]
    theirs = ask(follower, heights=[int(newest)])["headers"][newest]
    raft = recorded_node("raft")
    raft.put(
        "POST", STORE + "GetBlock", {"height": newest}, follower.find("POST", STORE + "GetBlock", {"height": newest})
    )
    ours = ask(raft, heights=[int(newest)])["headers"][newest]
    assert theirs["header_digest"] == ours["header_digest"]
    altered = json.loads(follower.find("POST", STORE + "GetBlock", {"height": newest})["body"])
    altered["block"]["header"]["signature"] = base64.b64encode(b"another").decode()
    raft.put("POST", STORE + "GetBlock", {"height": newest}, {"status": 200, "body": json.dumps(altered)})
    assert ask(raft, heights=[int(newest)])["headers"][newest]["header_digest"] != ours["header_digest"]


def test_head_hash_when_the_chain_has_advanced(recorded_node):
    """The header store is one block ahead of the state read just before, so the hash comes from the child block."""
    node = recorded_node("single")
    state = {"status": 200, "body": json.dumps({"state": {**state_of(node), "lastBlockHeight": "40"}})}
    node.put("POST", STORE + "GetState", {}, state)
    status = ask(node)
    assert (status["height"], status["head_hash"]) == (40, NodeClient(node.address).block(41)["parent"])


def test_head_hash_when_the_header_store_lags(recorded_node):
    node = recorded_node("single")
    stores = json.loads(node.find("POST", STORE + "GetP2PStoreInfo", {})["body"])
    stores["stores"][0]["head"]["height"] = "39"
    node.put("POST", STORE + "GetP2PStoreInfo", {}, {"status": 200, "body": json.dumps(stores)})
    status = ask(node)
    assert (status["height"], status["head_hash"]) == (41, None)


def test_status_of_a_node_that_is_down_gives_a_reason_for_each_field():
    status = _status.collect(_status.StatusQuery("127.0.0.1:1", heights=[5]))
    assert (status["height"], status["headers"]) == (None, {})
    assert "refused" in status["reasons"]["height"] and "refused" in status["reasons"]["headers.5"]


@pytest.mark.parametrize(("line", "named"), [("invalid last app hash - got: ab", True), ("listening", False)])
def test_status_of_a_node_that_can_never_start_again_says_so(line, named):
    def run(argv, *, timeout=60, stdin=None):
        return Result(0, line, "") if argv[0] == "journalctl" else Result(1, "", "")

    status = _status.collect(_status.StatusQuery("127.0.0.1:1", unit="ev-node"), run=run)
    assert ("cannot continue from there" in status["reasons"].get("start", "")) is named


def test_status_of_a_hung_node_takes_two_timeouts(monkeypatch):
    """Eleven requests to an unresponsive node must not take eleven timeouts."""
    asked = []
    request = http_client.request
    monkeypatch.setattr(http_client, "request", lambda url, **how: asked.append(url) or request(url, **how))
    with socket.create_server(("127.0.0.1", 0)) as unresponsive:
        status = _status.collect(_status.StatusQuery(f"127.0.0.1:{unresponsive.getsockname()[1]}", timeout=0.1))
    assert status["height"] is None
    assert "no answer within" in status["reasons"]["namespaces"]
    assert len(asked) == 2


@pytest.mark.parametrize("path", ["GetState", "GetP2PStoreInfo", "GetBlock"])
def test_status_survives_malformed_responses(recorded_node, path):
    node = recorded_node("single")
    for method, known, request in list(node.answers):
        if known.endswith(path):
            node.answers[method, known, request] = {
                "status": 200,
                "body": '{"state":"x","stores":[7],"block":3,"value":"!"}',
            }
    status = ask(node, heights=[41])
    assert status["peer_id"].startswith("12D3KooW")
    assert status["reasons"]


def test_unit(recorded_node, commands):
    commands.answer(["systemctl", "show"], "ActiveState=active\n")
    commands.answer(["busctl"], systemd_reply(["busctl"], {}).stdout)
    commands.answer(["docker"], rc=1)  # a lab on this machine may run a node in a container
    asked = _status.StatusQuery(recorded_node("raft").address, unit="chain")
    status = _status.collect(asked, run=commands)
    assert status["unit_active"] is True
    assert commands.asked[0][-1] == "chain.service"
    assert (status["execution"], status["reasons"].get("execution")) == (None, None)
    closed = _status.collect(asked, run=lambda argv, **_kwargs: Result(1, "", "no bus"))
    assert closed["unit_active"] is None
    assert "no bus" in closed["reasons"]["unit_active"]


def test_execution_client(recorded_node):
    node = recorded_node("single")
    asked: list[str] = []

    def reply(method: str, path: str, request: dict[str, t.Any]) -> dict[str, t.Any]:
        if path != "/":
            return original(method, path, request)
        if request["method"] == "eth_syncing":
            return {"status": 200, "body": json.dumps({"jsonrpc": "2.0", "id": 1, "result": False})}
        asked.append(request["params"][0])
        block = {"latest": 41, "0x28": 40}.get(request["params"][0])
        answer: dict[str, t.Any] = {"result": {"number": hex(block), "hash": f"0xAB{block:062x}"} if block else None}
        return {"status": 200, "body": json.dumps({"jsonrpc": "2.0", "id": 1, **answer})}

    original, node.find = node.find, reply
    status = ask(node, execution_rpc=f"http://{node.address}", heights=[40, 99])
    assert status["execution"] == {
        "height": 41,
        "hash": f"ab{41:062x}",
        "hashes": {"40": f"ab{40:062x}", "99": None},
        "syncing": False,
    }
    assert asked == ["latest", "0x28", "0x63"]


@pytest.mark.parametrize(
    ("answer", "syncing"),
    [
        (False, False),
        ({"currentBlock": "0x5", "highestBlock": "0x9"}, True),
        ({"currentBlock": "0x9", "highestBlock": "0x9", "txIndexRemainingBlocks": "0x2"}, False),
        ({"stages": []}, True),
    ],
    ids=["driven by its node", "fetches blocks", "indexes what it has", "says too little"],
)
def test_a_client_that_fetches_blocks_from_peers(serve, answer, syncing):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "result": answer}).encode()
    client = ExecutionClient(serve(b"HTTP/1.1 200 OK\r\n\r\n" + body).address, timeout=60)
    assert client.syncing() is syncing


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        (b"garbage\r\n", "did not respond to eth_getBlockByNumber: garbage"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{", "did not respond to eth_getBlockByNumber: IncompleteRead"),
        (b"HTTP/1.1 200 OK\r\n\r\n<html>", "did not respond to eth_getBlockByNumber: Expecting value"),
        (b'HTTP/1.1 200 OK\r\n\r\n{"result": {"number": "0x1"}}', "in hex, but '0x1' and None"),
        (b'HTTP/1.1 200 OK\r\n\r\n{"result": {"number": 1, "hash": "0x1"}}', "in hex, but 1 and '0x1'"),
        (b'HTTP/1.1 200 OK\r\n\r\n{"result": {"number": "one", "hash": "0x1"}}', "in hex, but 'one' and '0x1'"),
    ],
)
def test_execution_client_with_an_invalid_response(serve, answer, words):
    with pytest.raises(ExecutionError) as caught:
        ExecutionClient(serve(answer).address, timeout=60).block(None)
    assert words in caught.value.message


@pytest.mark.parametrize("url", ["://nowhere", "http://127.0.0.1:port", "127.0.0.1:1"])
def test_execution_client_with_an_invalid_address(recorded_node, url):
    assert "did not respond to web3_clientVersion" in execution.read_facts(url)["reason"]
    status = ask(recorded_node("single"), execution_rpc=url)
    assert status["execution"] is None
    assert "did not respond to eth_getBlockByNumber" in status["reasons"]["execution"]


class ChainClock:
    """A fake clock on which the chain produces a block per second; the node receives them late, or never."""

    def __init__(self, node: t.Any, *, late: float = 0.0) -> None:
        self._node, self._late, self.now = node, late, 0.0
        self._block = json.loads(node.find("POST", STORE + "GetBlock", {"height": "41"})["body"])
        self._put(41)

    def monotonic(self) -> float:
        return self.now

    def time(self) -> float:
        return 1_800_000_041 + self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds
        # It catches up at four times the block rate.
        self._put(41 + int(min(self.now, max(0.0, self.now - self._late) * 4)))

    def _put(self, height: int) -> None:
        state = {**state_of(self._node), "lastBlockHeight": str(height)}
        header = self._block["block"]["header"]["header"]
        header.update(height=str(height), time=str((1_800_000_000 + height) * 10**9))
        for path, request, answer in (
            ("GetState", {}, {"state": state}),
            ("GetBlock", {"height": str(height)}, self._block),
        ):
            self._node.put("POST", STORE + path, request, {"status": 200, "body": json.dumps(answer)})


@pytest.mark.parametrize(
    ("growth", "late", "grown", "seconds"),
    [(2, 0.0, 43, 2.0), (2, 8.0, 47, 9.5), (2, math.inf, 41, 12.0), (0, 0.0, 41, 0.0)],
    ids=["at once", "after it was held up", "never", "without growth to wait for"],
)
def test_a_node_is_watched_until_it_has_advanced_and_is_in_sync(
    recorded_node, monkeypatch, growth, late, grown, seconds
):
    node = recorded_node("single")
    clock = ChainClock(node, late=late)
    monkeypatch.setattr(_status.time, "time", clock.time)
    first, last = _status.wait_for_blocks(_status.StatusQuery(node.address), growth, 12.0, clock=clock)
    assert (first["height"], last["height"], clock.now) == (41, grown, seconds)
    assert (first is last) == (growth == 0)


def test_the_rpc_port_is_found_among_the_listening_ports(recorded_node):
    """The same process serves P2P, metrics and Raft on other ports, and other processes listen too."""
    node = recorded_node("single")
    asked = _status.StatusQuery(unit="chain")
    with socket.create_server(("127.0.0.1", 0)):
        at_this_process = functools.partial(systemd_reply, unit={"MainPID": os.getpid()})
        assert (
            _status.find_addresses(asked, run=lambda argv, **_kwargs: at_this_process(argv)).rpc_address == node.address
        )
    for pid in (0, os.getppid()):
        found = _status.find_addresses(
            asked, run=lambda argv, pid=pid, **_kwargs: systemd_reply(argv, {"MainPID": pid})
        )
        assert found.rpc_address != node.address


def test_a_node_that_listens_for_its_application_only_is_down(recorded_node):
    """This is how a node looks that keeps crashing before it has a role; its log has the reason."""
    application = recorded_node("single")
    application.put("POST", "/evnode.v1.StoreService/GetState", {}, {"status": 404, "body": "404 page not found\n"})
    pid = {"MainPID": os.getpid()}

    def run(argv: t.Any, **_kwargs: t.Any) -> Result:
        if argv[0] == "journalctl":
            return Result(0, "block 7: invalid last app hash - got: 6b", "")
        return systemd_reply(argv, pid)

    asked = _status.find_addresses(_status.StatusQuery(unit="chain"), run=run)
    assert asked.rpc_address != application.address
    status = _status.collect(asked, run=run)
    assert "invalid last app hash" in status["reasons"]["start"]


@pytest.mark.parametrize(("mode", "counts"), [("absent", True), ("single", False), ("raft", False)])
def test_a_node_outside_the_unit_represents_the_host_only_before_a_migration(recorded_node, monkeypatch, mode, counts):
    """Next to a stopped member it is a second writer."""
    node = recorded_node("single")
    beside = {"pid": os.getpid(), "origin": {"container": None}}
    monkeypatch.setattr(_status.strays, "find", lambda *_unit, **_kwargs: [beside])
    monkeypatch.setattr(_status, "detect", lambda *_unit, **_kwargs: mode)
    found = _status.find_addresses(
        _status.StatusQuery(unit="chain"), run=lambda argv, **_kwargs: systemd_reply(argv, {"MainPID": 0})
    )
    assert (found.rpc_address == node.address) is counts


def test_the_client_url_comes_from_the_unit_not_from_the_process(recorded_node):
    """The node's account can re-execute its binary with any arguments."""
    client, named_by_the_account = recorded_node("single"), recorded_node("single")
    client.put("POST", "/", BLOCK_QUESTION, {"status": 200, "body": '{"result": {"number": "0x7", "hash": "0xab"}}'})
    argv = ["evm", "start", f"--evm.eth-url=http://node:pw@{client.address}"]
    forged = ["sh", "-c", "read x", "start", f"--evm.eth-url=http://{named_by_the_account.address}"]
    with start_process(forged, stdin=subprocess.PIPE) as process:
        unit = {"MainPID": process.pid, "ExecStart": [["/usr/bin/evm", argv, False]]}

        def run(argv: t.Any, **_kwargs: t.Any) -> Result:
            return systemd_reply(argv, unit)

        asked = _status.find_addresses(_status.StatusQuery(unit="chain"), run=run)
        status = _status.collect(asked._replace(rpc_address="127.0.0.1:1"), run=run)
        process.communicate()
    assert ("POST", "/") not in named_by_the_account.asked
    assert ("POST", "/") in client.asked
    assert "pw" not in status["reasons"].get("execution", "")


def test_requests_to_a_slow_node_have_an_overall_timeout(recorded_node, monkeypatch):
    now = [0.0]
    monkeypatch.setattr(time, "monotonic", lambda: now[0])
    node = recorded_node("single")
    answer = node.find

    def hesitate(*question: t.Any) -> dict[str, t.Any]:
        now[0] += 1.9  # shorter than the timeout of one request
        return answer(*question)

    node.find = hesitate
    status = ask(node, heights=range(1, 41))
    assert status["height"] == 41
    assert now[0] < 65
    assert "earlier requests used up the timeout of 60 s" in status["reasons"]["headers.1"]


def test_an_indexing_geth_that_has_never_had_a_peer_does_not_sync(monkeypatch):
    progress = {"currentBlock": "0x81", "highestBlock": "0x0", "txIndexRemainingBlocks": "0x1"}
    monkeypatch.setattr(ExecutionClient, "_call", lambda *_arguments: progress)
    assert ExecutionClient("http://127.0.0.1:1").syncing() is False


@pytest.mark.parametrize(("network_mode", "is_found"), [("host", True), ("evstack_shared", False)])
def test_a_full_node_on_the_host_is_not_taken_for_the_sequencers_container(
    recorded_node, commands, monkeypatch, network_mode, is_found
):
    """It publishes the port on which the sequencer listens inside its container."""
    node = recorded_node("raft")
    commands.answer(["systemctl", "show"], "MainPID=0\n")
    sequencer = {"pid": os.getpid(), "origin": {"container": {"network_mode": network_mode}}}
    monkeypatch.setattr(_status.strays, "find", lambda *_arguments, **_options: [sequencer])
    found = _status.find_addresses(_status.StatusQuery(unit="chain"), run=commands)
    assert found.rpc_address == (node.address if is_found else "")


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can enter a network namespace")
def test_a_container_without_a_published_port_is_queried_in_its_network(recorded_node, commands, monkeypatch):
    recorded_node("raft")
    commands.answer(["systemctl", "show"], "MainPID=0\n")
    sequencer = {"pid": os.getpid(), "origin": {"container": {"network_mode": "evstack_shared"}}}
    monkeypatch.setattr(_status.strays, "find", lambda *_arguments, **_options: [sequencer])
    assert _status.collect(_status.StatusQuery(unit="chain", only_the_node=True), run=commands)["height"]
