# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The RPC port serves other hosts as the proxy's own port serves programs on a member."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy
from tests.integration.proxy.test_execution_clients import ask_name, start
from tests.integration.proxy.world import PORTS, get, open_websocket, post

RPC_PORT = 8080


def test_it_leads_to_the_leaders_loopback_ports_and_to_no_other(make_world, prefix):
    rpc = {"port": RPC_PORT, "is_private": False}
    world = start(make_world, "c", prefix=prefix, is_peered=True, listen="loopback", websocket_port=PORTS[0], rpc=rpc)
    world.only_websockets = PORTS[0]
    connection = world.connect(RPC_PORT, address=world.a.other_address)
    connection.request("POST", "/", b"call", {"X-Evnode-Proxy-Port": "8551", "Host": "localhost:8551"})
    assert connection.getresponse().status == 202
    (received,) = world.received
    assert (received.member, received.port) == ("c", PORTS[1])
    assert received.headers["X-Forwarded-For"] == world.client_address
    assert ask_name(open_websocket(world.connect(RPC_PORT))) == "c"
    assert get(world.connect(RPC_PORT), client_proxy.HEALTH_PATH) == (200, client_proxy.READY)


def test_for_load_balancers_it_is_open_only_at_the_members_address(make_world):
    world = start(make_world, "c", is_peered=True, rpc={"port": RPC_PORT, "is_private": True})
    assert post(world.connect(RPC_PORT)) == 202
    with pytest.raises(ConnectionRefusedError):
        post(world.connect(RPC_PORT, address=world.a.other_address))
