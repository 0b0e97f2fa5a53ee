# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which ports the proxy must leave alone."""

from __future__ import annotations

import os
import socket
import subprocess
import sys
from subprocess import PIPE

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import listeners
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.client_proxy import Proxy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.procfs import listening_sockets_of


def test_only_the_services_own_sockets_count():
    """A gateway that asks for a password can listen on the same port at another address."""
    script = "import socket, sys; held = socket.create_server(('127.0.0.3', int(sys.argv[1]))); print(); input()"
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        with subprocess.Popen([sys.executable, "-uc", script, str(port)], stdin=PIPE, stdout=PIPE) as gateway:
            gateway.stdout.readline()
            assert listeners.list_addresses(port, listening_sockets_of(os.getpid())) == ["127.0.0.1"]
            proxy = Proxy([("127.0.0.1", port)], 9311, 9310, {}, "127.0.0.1", has_execution_client=False, uid=1)
            assert listeners.list_moved_ports(proxy) == []
            server.close()
            assert listeners.list_moved_ports(proxy) == [port]
            gateway.kill()


def test_a_port_must_listen_where_the_other_members_connect():
    assert "does not listen on 10.87.0.11" in listeners.find_address_problem(["10.87.0.21", "::"], "10.87.0.11")
    for addresses in (["0.0.0.0"], ["10.87.0.11"], ["127.0.0.1", "::1"]):
        assert listeners.find_address_problem(addresses, "10.87.0.11") is None


@pytest.mark.parametrize(
    ("replies", "problem"),
    [
        ([b"HTTP/1.1 404 Not Found", b"HTTP/1.1 404 Not Found"], None),
        ([b""], "it does not serve plain HTTP"),
        ([b"HTTP/1.0 400 Bad Request\r\n\r\nThis port needs HTTPS"], "it does not serve plain HTTP"),
        ([b"HTTP/1.1 200 OK", b"\0\0\0\4\0"], "it serves HTTP/2, so its clients may use gRPC"),
    ],
)
def test_tls_and_grpc_are_not_cut_off(monkeypatch, replies, problem):
    remaining = iter(replies)
    monkeypatch.setattr(listeners, "_exchange", lambda *_arguments: next(remaining))
    assert listeners.find_protocol_problem("127.0.0.1", 1) == problem
