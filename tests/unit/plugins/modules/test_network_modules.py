# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json
import os
import socket
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.peer_id import peer_id
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import root_port
from ansible_collections.evnode.sequencer_ha.plugins.modules import host_info, node_status_info, peer_id_info, rtt_info

PUBLIC = bytes(range(32))
KEY = json.dumps(
    {"priv_key": base64.b64encode(bytes(32) + PUBLIC).decode(), "pub_key": base64.b64encode(PUBLIC).decode()}
)


@pytest.fixture
def key_path(tmp_path: Path) -> str:
    path = tmp_path / "node_key.json"
    path.write_text(KEY)
    return str(path)


def test_peer_id_without_a_node(run_module, key_path, tmp_path):
    for where in ({}, {"rpc_address": "127.0.0.1:1"}):
        result = run_module(peer_id_info, {"node_key": key_path, **where})
        assert (result["peer_id"], result["changed"]) == (peer_id(PUBLIC), False)
    missing = {"node_key": str(tmp_path / "none")}
    assert "Run the provision stage" in run_module(peer_id_info, missing)["msg"]
    assert run_module(peer_id_info, missing, check=True)["peer_id"] is None


def test_peer_id_is_compared_with_the_running_node(run_module, key_path, recorded_node):
    node = recorded_node("single")
    asked = {"node_key": key_path, "rpc_address": node.address}
    refused = run_module(peer_id_info, asked)["msg"]
    assert f"has peer ID {peer_id(PUBLIC)}, but the node at {node.address} reports " in refused
    answer = {"status": 200, "body": json.dumps({"netInfo": {"id": peer_id(PUBLIC)}})}
    node.put("POST", "/evnode.v1.P2PService/GetNetInfo", {}, answer)
    assert run_module(peer_id_info, asked)["peer_id"] == peer_id(PUBLIC)


@pytest.fixture
def status_at(run_module, monkeypatch):
    """Query a unit whose node responds at an address, or does not listen at all."""

    def ask(address, **more):
        monkeypatch.setattr(status, "find_addresses", lambda asked, **_kwargs: asked._replace(rpc_address=address))
        return run_module(node_status_info, {"unit": "no-such-unit", **more})

    return ask


def test_status_module_never_fails_for_a_node_that_is_down(status_at):
    result = status_at("127.0.0.1:1")
    assert (result.get("failed"), result["status"]["height"]) == (None, None)
    assert "no-such-unit.service listens nowhere" in status_at("")["status"]["reasons"]["height"]


def test_status_module_returns_the_reading_from_before_its_wait(status_at, recorded_node):
    result = status_at(recorded_node("raft").address, grow_by=1, grow_timeout=0.01)
    assert (result["status"]["leader"], result["changed"]) == (True, False)
    assert result["earlier"]["height"] == result["status"]["height"] > 0


def test_rtt_module_takes_a_list_of_members_as_it_is(run_module):
    members = [{"name": "a", "address": "127.0.0.1", "node_id": "n", "peer_id": None, "sequencer": True}]
    result = run_module(rtt_info, {"peers": members, "count": 2, "interval": 0.001, "port": 1})
    assert [(entry["peer"], entry["sent"], entry["received"]) for entry in result["rtt"]] == [("a", 2, 2)]
    assert "one has no 'address'" in run_module(rtt_info, {"peers": [{"name": "a"}], "port": 1})["msg"]
    assert "greater than zero" in run_module(rtt_info, {"peers": members, "count": 0, "port": 1})["msg"]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can use the source ports of members")
def test_rtt_module_probes_from_the_source_ports_of_a_handover(run_module):
    asked = {"count": 1, "port": 1, "endpoints": [{"name": "DA", "address": "127.0.0.1", "port": 1}]}
    with socket.create_server(("127.0.0.1", 0)) as listener:
        asked.update(peers=[{"name": "a", "address": "127.0.0.1"}], ports=[listener.getsockname()[1]])
        answers = run_module(rtt_info, asked)["ports"]
        found = [entry for entry in answers if entry["state"] != "taken"]
        _link, (_host, source) = listener.accept()
    assert [(entry["peer"], entry["state"]) for entry in found] == [("a", "open"), ("DA", "refused")]
    assert source in root_port.PORTS


def test_host_module_reads_this_machine(run_module, tmp_path):
    node = {"home": str(tmp_path), "db_path": str(tmp_path / "data")}
    result = run_module(host_info, {"address": "127.0.0.1", "profile": node})
    host = result["host"]
    assert (host["has_address"], host["home_has_blocks"]) == (True, False)
    assert host["free_bytes"] > 0
    assert 1_500_000_000 < host["clock"]["began"] < host["clock"]["ended"]


def test_host_module_queries_a_client_at_the_url_with_credentials(run_module, recorded_node):
    client = recorded_node("single")
    question = {"jsonrpc": "2.0", "id": 1, "method": "web3_clientVersion", "params": []}
    client.put("POST", "/", question, {"status": 200, "body": '{"result": "geth"}'})
    words = ["start", f"--evm.eth-url=http://node:s3cret@{client.address}"]
    arguments = base64.b64encode(json.dumps(words).encode()).decode()
    node = {"execution": {"eth_url": "http://<hidden>@127.0.0.1:1"}}
    result = run_module(host_info, {"profile": node, "arguments": arguments})
    assert result["host"]["execution"]["version"] == "geth"
    assert "s3cret" not in json.dumps(result)
    assert arguments not in json.dumps(result)
