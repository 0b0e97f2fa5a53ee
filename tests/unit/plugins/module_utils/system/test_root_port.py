# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Privileged source ports, which preflight binds from several threads."""

from __future__ import annotations

import socket
import time
from concurrent.futures import ThreadPoolExecutor

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import root_port


def test_threads_do_not_overwrite_each_others_service_lookup(monkeypatch):
    shared_buffer = []

    def getservbyport(port, _protocol):
        shared_buffer[:] = [port]
        time.sleep(0.01)
        assert shared_buffer == [port]
        if port % 2:
            return "service"
        raise OSError("port/proto not found")

    def bind(address):
        with root_port.bind(address) as sock:
            return sock.getsockname()[1]

    monkeypatch.setattr(socket, "getservbyport", getservbyport)
    monkeypatch.setattr(root_port, "PORTS", range(30000, 31000))  # these need no privileges
    with ThreadPoolExecutor(8) as pool:
        assert [port % 2 for port in pool.map(bind, ["127.0.0.1"] * 8)] == [0] * 8
