# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Round-trip times and ports."""

from __future__ import annotations

import contextlib
import socket
import struct
import threading

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import port as _port
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import rtt
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import ProcessError, Result


@contextlib.contextmanager
def full_backlog():
    """A listener with a full backlog drops further connection attempts, like a firewall."""
    with socket.socket() as listener, contextlib.ExitStack() as held:
        listener.bind(("127.0.0.1", 0))
        listener.listen(0)
        for _each in range(3):
            waiting = held.enter_context(socket.socket())
            waiting.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            waiting.setblocking(False)
            waiting.connect_ex(listener.getsockname())
        yield _port.Target("silent", *listener.getsockname())


def test_statistics():
    found = rtt.summarize([10.0, 30.0, 20.0], 4)
    assert found == {
        "sent": 4, "received": 3, "loss": 0.25, "min_ms": 10.0, "avg_ms": 20.0, "max_ms": 30.0, "jitter_ms": 15.0,
    }  # fmt: skip
    assert rtt.summarize([], 4)["max_ms"] is None


@pytest.fixture
def open_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield listener.getsockname()[1]


def test_peers_that_listen_refuse_and_drop(open_port):
    """The first two get round-trip times, the third an error reason."""
    peers = [_port.Target("open", "127.0.0.1", open_port), _port.Target("refused", "127.0.0.2", open_port)]
    found = rtt.measure(peers, count=5, interval=0.001, timeout=60)
    assert [(entry["peer"], entry["received"]) for entry in found] == [("open", 5), ("refused", 5)]
    assert all(entry["max_ms"] > 0 for entry in found)
    with full_backlog() as silent:
        (found,) = rtt.measure([silent], count=2, interval=0.001, timeout=0.05)
    assert (found["received"], found["loss"], found["max_ms"]) == (0, 1.0, None)
    assert found["reason"] == f"port {silent.port} of 127.0.0.1: no answer within 0.05 s"


class NetworkPath:
    """A network path with an MTU: larger packets are dropped, or a router reports the MTU and the kernel caches it."""

    def __init__(self, carries: int, *, route: int = 1500, tells: bool = False) -> None:
        self.carries, self.route, self.tells = carries, route, tells

    def __call__(self, argv: list[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        size = int(argv[argv.index("-s") + 1]) + 28 if "-s" in argv else 84
        if size > self.carries and self.tells:
            self.route = self.carries
        return Result(int(size > self.carries), "", "")


@pytest.mark.parametrize(
    ("way", "found"),
    [
        (NetworkPath(1500), (1500, True)),
        (NetworkPath(1400), (1500, False)),
        (NetworkPath(1400, tells=True), (1400, True)),
        (NetworkPath(9000, route=9000), (9000, True)),
        (NetworkPath(0), (None, None)),
    ],
    ids=["carries-all", "black-hole", "a-router-that-tells", "jumbo-frames", "no-echo"],
)
def test_full_size_packets(monkeypatch, way, found):
    monkeypatch.setattr(rtt, "_route_mtu", lambda _address: way.route)
    assert rtt.probe_mtu("10.0.0.9", way) == found


def test_the_mtu_is_unknown_without_ping():
    def missing(_argv, **_args):
        raise ProcessError("ping is needed and was not found on this host; install it")

    assert rtt.probe_mtu("127.0.0.1", missing) == (None, None)


@pytest.mark.parametrize("address", ["127.0.0.1", "::1"])
def test_the_kernel_reports_the_route_mtu(address):
    assert 1280 < (rtt._route_mtu(address) or 0) <= 9216


def test_states_of_ports(open_port):
    addresses = {"one": "127.0.0.1", "named": "localhost", "two": "127.0.0.2", "unknown": "no..name"}
    targets = [_port.Target(peer, address, open_port) for peer, address in addresses.items()]
    with full_backlog() as silent:
        answers = _port.connect(targets, timeout=60) + _port.connect([silent], timeout=0.05)
    states = {answer["peer"]: answer["state"] for answer in answers}
    reasons = {answer["peer"]: answer["reason"] for answer in answers}
    expected = {"one": "open", "named": "open", "two": "refused", "unknown": "unreachable", "silent": "filtered"}
    assert states == expected
    assert reasons["one"] is None and "refused" in reasons["two"]
    assert "no..name cannot be resolved" in reasons["unknown"] and "no answer within 0.05 s" in reasons["silent"]


def test_a_port_that_resets_right_after_the_handshake_is_open(monkeypatch):
    """The proxy does that to a host that is not a member yet. On a busy host, the reset arrives within connect()."""

    class LateSocket(socket.socket):
        def connect(self, address):
            super().connect(address)
            raise ConnectionResetError(104, "Connection reset by peer")

    with socket.create_server(("127.0.0.1", 0)) as server:
        monkeypatch.setattr(socket, "socket", LateSocket)
        (found,) = _port.connect([_port.Target("node-1", *server.getsockname())], timeout=60)
    assert (found["state"], found["reason"], found["source"]) == ("open", None, "127.0.0.1")


def test_listening_waits_until_the_ports_are_open(commands, fake_clock):
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        port = listener.getsockname()[1]
        states = iter(["inactive", "activating", "active", "active"])
        commands.answer_with(["systemctl", "show"], lambda _argv: Result(0, f"ActiveState={next(states)}\n", ""))
        commands.answer(["systemctl", "reset-failed"])
        commands.answer(["systemd-run"])
        fake_clock.sleep = lambda seconds: listener.listen()
        _port.listen("127.0.0.1", [port], 30, python="/usr/bin/python3", run=commands, clock=fake_clock)
    (argv,) = commands.starting_with("systemd-run")
    assert "--unit=evnode-probe.service" in argv
    assert "--property=RuntimeMaxSec=30" in argv
    assert argv[-2:] == ["127.0.0.1", str(port)]


def test_a_listener_that_exits_is_reported_and_removed(commands, fake_clock):
    states = iter(["inactive"])
    commands.answer_with(["systemctl", "show"], lambda _argv: Result(0, f"ActiveState={next(states, 'failed')}\n", ""))
    commands.answer(["systemctl", "reset-failed"])
    commands.answer(["systemd-run"])
    commands.answer(["journalctl"], "OSError: [Errno 98] Address already in use\n")

    with pytest.raises(_port.PortError, match="Address already in use"):
        _port.listen("127.0.0.1", [1], 30, python="python3", run=commands, clock=fake_clock)


def test_a_hanging_name_lookup_does_not_block(monkeypatch):
    """The DA node's host name comes from a configuration that the chain's account can write."""
    answered = threading.Event()
    resolve = socket.getaddrinfo

    def hang(*arguments, flags=0, **more):
        if not flags:
            answered.wait(20)
        return resolve(*arguments, flags=socket.AI_NUMERICHOST, **more)

    monkeypatch.setattr(socket, "getaddrinfo", hang)
    monkeypatch.setattr(_port, "_RESOLVE_TIMEOUT_S", 0.05)
    (found,) = _port.connect([_port.Target("da", "da.invalid", 443)], timeout=1.0)
    answered.set()
    assert found["state"] == "unreachable"
    assert "da.invalid cannot be resolved: no answer within" in found["reason"]


@pytest.mark.parametrize(
    ("number", "directory", "port", "ports"),
    [
        pytest.param("1", "/h/raft", 5001, [5001, 5002], id="first-cluster"),
        pytest.param("2", "/h/raft-2", 5002, [5001, 5002], id="second-cluster"),
        pytest.param(None, "/h/raft-4", 7012, [7011, 7012], id="before-its-first-start"),
        pytest.param(None, "/h/raft", 7011, [7011, 7012], id="first-cluster-before-its-start"),
    ],
)
@pytest.mark.parametrize("file", ["args.env", "evnode.yaml"])
def test_a_chain_keeps_both_ports_of_its_clusters(tmp_path, number, directory, port, ports, file):
    configuration, state = tmp_path / "etc" / "testnet" / "raft", tmp_path / "state" / "testnet"
    configuration.mkdir(parents=True)
    state.mkdir(parents=True)
    if number:
        (state / "cluster").write_text(f"{number}\n")
    yaml = f'raft:\n  peers: "b@10.0.0.2:9"\n  raft_addr: "10.0.0.1:{port}"\n  raft_dir: {directory}\n  snap_count: 3\n'
    arguments = (
        f'EVNODE_HA_ARGS="start --evnode.raft.raft_addr=10.0.0.1:{port} --evnode.raft.raft_dir={directory} -x"\n'
    )
    (configuration / file).write_text(arguments if file == "args.env" else yaml)
    (tmp_path / "etc" / "prepared").mkdir()
    found = _port.raft_ports_of_chains(str(tmp_path / "etc"), str(tmp_path / "state"))
    assert found == dict.fromkeys(ports, "testnet")


def test_a_da_node_that_accepts_connections_but_never_responds_is_silent(serve):
    """Any response counts as working, and so does closing the connection, as a TLS server does."""
    with socket.create_server(("127.0.0.1", 0)) as unresponsive:
        answering, closing = serve(b"HTTP/1.1 405 Method Not Allowed\r\n\r\n"), serve(b"")
        ports = [
            unresponsive.getsockname()[1],
            *(int(server.address.rpartition(":")[2]) for server in (answering, closing)),
            1,
        ]
        targets = [_port.Target("DA", "127.0.0.1", port) for port in ports]
        found = _port.request(targets, timeout=5, reply_s=0.3)
    assert [answer["state"] for answer in found] == ["silent", "open", "open", "refused"]
