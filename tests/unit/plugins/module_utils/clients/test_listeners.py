# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which ports the proxy must leave alone."""

from __future__ import annotations

import socket

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import listeners
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.procfs import tcp_sockets


def test_a_listener_on_loopback_is_not_exposed():
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert "loopback only" in listeners.find_address_problem(server.getsockname()[1], tcp_sockets(), "127.0.0.1")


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
