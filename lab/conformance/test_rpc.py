# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands and responses of a running single sequencer: ``version``, RPC and health."""

from __future__ import annotations

import base64
import re

import pytest

from .node import CHAIN_ID, Bench, Node, RpcError


@pytest.fixture(scope="module")
def single(shared_bench: Bench) -> Node:
    """A single sequencer with some blocks. The tests of this module only read from it."""
    node = shared_bench.sequencer()
    node.start()
    node.wait_height(5)
    return node


def test_version_has_two_lines_between_empty_ones(bench: Bench) -> None:
    done = bench.run("version")
    if done.rc != 0:
        # A build without version information reports an error, so tools must fall back to a checksum.
        assert done.error in ("git SHA not set", "version not set"), done.describe()
        return
    assert re.fullmatch(r"\nevolve version:  \S+\nevolve git sha:  \S+\n\n", done.stdout), repr(done.stdout)


def test_get_net_info_agrees_with_the_node_key(single: Node) -> None:
    info = single.call("P2PService/GetNetInfo")["netInfo"]
    assert (info["id"], info["listenAddresses"]) == (single.peer_id, [single.multiaddr])


def test_get_state(single: Node) -> None:
    state = single.state()
    assert state["chainId"] == CHAIN_ID
    assert int(state["lastBlockHeight"]) >= 5
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z", state["lastBlockTime"])


def test_get_state_leaves_out_a_height_of_0(bench: Bench) -> None:
    """A full node without peers has a state without a height."""
    node = bench.joiner("node-2", bench.sequencer())
    node.as_full_node()
    node.start()
    node.wait_rpc()
    assert "lastBlockHeight" not in node.state()
    assert node.header_store_head() == (0, "")


def test_get_block(single: Node) -> None:
    signed = single.header(3)
    assert set(signed) == {"header", "signature", "signer"}
    header = signed["header"]
    assert (header["height"], header["chainId"]) == ("3", CHAIN_ID)
    assert len(base64.b64decode(header["lastHeaderHash"])) == 32
    headers = [single.header(height)["header"] for height in range(1, 6)]
    times = [int(header["time"]) for header in headers]
    assert times == sorted(set(times)) and all(len(str(time)) == 19 for time in times)
    assert len({header.get("lastHeaderHash", "") for header in headers}) == 5


def test_get_block_0_is_the_latest(single: Node) -> None:
    before = single.height()
    assert int(single.header(0)["header"]["height"]) >= before


def test_get_block_that_does_not_exist(single: Node) -> None:
    """v1.2.3 returns 500 and ``internal`` instead of the documented 404 and ``not_found``. Tools must accept both."""
    with pytest.raises(RpcError) as refused:
        single.header(10_000_000)
    assert refused.value.status in (404, 500)
    assert refused.value.body["code"] in ("not_found", "internal")
    assert "not found" in refused.value.body["message"]


def test_get_metadata_that_does_not_exist(single: Node) -> None:
    with pytest.raises(RpcError) as refused:
        single.call("StoreService/GetMetadata", {"key": "no-such-key"})
    assert refused.value.status == 404 and refused.value.body["code"] == "not_found"


def test_head_hash_is_the_parent_hash_of_the_next_block(single: Node) -> None:
    height, digest = single.header_store_head()
    assert height >= 5
    single.wait_height(height + 1)
    assert single.parent_hash(height + 1) == digest


def test_the_same_namespace_setting_gives_the_same_namespace(single: Node) -> None:
    names = single.namespaces()
    assert set(names) == {"headerNamespace", "dataNamespace"}
    assert all(re.fullmatch(r"(0x)?[0-9a-f]{58}", value) for value in names.values())
    other = single.bench.joiner("node-2", single)
    for namespace in (single.bench.namespace, "another"):
        other.write_config(da={"namespace": namespace})
        other.start()
        other.wait_rpc()
        assert (other.namespaces() == names) is (namespace != "another")
        assert other.stop() == 0


def test_health(single: Node) -> None:
    assert single.request("GET", "/health/live") == (200, b"OK\n")
    assert single.request("GET", "/health/ready") == (200, b"READY\n")


def test_raft_node_of_a_node_without_raft_is_an_empty_reply(single: Node) -> None:
    with pytest.raises(RpcError) as nothing:
        single.request("GET", "/raft/node")
    assert nothing.value.kind == "empty"
    single.wait_rpc()
