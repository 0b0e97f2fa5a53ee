# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The large request to another member's Raft port."""

from __future__ import annotations

import ctypes
import socket
import struct

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import raft_link

_SO_ATTACH_FILTER = 26
# BPF: load the length, and drop the packet if that is above 1,400 bytes.
_DROP_LARGE = [(0x80, 0, 0, 0), (0x25, 0, 1, 1400), (0x06, 0, 0, 0), (0x06, 0, 0, 0xFFFF)]


@pytest.fixture
def listener(monkeypatch):
    """A port at which nothing responds, as while a node waits for its disk."""
    monkeypatch.setattr(raft_link, "_TIMEOUT_S", 0.5)
    with socket.create_server(("127.0.0.1", 0)) as sock:
        yield sock


def test_a_member_that_responds(serve):
    server = serve(b"\xa0\x80")
    link = raft_link.probe_link("127.0.0.1", int(server.address.rpartition(":")[2]))
    assert link["drops_large_packets"] is False and link["rtt_ms"] is not None
    assert len(server.requests[0]) > 9216


def test_a_slow_member_is_no_network_fault(listener):
    assert raft_link.probe_link(*listener.getsockname())["drops_large_packets"] is False


def test_a_path_that_drops_large_packets(listener):
    program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in _DROP_LARGE))
    listener.setsockopt(socket.SOL_SOCKET, _SO_ATTACH_FILTER, struct.pack("HP", 4, ctypes.addressof(program)))
    assert raft_link.probe_link(*listener.getsockname())["drops_large_packets"] is True


def test_a_closed_port_has_no_result():
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        assert raft_link.probe_link(*reserved.getsockname()) is None
