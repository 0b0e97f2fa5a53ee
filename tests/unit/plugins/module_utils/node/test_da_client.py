# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA probe, against a server that responds as a Celestia node does."""

from __future__ import annotations

import json
import socket
import threading
import typing as t
from collections.abc import Callable, Iterator

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_client import DaSettings, probe
from tests.unit.plugins.conftest import Server
from tests.unit.plugins.fake_celestia import TOKEN, FakeCelestia, RpcFailure


@pytest.fixture
def celestia() -> Iterator[FakeCelestia]:
    with FakeCelestia() as node:
        yield node


@pytest.mark.parametrize("form", ["http://{}", "ws://{}", "WS://{}/key?a=b", "http://user:password@{}/"])
def test_a_write_token_and_funds_pass_without_a_blob_being_sent(celestia: FakeCelestia, form: str) -> None:
    access = probe(DaSettings(form.format(celestia.address), TOKEN), start_height=50)
    assert (access["result"], access["node"], access["network"]) == ("ok", celestia.address, "mocha-4")
    assert (access["balance"], access["start_served"]) == (5_000_000, True)
    assert access.get("websocket") is (None if "@" in form else True), "with a user name, the node polls"
    assert [params for method, params in celestia.calls if method == "blob.Submit"] == [[[], {}]]


@pytest.mark.parametrize(("address", "node"), [("wss://da.invalid/key", "da.invalid:443"), ("ws://[::1]", "[::1]:80")])
def test_an_address_without_a_port_has_that_of_its_scheme(address: str, node: str) -> None:
    assert da_client._Client(DaSettings(address)).node == node


@pytest.mark.parametrize("address", ["127.0.0.1:26658", "grpc://127.0.0.1:1", "http://", "http://127.0.0.1:port"])
def test_an_address_that_ev_node_refuses_cannot_submit(address: str) -> None:
    assert probe(DaSettings(address))["result"] == "cannot submit"


@pytest.mark.parametrize(
    ("token", "result"),
    [("wrong", "token rejected"), ("", "token rejected"), (f"{TOKEN}\n", "token rejected"), ("read", "read-only")],
)
def test_a_token_without_write_permission_fails(celestia: FakeCelestia, token: str, result: str) -> None:
    access = probe(DaSettings(celestia.url, token))
    assert access["result"] == result and TOKEN not in json.dumps(access)


@pytest.mark.parametrize(
    ("settings", "payer", "result"),
    [
        ({}, "celestia1own", "ok"),
        ({"da.signing_addresses": ["celestia1own", "celestia1dry"]}, "celestia1dry", "unfunded"),
        ({"da.signing_addresses": "celestia1own, celestia1new"}, "celestia1new", "unfunded"),
        ({"da.submit_options": '{"signer_address": "celestia1new"}'}, "celestia1new", "unfunded"),
        (
            {"da.signing_addresses": ["celestia1new"], "da.submit_options": '{"fee_granter_address": "celestia1own"}'},
            "celestia1own",
            "ok",
        ),
        ({"da.submit_options": '{"key_name": "other"}'}, None, "unchecked"),
        ({"da.submit_options": "not JSON"}, "celestia1own", "ok"),
    ],
)
def test_the_accounts_that_pay_need_funds(
    celestia: FakeCelestia, settings: dict[str, object], payer: str | None, result: str
) -> None:
    celestia.balances["celestia1dry"] = 17
    access = probe(DaSettings.from_node_settings({"da.address": celestia.url, "da.auth_token": TOKEN, **settings}))
    assert (access["result"], access.get("payer")) == (result, payer)


@pytest.mark.parametrize("height", [0, 9, 10_000])
def test_a_height_that_is_not_served_is_reported_with_the_tail(celestia: FakeCelestia, height: int) -> None:
    access = probe(DaSettings(celestia.url, TOKEN), start_height=height)
    assert (access["result"], access["start_served"], access["tail"]) == ("ok", False, 10)


def test_another_error_leaves_it_open_whether_a_height_is_served(celestia: FakeCelestia) -> None:
    celestia.overrides["header.GetByHeight"] = RpcFailure("header: syncing in progress")
    access = probe(DaSettings(celestia.url, TOKEN), start_height=50)
    assert "start_served" not in access and "syncing" in access["start_error"]


def test_a_proxy_without_websocket_is_noticed(celestia: FakeCelestia) -> None:
    celestia.has_websocket = False
    assert probe(DaSettings(celestia.url, TOKEN), start_height=50)["websocket"] is False


@pytest.mark.parametrize("error", ["method 'state.AccountAddress' not found", "missing permission to invoke it"])
def test_a_node_without_the_account_call_is_unchecked_and_gets_no_submission(
    celestia: FakeCelestia, error: str
) -> None:
    """local-da would make a block of an empty submission."""
    celestia.overrides["state.AccountAddress"] = RpcFailure(error)
    assert probe(DaSettings(celestia.url, TOKEN), start_height=0)["result"] == "unchecked"
    assert [method for method, _params in celestia.calls] == ["header.NetworkHead", "state.AccountAddress"]


def test_a_node_without_a_consensus_node_cannot_submit(celestia: FakeCelestia) -> None:
    celestia.overrides["state.AccountAddress"] = RpcFailure("node is running without state access. run with --core.ip")
    assert probe(DaSettings(celestia.url, TOKEN))["result"] == "cannot submit"


@pytest.mark.parametrize("balance", [None, [], {"amount": "many"}, RpcFailure("failed to query for balance")])
def test_a_balance_that_cannot_be_read_is_unchecked(celestia: FakeCelestia, balance: object) -> None:
    celestia.overrides["state.Balance"] = balance
    assert probe(DaSettings(celestia.url, TOKEN))["result"] == "unchecked"


@pytest.mark.parametrize("reply", [b"", b"SSH-2.0\r\n", b"HTTP/1.0 501 No\r\n\r\n<html>", b"HTTP/1.0 200 OK\r\n\r\n[]"])
def test_a_server_with_another_protocol_is_unchecked(serve: Callable[..., Server], reply: bytes) -> None:
    assert probe(DaSettings(f"http://{serve(reply).address}", TOKEN))["result"] == "unchecked"


def test_a_closed_port_is_unreachable() -> None:
    with socket.socket() as bound:
        bound.bind(("127.0.0.1", 0))
        assert probe(DaSettings(f"ws://127.0.0.1:{bound.getsockname()[1]}"))["result"] == "unreachable"


def test_secrets_that_the_server_echoes_are_masked(celestia: FakeCelestia) -> None:
    celestia.overrides["blob.Submit"] = RpcFailure(f"quota of {TOKEN} for /v1/key-in-path and a-password\nis used up")
    access: dict[str, t.Any] = probe(DaSettings(f"http://me:a-password@{celestia.address}/v1/key-in-path", TOKEN))
    assert access["reason"] == "quota of <hidden> for /v1/<hidden> and <hidden> is used up"


def test_the_size_is_tested_only_on_request_and_with_a_read_call(celestia: FakeCelestia) -> None:
    probe(DaSettings(celestia.url, TOKEN), start_height=50)
    assert celestia.largest_request_bytes < 1000
    assert probe(DaSettings(celestia.url, TOKEN), tests_size=True)["large_request_status"] == 200
    assert celestia.largest_request_bytes > 10**7 and celestia.calls[-1] == ("header.NetworkHead", [])


@pytest.mark.parametrize(("account", "result"), [("celestia1own", "ok"), (RpcFailure("not found"), "unchecked")])
def test_a_refusal_is_read_although_the_upload_fails(celestia: FakeCelestia, account: object, result: str) -> None:
    celestia.max_request_bytes, celestia.overrides["state.AccountAddress"] = 1 << 20, account
    access = probe(DaSettings(celestia.url, TOKEN), tests_size=True)
    assert (access["result"], access["large_request_status"]) == (result, 413)


def test_a_refusal_is_read_although_the_upload_stalls(celestia: FakeCelestia, monkeypatch: pytest.MonkeyPatch) -> None:
    finished = threading.Event()

    def refuse_and_stall(handler: t.Any) -> None:
        handler.send_error(413)
        finished.wait()

    monkeypatch.setattr(da_client.http_client, "_UPLOAD_SHARE", 0.01)
    celestia.max_request_bytes, celestia.refuse = 1 << 20, refuse_and_stall
    access = probe(DaSettings(celestia.url, TOKEN), tests_size=True)
    finished.set()
    assert access["large_request_status"] == 413


def test_a_dropped_large_request_does_not_change_the_result(celestia: FakeCelestia) -> None:
    celestia.max_request_bytes, celestia.refuse = 1 << 20, lambda _handler: None
    access = probe(DaSettings(celestia.url, TOKEN), tests_size=True)
    assert access["result"] == "ok" and "large_request_status" not in access


@pytest.mark.parametrize(
    ("user", "token", "is_sent"), [("evnode-poll@", "", True), ("evnode-poll@", TOKEN, False), ("", "", False)]
)
def test_the_user_name_for_polling_is_reported(celestia: FakeCelestia, user: str, token: str, is_sent: bool) -> None:
    assert ("sends_polling_user" in probe(DaSettings(f"http://{user}{celestia.address}", token))) is is_sent
