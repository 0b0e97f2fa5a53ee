# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cheap request with which the services follow a node's height."""

from __future__ import annotations

import socket

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient, RpcError


def test_a_polled_height_needs_no_parsed_response(recorded_node, monkeypatch):
    client = NodeClient(recorded_node("raft").address)
    height = client.state()["height"]
    monkeypatch.delattr(NodeClient, "state")
    assert client.poll_height() == height > 0


def test_a_polled_height_has_the_errors_and_the_default_of_the_state(recorded_node):
    node = recorded_node("raft")
    node.put("POST", "/evnode.v1.StoreService/GetState", {}, {"status": 200, "body": '{"state": {}}'})
    assert NodeClient(node.address).poll_height() == 0
    node.put("POST", "/evnode.v1.StoreService/GetState", {}, {"status": 500, "body": '{"lastBlockHeight": "7"}'})
    with socket.create_server(("127.0.0.1", 0)) as silent:
        addresses = {"http": node.address, "refused": "127.0.0.1:1", "timeout": f"127.0.0.1:{silent.getsockname()[1]}"}
        for kind, address in addresses.items():
            with pytest.raises(RpcError) as error:
                NodeClient(address, timeout=0.01 if kind == "timeout" else 60).poll_height()
            assert error.value.kind == kind
