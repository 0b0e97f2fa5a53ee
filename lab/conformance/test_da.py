# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The answers of a Celestia node that the collection's DA checks rely on.

Here the tests run against the lab's DA stand-in. `make celestia` runs them against real light nodes.
"""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import re
import shlex
import sys
from collections.abc import Iterator
from typing import Any, NamedTuple

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_client import DaSettings, probe
from lab import da_standin, network
from lab.conformance.conftest import da_node
from lab.da_client import DaClient, DaError

BLOB = {"namespace": base64.b64encode(bytes(19) + b"conformanc").decode(), "data": "YmxvYg==", "share_version": 0}
WEBSOCKET_HANDSHAKE = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": base64.b64encode(bytes(16)).decode(),
}


class DaNodes(NamedTuple):
    """`funded` and `read_only` are clients of one node. The others have write tokens, and `pruned` a tail above 1."""

    funded: DaClient
    read_only: DaClient
    unfunded: DaClient
    pruned: DaClient


@pytest.fixture(scope="module")
def da_nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[DaNodes]:
    directory = tmp_path_factory.mktemp("da")
    command = shlex.join([sys.executable, "-P", da_standin.__file__, str(directory), "{address}", "{port}"])
    with da_node(command, directory, ports=len(da_standin.NODES)) as address:
        da = da_standin.StandinDa(directory, "127.0.0.1", int(address.rpartition(":")[2]))
        da.set_balance(0, "node-2")
        da.set_tail(5, "node-3")
        read_only = DaClient(da.url("node-1"), da.new_token("node-1", "read"))
        funded, unfunded, pruned = (DaClient(da.url(node), da.new_token(node)) for node in da_standin.NODES[1:4])
        yield DaNodes(funded, read_only, unfunded, pruned)


def error_of(client: DaClient, method: str, *params: Any) -> str:
    """The message of a call that the node refuses with HTTP status 200 and error code 1."""
    with pytest.raises(DaError) as raised:
        client.call(method, *params)
    assert (raised.value.status, raised.value.code) == (200, 1), raised.value
    return str(raised.value)


def probe_with(client: DaClient, start_height: int | None = None) -> dict[str, Any]:
    with network.inside(client.netns) if client.netns else contextlib.nullcontext():
        return dict(probe(DaSettings(client.url, client.token or ""), start_height=start_height))


class TestDaNode:
    def test_an_invalid_token_gets_401_without_a_body(self, da_nodes: DaNodes) -> None:
        for token in ("garbage", da_nodes.unfunded.token):
            client = dataclasses.replace(da_nodes.funded, token=token)
            assert client.request("POST", "{}") == (401, b"")
            assert client.request("GET", None, WEBSOCKET_HANDSHAKE) == (401, b"")

    def test_a_request_without_a_token_has_no_permissions(self, da_nodes: DaNodes) -> None:
        anonymous = dataclasses.replace(da_nodes.funded, token=None)
        assert error_of(anonymous, "node.Ready") == "missing permission to invoke 'Ready' (need 'read')"
        assert anonymous.request("GET")[0] == 400

    def test_an_empty_submission_shows_the_write_permission(self, da_nodes: DaNodes) -> None:
        refusal = "missing permission to invoke 'Submit' (need 'write')"
        assert error_of(da_nodes.read_only, "blob.Submit", [], {}) == refusal
        for client in (da_nodes.funded, da_nodes.unfunded):
            assert error_of(client, "blob.Submit", [], {}) == "state: no blobs provided"

    def test_balances_are_strings(self, da_nodes: DaNodes) -> None:
        empty = {"denom": "utia", "amount": "0"}
        assert da_nodes.unfunded.call("state.Balance") == empty
        address = da_nodes.unfunded.call("state.AccountAddress")
        assert re.fullmatch("celestia1[a-z0-9]{38}", address)
        assert da_nodes.read_only.call("state.BalanceForAddress", address) == empty
        assert re.fullmatch("[1-9][0-9]*", da_nodes.read_only.call("state.Balance")["amount"])

    def test_only_a_funded_account_can_submit(self, da_nodes: DaNodes) -> None:
        before = da_nodes.funded.height()
        assert da_nodes.funded.call("blob.Submit", [BLOB], {}) >= before
        address = da_nodes.unfunded.call("state.AccountAddress")
        assert f"account for signer {address} not found" in error_of(da_nodes.unfunded, "blob.Submit", [BLOB], {})

    @pytest.mark.parametrize("method", ["header.NetworkHead", "header.LocalHead", "header.Tail"])
    def test_a_header_has_its_height_as_a_string(self, da_nodes: DaNodes, method: str) -> None:
        header = da_nodes.read_only.call(method)["header"]
        assert re.fullmatch("[1-9][0-9]*", header["height"]) and header["chain_id"]

    @pytest.mark.parametrize("method", ["header.GetByHeight", "blob.GetAll"])
    def test_heights_outside_the_retention_are_refused(self, da_nodes: DaNodes, method: str) -> None:
        client, tail = da_nodes.pruned, da_nodes.pruned.height("header.Tail")
        namespaces = [[BLOB["namespace"]]] if method == "blob.GetAll" else []
        assert error_of(client, method, 0, *namespaces) == "height is equal to 0"
        assert error_of(client, method, 1, *namespaces) == f"requested header (1) is below Tail ({tail})"
        future = r"header: given height is from the future: networkHeight: \d+, requestedHeight: 10000000"
        assert re.fullmatch(future, error_of(client, method, 10_000_000, *namespaces))

    def test_the_tail_is_served(self, da_nodes: DaNodes) -> None:
        tail = da_nodes.pruned.height("header.Tail")
        assert da_nodes.pruned.call("header.GetByHeight", tail)["header"]["height"] == str(tail)
        assert da_nodes.pruned.call("blob.GetAll", tail, [base64.b64encode(bytes(19) + b"unused....").decode()]) is None

    def test_an_unknown_method_gets_500(self, da_nodes: DaNodes) -> None:
        with pytest.raises(DaError, match=r"method 'state\.Unknown' not found") as raised:
            da_nodes.funded.call("state.Unknown")
        assert (raised.value.status, raised.value.code) == (500, -32601)

    def test_a_websocket_handshake_is_accepted(self, da_nodes: DaNodes) -> None:
        assert da_nodes.funded.request("GET", None, WEBSOCKET_HANDSHAKE)[0] == 101

    def test_the_probe_tells_the_causes_apart(self, da_nodes: DaNodes) -> None:
        for token in (None, da_nodes.unfunded.token):
            assert probe_with(dataclasses.replace(da_nodes.funded, token=token))["result"] == "token rejected"
        assert probe_with(da_nodes.read_only)["result"] == "read-only"
        assert probe_with(da_nodes.unfunded)["result"] == "unfunded"
        access = probe_with(da_nodes.funded, 1)
        assert (access["result"], access["start_served"], access["websocket"]) == ("ok", True, True)

    @pytest.mark.parametrize("height", [0, 1, 10_000_000])
    def test_the_probe_detects_an_unserved_height(self, da_nodes: DaNodes, height: int) -> None:
        access = probe_with(da_nodes.pruned, height)
        assert (access["start_served"], access["tail"]) == (False, da_nodes.pruned.height("header.Tail"))
