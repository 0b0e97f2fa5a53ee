# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import os
import signal
import socket
import subprocess
import sys
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.origin import Cgroup
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import node as _node
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.host import HostError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.node import end_listeners
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.block_log import last_produced_height
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.module_utils.handover.fake_cluster import (
    HALTED,
    TIMEOUT_S,
    Chain,
    Node,
    free_port,
    machine,
    member,
)

LISTEN = """
import socket, sys, time
host, port = sys.argv[1], int(sys.argv[2])
both = {"family": socket.AF_INET6, "dualstack_ipv6": True} if ":" in host else {}
with socket.create_server((host, port), **both):
    print("open", flush=True)
    time.sleep(60)
"""


@pytest.mark.parametrize(
    ("line", "height"),
    [
        ('{"level":"info","height":21,"txs":3,"message":"produced block"}', 21),
        ("\x1b[90m5:00PM\x1b[0m \x1b[32mINF\x1b[0m produced block \x1b[36mheight=\x1b[0m21 \x1b[36mtxs=\x1b[0m0", 21),
        ('{"level":"info","height":99,"message":"syncing block"}', 0),
        ('{"level":"info","height":99,"message":"not a produced block"}', 0),
        ("full node halted successfully", 0),
    ],
)
def test_produced_blocks_are_read_from_text_and_json(line, height):
    assert last_produced_height([line]) == height


@contextlib.contextmanager
def listener(host, port):
    """Run another process that listens at this address."""
    argv = [sys.executable, "-c", LISTEN, host, str(port)]
    with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True) as other:
        assert other.stdout.readline() == "open\n"
        yield other
        other.kill()


@pytest.mark.parametrize(
    ("node_at", "other_at", "stopped", "killed"),
    [
        pytest.param("127.0.0.1", "127.0.0.1", True, True, id="at-the-nodes-address"),
        pytest.param("127.0.0.1", "0.0.0.0", True, True, id="at-all-addresses"),
        pytest.param("127.0.0.1", "::", True, True, id="at-all-addresses-of-both-versions"),
        pytest.param("0.0.0.0", "127.0.0.2", True, True, id="at-one-of-the-nodes-addresses"),
        pytest.param("127.0.0.1", "127.0.0.2", True, False, id="at-another-address"),
        pytest.param("127.0.0.1", "127.0.0.1", False, False, id="while-the-node-runs"),
    ],
)
def test_only_a_process_that_blocks_the_stopped_nodes_address_is_killed(tmp_path, node_at, other_at, stopped, killed):
    port = free_port()
    settings = member(tmp_path, listen=(f"{node_at}:{port}",))
    node = Node(Chain(), settings)
    host = machine(settings, node)
    if stopped:
        node.stop()
    with listener(other_at, port) as other:
        host.start_node()
        assert node.runs_as == "single"
        assert [facts["process"].split()[0] for _event, facts in host.notes] == ([str(other.pid)] if killed else [])
        assert other.wait(TIMEOUT_S) == -signal.SIGKILL if killed else other.poll() is None


def started_by(monkeypatch, unit, *, container=None):
    """Make every process appear to have been started by this unit, or by a container in it."""
    cgroup = Cgroup(container or unit, unit, container, "docker" if container else "", None)
    monkeypatch.setattr(_node, "read_cgroup", lambda _path: cgroup)


@pytest.mark.parametrize(
    ("unit", "container", "main_pid", "killed"),
    [
        pytest.param("ev-node.service", None, "0", True, id="the-nodes-unit"),
        pytest.param("session-3.scope", None, "0", True, id="a-terminal"),
        pytest.param("ev-node-testnet.service", None, str(os.getpid()), False, id="another-chain"),
        pytest.param("gone.service", None, "0", False, id="a-unit-without-main-process"),
        pytest.param("docker.service", "f" * 64, "0", False, id="a-container"),
    ],
)
def test_process_of_another_unit_or_container_is_never_killed(tmp_path, monkeypatch, unit, container, main_pid, killed):
    started_by(monkeypatch, unit, container=container)
    settings = member(tmp_path, listen=(f"127.0.0.1:{free_port()}",))

    def run(argv, *, timeout=60, stdin=None):
        return Result(0, f"MainPID={main_pid}\n", "")

    with listener("127.0.0.1", int(settings.listen[0].rpartition(":")[2])) as other:
        processes = end_listeners(settings.listen[0], settings, run=run)
        assert [process["process"].split()[0] for process in processes] == ([str(other.pid)] if killed else [])
        assert other.wait(TIMEOUT_S) == -signal.SIGKILL if killed else other.poll() is None


def test_systemd_is_not_taken_for_a_stray_process_of_a_node_that_runs_as_root():
    """It holds the sockets of socket units."""
    systemd = _node._Listener(1, 0, "init.scope", is_container=False, opened_by=0, same_version=True)
    assert _node._is_of_a_service(systemd, lambda *_argv, **_options: Result(0, "", ""))


def test_an_address_is_free_as_soon_as_its_connections_are_closed():
    """The kernel keeps them in TIME_WAIT for a minute, which does not prevent listening."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        client = socket.create_connection(server.getsockname())
        accepted, _peer = server.accept()
        accepted.close()
        assert client.recv(1) == b""
        client.close()
        address = "{}:{}".format(*server.getsockname())
        assert not _node._is_free(address)
    assert _node._is_free(address)


@pytest.mark.parametrize(
    ("result", "status", "last_words", "proven"),
    [
        ("success", "0", [], True),
        ("success", "1", [], False),
        ("exit-code", "0", [], False),
        ("exit-code", "1", [HALTED], True),
    ],
)
def test_a_stop_is_proven_by_its_result_or_by_the_last_line_of_the_log(tmp_path, result, status, last_words, proven):
    settings = member(tmp_path)
    node = Node(Chain(), settings)
    node.result, node.status, node.shutdown_log = result, status, last_words
    unit = machine(settings, node).unit
    unit.remember_start()
    error = unit.stop_proven()
    assert (error == "") is proven, error


@pytest.mark.parametrize("facts", [{"ActiveState": "inactive", "MainPID": "7"}, {"ActiveState": "deactivating"}])
def test_a_unit_has_stopped_once_its_process_is_gone_too(tmp_path, facts):
    settings = member(tmp_path)
    assert "should be stopped" in machine(settings, Node(Chain(), settings)).unit.stop_problem(facts)


def test_only_listeners_at_the_address_are_found():
    port = free_port()
    with subprocess.Popen([sys.executable, "-c", LISTEN, "127.0.0.1", str(port)], stdout=subprocess.PIPE) as process:
        assert process.stdout.readline()
        assert [listener.pid for listener in _node._find_listeners(f"127.0.0.1:{port}")] == [process.pid]
        assert _node._find_listeners(f"127.0.0.1:{free_port()}") == []
        process.kill()


def test_a_restart_that_systemd_refuses_is_an_error(tmp_path):
    settings = member(tmp_path)
    node = Node(Chain(), settings)
    unit = machine(settings, node).unit
    unit.restart()
    assert [command.split()[1] for command in node.commands][-2:] == ["reset-failed", "restart"]
    node.fails["systemctl restart"] = "a dependency failed"
    with pytest.raises(_node.NodeError, match=r"restart ev-node\.service failed: a dependency failed"):
        unit.restart()


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a second account")
def test_process_of_another_account_that_was_passed_the_socket_is_not_killed():
    """The service account can pass its sockets to a root service."""
    with socket.create_server(("127.0.0.1", 0)) as opened_by_root:
        address = f"127.0.0.1:{opened_by_root.getsockname()[1]}"
        # It switches accounts itself, because the other account may be unable to execute this Python.
        script = "import os, time; os.setgid(65534); os.setuid(65534); print('open', flush=True); time.sleep(60)"
        argv = [sys.executable, "-c", script]
        with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True, pass_fds=[opened_by_root.fileno()]) as holder:
            assert holder.stdout.readline() == "open\n"
            assert end_listeners(address) == []
            assert holder.poll() is None
            holder.kill()


@pytest.mark.parametrize("taken", ["raft", "handover"])
def test_handover_is_refused_while_another_process_has_one_of_its_ports(tmp_path, monkeypatch, taken):
    started_by(monkeypatch, "ev-node-testnet.service")
    port = free_port()
    ports = {"raft_address": f"127.0.0.1:{port}"} if taken == "raft" else {"port": port}
    settings = member(tmp_path, **ports)
    host = machine(settings, Node(Chain(), settings))
    host.check()
    with listener("127.0.0.1", port) as other, pytest.raises(HostError) as refused:
        host.check()
    assert f"127.0.0.1:{port} is in use by {other.pid} (python" in refused.value.message
    assert "of ev-node-testnet.service; stop that process" in refused.value.message


def test_the_log_is_read_again_until_it_has_the_last_line(tmp_path):
    settings = member(tmp_path)
    unit = machine(settings, Node(Chain(), settings)).unit
    unit.log = mock.Mock(side_effect=[[], ["stopping"], ["stopping", HALTED]])
    assert unit.await_halted(TIMEOUT_S) == ["stopping", HALTED]


def test_the_log_of_an_unknown_invocation_is_not_used(tmp_path):
    settings = member(tmp_path)
    node = Node(Chain(), settings)
    node.log.append(HALTED)
    assert machine(settings, node).unit.log() == []


@pytest.mark.parametrize("micros", ["", "0", "2000000"])
def test_the_start_time_is_converted_from_the_monotonic_clock(tmp_path, monkeypatch, micros):
    monkeypatch.setattr(_node, "time", mock.Mock(time=lambda: 1000.0, clock_gettime=lambda _clock: 50.0))
    run = mock.Mock(return_value=Result(0, f"ExecMainStartTimestampMonotonic={micros}\n", ""))
    assert _node.NodeUnit(member(tmp_path), run).started_at() == (952.0 if micros == "2000000" else None)


@pytest.mark.parametrize(("spared", "killed"), [("ev-node.service", False), ("other.service", True)])
def test_a_holder_of_the_store_is_killed_unless_its_unit_is_spared(tmp_path, monkeypatch, spared, killed):
    started_by(monkeypatch, "ev-node.service")
    with (tmp_path / "000001.vlog").open("w") as store:
        holder = subprocess.Popen(["sleep", "600"], stdout=store)
    with holder:
        processes = _node.end_holders([str(tmp_path)], spared=spared)
        holder.terminate()
    assert (len(processes), -holder.returncode) == ((1, signal.SIGKILL) if killed else (0, signal.SIGTERM))


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a second account")
def test_a_listener_of_another_account_is_reported_and_left_running(tmp_path, monkeypatch, capsys):
    started_by(monkeypatch, "session-3.scope")
    port, run = free_port(), mock.Mock(return_value=Result(0, "User=no-such-account\n", ""))
    with listener("127.0.0.1", port) as other:
        assert end_listeners(f"127.0.0.1:{port}", member(tmp_path), run=run) == []
        assert other.poll() is None
    assert f"is in use by {other.pid} (python" in capsys.readouterr().err


def test_an_ipv6_only_listener_survives_if_the_ipv4_address_becomes_free(monkeypatch):
    started_by(monkeypatch, "session-3.scope")
    port = free_port()
    only_ipv6 = LISTEN.replace('"dualstack_ipv6": True', '"dualstack_ipv6": False')
    with subprocess.Popen([sys.executable, "-c", only_ipv6, "::", str(port)], stdout=subprocess.PIPE) as other:
        assert other.stdout.readline()
        # Without a deadline, so that a busy machine has the time to close the killed listener's socket.
        monkeypatch.setattr(_node, "boot_clock", lambda: 0.0)
        with listener("127.0.0.1", port) as blocker:
            killed = end_listeners(f"127.0.0.1:{port}")
        other.kill()
    assert [process["process"].split()[0] for process in killed] == [str(blocker.pid)]
