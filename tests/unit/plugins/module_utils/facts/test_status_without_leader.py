# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member that knows no leader listens only on its Raft port."""

from __future__ import annotations

import ipaddress
import os
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient, RpcError
from tests.unit.plugins.conftest import systemd_reply


def test_the_raft_port_is_not_mistaken_for_the_rpc_port(monkeypatch: pytest.MonkeyPatch) -> None:
    raft_port = mock.Mock(ip=ipaddress.ip_address("192.0.2.1"), port=5001)
    monkeypatch.setattr(status, "listening_sockets_of", lambda _pid: [raft_port])
    monkeypatch.setattr(NodeClient, "_request", mock.Mock(side_effect=RpcError("empty", "closed without an answer")))
    for module in (status, raft_probe):
        monkeypatch.setattr(module, "query_member", lambda address, **_options: RaftMember("node-1", address, 3, 453))
    read = status.collect(
        status.StatusQuery(unit="chain", only_the_node=True),
        run=lambda argv, **_kwargs: systemd_reply(argv, {"MainPID": os.getpid()}),
    )
    assert (read["height"], read["raft_index"]) == (None, 453)
    assert "waiting for a leader" in read["reasons"]["height"]


def test_a_node_that_waits_for_its_disk_still_has_a_raft_index(monkeypatch, recorded_node):
    rpc_port = int(recorded_node("raft").address.rpartition(":")[2])
    listeners = [("127.0.0.1", rpc_port), ("192.0.2.1", 7676), ("192.0.2.1", 5001)]
    sockets = [mock.Mock(ip=ipaddress.ip_address(address), port=port) for address, port in listeners]

    def query_member(address, timeout=1.0):
        if timeout < 2 or not address.endswith(":5001"):
            raise RaftProbeError("no answer")
        return RaftMember("node-1", address, 3, 453)

    monkeypatch.setattr(status, "listening_sockets_of", lambda _pid: sockets)
    for module in (status, raft_probe):
        monkeypatch.setattr(module, "query_member", query_member)
    monkeypatch.setattr(status, "read_peers", lambda _unit: {"node-2": "192.0.2.2:5001"})
    read = status.collect(
        status.StatusQuery(unit="chain", only_the_node=True),
        run=lambda argv, **_kwargs: systemd_reply(argv, {"MainPID": os.getpid()}),
    )
    assert read["raft_index"] == 453
