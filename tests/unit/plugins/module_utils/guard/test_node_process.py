# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which process the guard kills."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.node_process import NodeProcess

LISTENER = "import socket; s = socket.create_server(('127.0.0.1', 0)); print(s.getsockname()[1], flush=True); input()"


@pytest.fixture
def processes():
    started = [subprocess.Popen([sys.executable, "-c", LISTENER], stdin=-1, stdout=-1, text=True) for _ in range(2)]
    yield started
    for process in started:
        process.kill()
        process.communicate()


def test_only_the_process_that_listens_on_the_port_is_killed(processes):
    ports = [int(process.stdout.readline()) for process in processes]
    node = NodeProcess(ports[0], "chain.service")
    assert node.find() == processes[0].pid
    assert node.kill()
    assert processes[0].wait(30) == -9
    assert processes[1].poll() is None
    assert not node.kill()


def test_a_known_process_is_killed_without_a_search(processes, monkeypatch):
    monkeypatch.delattr(NodeProcess, "find")
    assert NodeProcess(0, "chain.service").kill(processes[0].pid)
    assert processes[0].wait(30) == -9


def test_a_process_stays_known_without_its_port_until_it_exits(processes, monkeypatch):
    node = NodeProcess(int(processes[0].stdout.readline()), "chain.service")
    assert (node.find_known(), node.find()) == (0, processes[0].pid)
    monkeypatch.setattr(node, "_search", int)
    assert node.find() == processes[0].pid
    processes[0].kill()
    os.waitid(os.P_PID, processes[0].pid, os.WEXITED | os.WNOWAIT)
    assert node.find() == 0
