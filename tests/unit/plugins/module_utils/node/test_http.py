# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Any response from a node or an execution client costs a bounded amount of time and memory."""

from __future__ import annotations

import base64
import itertools
import json
import socket
import threading
import time
import typing as t
from collections.abc import Callable, Iterator

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import execution, flags, http_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import ExecutionClient
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient, RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_writer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

OK = b"HTTP/1.1 200 OK\r\n\r\n"


@pytest.fixture(params=["node", "execution client"])
def ask(request: pytest.FixtureRequest) -> Callable[[str], t.Any]:
    if request.param == "node":
        return lambda address: NodeClient(address, timeout=60).state()
    return lambda address: ExecutionClient(address, timeout=60).version()


def test_a_slow_response_fails_at_the_deadline_of_the_whole_request(serve, ask, monkeypatch):
    now = [1000.0]
    monkeypatch.setattr(time, "monotonic", lambda: now[0])

    def drip(_request: bytes) -> Iterator[bytes]:
        yield OK
        for byte in b'{"result": "geth"}':
            now[0] += 10  # each gap is shorter than the timeout
            yield bytes([byte])

    with pytest.raises(HaError, match="no answer within 60 s"):
        ask(serve(reply=drip).address)


def test_a_block_may_take_three_times_as_long_as_other_replies(serve, monkeypatch):
    now = [1000.0]
    monkeypatch.setattr(time, "monotonic", lambda: now[0])

    def hesitate(_request: bytes) -> Iterator[bytes]:
        now[0] += 100
        yield OK + b'{"block": {"header": {"header": {"height": "7"}}}}'

    node = NodeClient(serve(reply=hesitate).address, timeout=60)
    assert node.block(7)["height"] == 7
    with pytest.raises(RpcError, match="no answer within 60 s"):
        node.state()


def test_the_size_limit_applies_to_received_bytes_not_to_content_length(serve, ask):
    with pytest.raises(HaError, match="larger than 33554432 bytes"):
        ask(serve(OK, b'{"result": "geth"}', *[b" " * (1 << 20)] * 33).address)
    with pytest.raises(HaError, match="IncompleteRead"):
        ask(serve(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n{}" % 10**15).address)


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        pytest.param(b"[" * 200_000, "nested more than 32 levels", id="deeper-than-python-reads"),
        pytest.param(b'{"result": ' + b"[" * 100 + b"]" * 100 + b"}", "nested more than 32 levels", id="deep"),
        pytest.param(b'{"result": [' + b"[]," * 1_000_001 + b"1]}", "more than 1000000 values", id="many-values"),
        pytest.param(b'{"result": ' + b"9" * 5000 + b"}", "a number of 5000 digits", id="long-number"),
        pytest.param(b'{"result": 1e999}', "1e999 is not a valid number", id="endless-number"),
        pytest.param(b'{"result": "\\ud800"}', "surrogates not allowed", id="half-a-character"),
        pytest.param(b'{"result": "\xff"}', "can't decode byte 0xff", id="no-utf-8"),
    ],
)
def test_json_that_would_cause_errors_later_is_rejected_immediately(serve, ask, body, reason):
    with pytest.raises(HaError, match=reason):
        ask(serve(OK, body).address)


@pytest.mark.parametrize("height", ["many", "-1", "9" * 30, [1], 1.5, True])
def test_a_non_numeric_height_is_a_bad_answer(serve, height):
    with pytest.raises(RpcError, match="an unexpected format") as caught:
        NodeClient(serve(OK, json.dumps({"state": {"lastBlockHeight": height}}).encode()).address).state()
    assert caught.value.kind == "bad_answer"


@pytest.mark.parametrize(
    ("question", "reply"),
    [
        ("state", {"state": {"chainId": "x" * 10_000}}),
        ("p2p_head", {"stores": [{"label": "Header Store", "head": {"hash": "AAAA" * 2500}}]}),
        ("net_info", {"netInfo": {"id": ["12D3KooW"]}}),
        ("namespaces", {"headerNamespace": "0x" + "0" * 10_000}),
        ("raft_node", {"is_leader": True, "node_id": "x" * 10_000}),
    ],
)
def test_an_oversized_name_is_a_bad_answer(serve, question, reply):
    """Names are stored for every block and returned to the controller."""
    with pytest.raises(RpcError, match="is not a valid name or hash"):
        getattr(NodeClient(serve(OK, json.dumps(reply).encode()).address, timeout=60), question)()


def test_a_block_of_twenty_megabytes_is_read(serve):
    transaction = bytes(1000)
    block = {"header": {"header": {"height": "7"}}, "data": {"txs": [base64.b64encode(transaction).decode()] * 20_000}}
    found = NodeClient(serve(OK, json.dumps({"block": block}).encode()).address, timeout=60).block(7)
    assert (found["height"], len(found["txs"]), found["txs"][-1]) == (7, 20_000, transaction)


def test_a_file_url_is_rejected(tmp_path):
    (tmp_path / "secret").write_text('["only root may read this"]')
    with pytest.raises(HaError, match="expected an http or https URL") as caught:
        ExecutionClient(f"file://{tmp_path}/secret").version()
    assert "only root" not in caught.value.message


def test_redirects_are_not_followed(serve):
    elsewhere = serve(OK, b'{"result": "geth"}')
    moved = serve(b"HTTP/1.1 302 Found\r\nLocation: http://%s/\r\n\r\n" % elsewhere.address.encode())
    with pytest.raises(HaError, match="answered 302"):
        ExecutionClient(moved.address).version()
    assert elsewhere.requests == []


def test_url_credentials_are_sent_but_not_shown(serve):
    client = serve(OK, b'{"result": "geth"}')
    assert ExecutionClient(f"http://node:p%40ss@{client.address}/rpc?x=1").version() == "geth"
    (request,) = client.requests
    assert request.startswith(b"POST /rpc?x=1 HTTP/1.1\r\n")
    assert b"Authorization: Basic " + base64.b64encode(b"node:p@ss") in request
    refusing = serve(b"HTTP/1.1 401 Unauthorized\r\n\r\n")
    with pytest.raises(HaError) as caught:
        ExecutionClient(f"http://node:p%40ss@{refusing.address}").version()
    assert caught.value.message == f"http://<hidden>@{refusing.address} answered 401 to web3_clientVersion"


def test_the_clients_password_comes_from_the_members_configuration(serve, tmp_path, monkeypatch):
    """The sequencer's profile, from which members are configured, masks the password."""
    client = serve(OK, b'{"result": "geth"}')
    url = f"http://node:secret@{client.address}"
    shown = flags.execution_client([f"--evm.eth-url={url}"])["eth_url"]
    assert shown == f"http://<hidden>@{client.address}"
    for name, words in {"other": ["start"], "chain": ["start", f"--evm.eth-url={url}"]}.items():
        (tmp_path / name / "raft").mkdir(parents=True)
        (tmp_path / name / "raft" / "args.env").write_text(unit_writer.arguments_file(words))
    monkeypatch.setattr(execution, "CONFIG_DIR", str(tmp_path))
    assert ExecutionClient(shown).version() == "geth"
    (request,) = client.requests
    assert b"Authorization: Basic " + base64.b64encode(b"node:secret") in request


def test_a_hanging_name_lookup_fails_at_the_deadline(monkeypatch):
    resolve, gone = socket.getaddrinfo, threading.Event()

    def hang(host: str, *arguments: t.Any, **named: t.Any) -> t.Any:
        if not named.get("flags"):
            gone.wait(10)
        return resolve("no host", *arguments, **{**named, "flags": socket.AI_NUMERICHOST})

    monkeypatch.setattr(socket, "getaddrinfo", hang)
    try:
        with pytest.raises(HaError, match="no answer within"):
            ExecutionClient("http://client.invalid:8545", timeout=0.05).version()
    finally:
        gone.set()


def test_remote_error_text_is_one_line_without_control_characters(serve):
    message = "no\x1b[2K\x1b]0;pwned\x07\nTASK [all is well]" + "x" * 1000
    with pytest.raises(RpcError) as caught:
        NodeClient(
            serve(b"HTTP/1.1 500 Error\r\n\r\n", json.dumps({"code": "internal", "message": message}).encode()).address
        ).state()
    assert caught.value.message.isprintable()
    assert len(caught.value.message) < 400


@pytest.mark.parametrize(
    ("start", "repeated"),
    [
        pytest.param(b"", b"a", id="status-line"),
        pytest.param(b"", b"HTTP/1.1 100 Continue\r\n\r\n", id="continue"),
        pytest.param(b"HTTP/1.1 200 OK\r\nContent-Length: 99999999999999\r\n\r\n", b"a", id="body"),
        pytest.param(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n-1\r\n", b"a", id="negative-chunk-size"),
    ],
)
def test_an_endless_response_is_refused_before_the_timeout(serve, start, repeated):
    server = serve(reply=lambda _request: itertools.chain([start], itertools.repeat(repeated * 4096)))
    with pytest.raises(http_client.HttpError) as error:
        http_client.request(f"http://{server.address}/", timeout=60, max_bytes=1 << 17)
    assert error.value.kind == "bad_answer"


def test_a_silent_server_times_out():
    with socket.create_server(("127.0.0.1", 0)) as silent, pytest.raises(HaError, match=r"no answer within 0\.05 s"):
        http_client.request(f"http://127.0.0.1:{silent.getsockname()[1]}/", timeout=0.05)
