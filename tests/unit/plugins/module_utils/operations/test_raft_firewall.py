# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rules for a member's Raft port, and when they are not installed."""

from __future__ import annotations

import contextlib
import os
import shutil
import socket
import subprocess
import sys

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import raft_firewall
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.raft_firewall import Peer, RaftPort, Rules
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import ProcessError, Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import run as run_command
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.systemd import isolated_network

ME = Peer("node-1", "10.0.0.1:5001")
PEERS = [Peer("node-2", "10.0.0.2:5001", ("10.0.0.102",)), Peer("node-3", "10.0.0.3:5001", ("10.0.0.3",))]


class Clock:
    """Time that passes only in waiting, and lets a new connection of each peer arrive every second."""

    def __init__(self, host: Host) -> None:
        self.host, self.now = host, 0.0

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds
        self.host.connect()


class Host:
    """A host's systemd, nftables and sockets."""

    def __init__(self, directory, arriving):
        self.directory, self.arriving, self.refuses = directory, arriving, set()
        self.commands, self.tables, self.enabled, self.timers = [], {}, set(), set()
        self.source_port, self.has_nft = 40000, True
        (directory / "proc" / "net").mkdir(parents=True)
        (directory / "etc" / "ev-node").mkdir(parents=True)
        (directory / "units").mkdir()
        self.port = RaftPort("ev-node", str(directory / "etc"), str(directory / "units"))
        self.connect()

    def connect(self):
        self.source_port += 1
        lines = ["header"]
        for address in self.arriving:
            if not (self.tables and address in self.refuses):
                peer = socket.inet_aton(address)[::-1].hex().upper()
                lines.append(f"0: 0100000A:1389 {peer}:{self.source_port:04X} 01 0:0 0:0 0 0 0 77")
        (self.directory / "proc" / "net" / "tcp").write_text("\n".join(lines))

    def __call__(self, argv, *, timeout=60, stdin=None):
        self.commands.append(argv)
        if argv[0] == "nft" and not self.has_nft:
            raise ProcessError("nft was not found")
        if argv == ["nft", "list", "tables"]:
            return Result(0, "", "")
        if argv[:2] == ["nft", "-f"]:
            self.tables[self.port.table] = stdin
        elif argv[0] == "nft":
            return Result(0 if self.tables.pop(argv[-1], None) else 1, "", "No such file or directory")
        elif argv[0] == "systemd-run":
            self.timers.add(next(word for word in argv if word.startswith("--unit=")).partition("=")[2])
        elif argv[:2] == ["systemctl", "enable"]:
            self.enabled.update(argv[argv.index("--") + 1 :])
        elif argv[:2] == ["systemctl", "disable"]:
            self.enabled.difference_update(argv)
        elif argv[:2] == ["systemctl", "stop"]:
            self.timers.discard(argv[-1].rpartition(".")[0])
        elif argv[:2] == ["systemctl", "show"]:
            return Result(0, f"UnitFileState={'enabled' if argv[-1] in self.enabled else ''}\n", "")
        return Result(0, "", "")

    def close(self, peers=PEERS, **how):
        return raft_firewall.close_port(
            self.port, ME, peers, run=self, clock=Clock(self), proc=str(self.directory / "proc"), **how
        )

    def leftovers(self):
        """Return the tables, units and files that would block a host now or later."""
        files = [path for path in self.port.paths if os.path.exists(path)]
        return [*self.tables, *self.enabled, *self.timers, *files]


@pytest.fixture
def host(tmp_path, monkeypatch):
    monkeypatch.setattr(raft_firewall, "query_member", lambda address, **_how: RaftMember("n", address, 1, 7))
    return Host(tmp_path, ["10.0.0.102", "10.0.0.3"])


def test_a_port_is_closed_once_and_opened_without_a_trace(host):
    assert host.close(check=True).changes == ["restrict port 5001 to node-2, node-3"]
    assert host.leftovers() == []
    assert host.close() == (["restrict port 5001 to node-2, node-3"], "")
    assert raft_firewall.installed_rules(host.port, run=host) == Rules(5001, PEERS)
    assert host.timers == set()
    assert host.close() == ((), "")
    away = [PEERS[0]._replace(sources=()), PEERS[1]]
    assert host.close(away) == ((), "")
    assert len(raft_firewall.open_port(host.port, check=True, run=host)) == 3
    assert len(raft_firewall.open_port(host.port, run=host)) == 3
    assert host.leftovers() == [] and raft_firewall.open_port(host.port, run=host) == []


@pytest.mark.parametrize(
    ("arriving", "refuses", "sources", "reason"),
    [
        pytest.param(["10.0.0.3"], (), None, "no connection arrived from node-2 (10.0.0.102)", id="never-arrives"),
        pytest.param(
            ["10.0.0.102", "10.0.0.3"], {"10.0.0.3"}, None,
            "no connection arrived from node-3 (10.0.0.3) with the firewall rules in place", id="refused-by-the-rules",
        ),
        pytest.param(
            ["10.0.0.102", "10.0.0.3"], (), {"node-3": ()},
            "the source address of node-3 is unknown", id="address-unknown",
        ),
    ],
)  # fmt: skip
def test_a_port_stays_open_if_the_rules_could_block_a_member(host, arriving, refuses, sources, reason):
    host.arriving, host.refuses = arriving, set(refuses)
    host.connect()
    peers = [peer._replace(sources=(sources or {}).get(peer.name, peer.sources)) for peer in PEERS]
    changes, warning = host.close(peers)
    assert list(changes) == [] and reason in warning
    assert host.leftovers() == []


@pytest.mark.parametrize("check", [False, True])
def test_without_nft_nothing_changes_and_the_warning_names_the_package(host, monkeypatch, check):
    host.has_nft = False
    monkeypatch.setattr(shutil, "which", lambda *_arguments, **_options: None)
    changes, warning = host.close(check=check)
    assert list(changes) == [] and host.leftovers() == []
    assert "install nftables" in warning and "when all members are up" not in warning
    host.has_nft = True
    assert host.close().changes


def test_a_port_is_opened_again_if_the_member_falls_behind(host, monkeypatch):
    monkeypatch.setattr(
        raft_firewall,
        "query_member",
        lambda address, **_how: RaftMember("n", address, 1, 7 if address == ME.raft_address else 9),
    )
    assert "its Raft log ends at index 7, while another member is at 9" in host.close().warning
    assert host.leftovers() == []


def test_before_the_cutover_no_raft_log_is_compared(host, monkeypatch):
    monkeypatch.delattr(raft_firewall, "query_member")
    assert host.close(has_cluster=False) == (["restrict port 5001 to node-2, node-3"], "")


def test_the_units_of_an_earlier_release_keep_the_address_of_an_unreachable_member(host):
    host.close()
    (host.directory / "units" / "evnode-raft-port-ev-node.service").write_text("of an earlier release")
    assert host.close([PEERS[0]._replace(sources=()), PEERS[1]]).warning == ""
    assert raft_firewall.installed_rules(host.port, run=host) == Rules(5001, PEERS)


def test_the_listener_outlasts_its_backlog_and_frees_the_port():
    with socket.create_server(("127.0.0.1", 0)) as taken:
        me = Peer("node-1", f"127.0.0.1:{taken.getsockname()[1]}")
        with raft_firewall.listen_in_place_of_node(me):
            pass  # the handover reports that
    with raft_firewall.listen_in_place_of_node(me):
        for _each in range(300):
            socket.create_connection((me.host, me.port), timeout=30).close()
    socket.create_server((me.host, me.port)).close()


def test_new_members_reach_a_closed_port_until_it_is_closed_for_the_next_members(host):
    new = [*PEERS, Peer("node-4", "10.0.0.4:5002", ("10.0.0.104",))]
    assert raft_firewall.admit(host.port, new, run=host) == []
    host.close()
    assert raft_firewall.admit(host.port, new, check=True, run=host) == [
        "allow 10.0.0.104, 10.0.0.4 to connect to port 5001"
    ]
    assert "10.0.0.104" not in host.tables[host.port.table]
    assert len(raft_firewall.admit(host.port, new, run=host)) == 1
    assert raft_firewall.admit(host.port, new, run=host) == []
    accepted = "tcp dport 5001 ip saddr { 10.0.0.102, 10.0.0.104, 10.0.0.2, 10.0.0.3, 10.0.0.4 } accept"
    assert accepted in host.tables[host.port.table]
    assert len(host.close().changes) == 1
    assert "10.0.0.104" not in host.tables[host.port.table]


@contextlib.contextmanager
def listening(port):
    with socket.create_server(("0.0.0.0", port)):
        yield


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("nft"), reason="needs root and nft")
def test_the_rules_let_members_and_the_host_itself_in(tmp_path):
    """Two network namespaces: the rules are in one, and connections come from two addresses of the other."""
    port = RaftPort("ev-node", str(tmp_path), str(tmp_path))
    connect = (
        "import socket, sys\nlink = socket.socket()\nlink.settimeout(5)\nlink.bind((sys.argv[1], 0))\n"
        "print(link.connect_ex((sys.argv[2], 5001)))\n"
    )

    def try_from(source, namespace=()):
        argv = [*namespace, sys.executable, "-c", connect, source, "10.99.7.1"]
        return subprocess.run(argv, capture_output=True, text=True, check=True, timeout=60).stdout.strip()

    with isolated_network("10.99.8.1"):
        peer = subprocess.Popen(["unshare", "--net", "sleep", "60"])
        try:
            there = ["nsenter", f"--net=/proc/{peer.pid}/ns/net"]
            while os.readlink(f"/proc/{peer.pid}/ns/net") == os.readlink("/proc/thread-self/ns/net"):
                pass
            commands = [
                ["ip", "link", "add", "name", "here", "type", "veth", "peer", "name", "there", "netns", str(peer.pid)],
                ["ip", "address", "add", "10.99.7.1/24", "dev", "here"],
                ["ip", "address", "add", "10.99.7.11/24", "dev", "here"],
                ["ip", "link", "set", "here", "up"],
                [*there, "ip", "address", "add", "10.99.7.2/24", "dev", "there"],
                [*there, "ip", "address", "add", "10.99.7.9/24", "dev", "there"],
                [*there, "ip", "link", "set", "there", "up"],
            ]
            assert [run_command(command).stderr for command in commands] == [""] * len(commands)
            members = [Peer("node-2", "10.99.7.3:5001", ("10.99.7.2",))]
            raft_firewall.load_rules(raft_firewall._nft_script(port, Rules(5001, members)))
            assert raft_firewall.find_source_addresses([Peer("node-2", "10.99.7.2:5001")]) == {
                "node-2": ["10.99.7.1", "10.99.7.11"]
            }
            assert raft_firewall.find_source_addresses([Peer("away", "10.98.0.1:5001")]) == {"away": []}
            with listening(5001):
                assert (try_from("10.99.7.1"), try_from("10.99.7.2", there)) == ("0", "0")
                assert try_from("10.99.7.9", there) == str(socket.errno.ECONNREFUSED)
        finally:
            peer.kill()
            peer.wait()


def test_an_address_that_a_member_reports_cannot_add_nft_commands() -> None:
    peer = Peer("node-2", "10.0.0.2:5001", ("10.0.0.2", "10.0.0.9 } accept\nflush ruleset\n#"))
    with pytest.raises(HaError, match="as its IP address"):
        raft_firewall._nft_script(RaftPort("chain"), Rules(5001, [peer]))
