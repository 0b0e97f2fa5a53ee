# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rules for local accounts, with a real systemd and nftables in a container without a network."""

from __future__ import annotations

import shutil

import pytest

from tests.unit.plugins.module_utils.private_systemd import CHAIN, PrivateSystemd
from tests.unit.plugins.module_utils.zipapp import pack_any

pytestmark = pytest.mark.skipif(not shutil.which("nft"), reason="needs nft")

PYTHON, UNITS, OTHER, WATCH = "/usr/bin/python3", "/etc/systemd/system", 30000, 81
PRELUDE = """\
import os, socket, sys
sys.path.insert(0, "/collection")
from evnode_ha._operations import raft_accounts, raft_firewall as firewall
from evnode_ha._node.raft_probe import encode_message
from evnode_ha._system.host_port import join_address
hosts = [open("/prefix").read() + number for number in "123"]
family = socket.AF_INET6 if ":" in hosts[0] else socket.AF_INET
me, *peers = (firewall.Peer(host, join_address(host, "5001"), (host,)) for host in hosts)
port, rules = firewall.RaftPort("chain"), firewall.Rules(5001, peers)
"""
# Go listens with Multipath TCP if the kernel has it.
NODE = """\
try:
    server = socket.socket(family, socket.SOCK_STREAM, 262)
except OSError:
    server = socket.socket(family)
server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
server.bind((hosts[int(sys.argv[1])], 5001))
server.listen(int(sys.argv[2]))
while True:
    with server.accept()[0] as link:
        if link.recv(999):
            link.sendall(encode_message(0xA0, {"ID": "n", "Addr": "a", "Term": 1, "LastLog": 1}))
"""
CONNECT = "import socket, sys; socket.create_connection((sys.argv[1], 5001), float(sys.argv[2]))"
RESTRICT = "print(*firewall.restrict_accounts(port, me))"


class Host:
    """The first of three members, whose port is closed to other hosts. The third member is down."""

    def __init__(self, machine: PrivateSystemd, prefix: str) -> None:
        self.machine, self.prefix = machine, prefix
        self.length = "/64 nodad" if ":" in prefix else "/24"
        machine.write({"/prefix": prefix, "/node.py": PRELUDE + NODE, "/etc/evnode-ha/chain/raft/args.env": ""})
        (machine.root / "etc/evnode-ha/chain/current").symlink_to("raft")
        (machine.root / "collection").write_bytes(pack_any("_operations.raft_firewall"))
        machine.boot()
        self.add_namespace("peer", f"{prefix}1", f"{prefix}2")
        self.start("chain", f"User=chain\nExecStart={PYTHON} /node.py 0 99")
        self.start("peer", f"NetworkNamespacePath=/run/netns/peer\nExecStart={PYTHON} /node.py 1 99")
        self.start_watch("User=messagebus")
        machine.wait(lambda: self.connects(0, 1) and self.connects(0, 2), "the nodes listen")
        assert self.python("firewall._install(port, rules, firewall._run)") == ""

    def add_namespace(self, name: str, gateway: str, address: str) -> None:
        script = (
            f"ip netns add {name}; ip link add name to-{name} type veth peer name eth0 netns {name}; "
            f"ip address add {gateway}{self.length} dev to-{name}; ip link set to-{name} up; "
            f"ip -n {name} address add {address}{self.length} dev eth0; ip -n {name} link set eth0 up; "
            f"ip -n {name} route add default via {gateway}"
        )
        assert self.machine.run("sh", "-ec", script) == ""

    def start(self, unit: str, settings: str) -> None:
        self.machine.write({f"{UNITS}/{unit}.service": f"[Service]\nType=exec\n{settings}\n"})
        assert self.machine.run("sh", "-c", f"systemctl daemon-reload; systemctl restart {unit}") == ""

    def start_watch(self, user: str) -> None:
        self.start("evnode-watch-chain", f"{user}\nDynamicUser=yes\nExecStart=/bin/sleep 600")

    def python(self, code: str) -> str:
        return self.machine.run(PYTHON, "-c", PRELUDE + code).strip()

    def connects(self, uid: int, member: int, namespace: str = "") -> bool:
        enter = ["nsenter", f"--net=/run/netns/{namespace}"] if namespace else []
        command = ["setpriv", f"--reuid={uid}", PYTHON, "-c", CONNECT, f"{self.prefix}{member}", "0.5"]
        return self.machine.run(*enter, *command) == ""

    def count_restored_tables(self) -> int:
        assert self.machine.run("systemctl", "restart", "evnode-raft-port-chain.service") == ""
        self.machine.run("systemctl", "reset-failed")  # the start limit
        return self.machine.run("nft", "list", "tables").count("evnode_raft")


@pytest.mark.parametrize(("prefix", "bridge"), [("10.99.7.", "10.99.8."), ("fd00:7::", "fd00:8::")])
def test_only_the_accounts_of_the_chain_use_the_port(private_systemd: PrivateSystemd, prefix: str, bridge: str) -> None:
    host, run = Host(private_systemd, prefix), private_systemd.run
    host.add_namespace("container", f"{bridge}1", f"{bridge}2")
    run("sh", "-c", "echo 1 | tee /proc/sys/net/ipv[46]/conf/all/forwarding")
    private_systemd.wait(lambda: host.connects(0, 2, "container"), "the container has a route")
    assert "restrict port" in host.python("print(firewall.restrict_accounts(port, me, check=True))")
    assert host.connects(OTHER, 2)
    assert host.python(RESTRICT).startswith("['restrict port 5001")
    assert host.python(RESTRICT) == "[]"
    assert "accounts-open" not in run("systemctl", "list-timers")
    run("nft", "flush", "ruleset")
    assert host.count_restored_tables() == 2
    for member in (1, 2):
        assert [uid for uid in (0, CHAIN, WATCH, OTHER) if host.connects(uid, member)] == [0, CHAIN, WATCH]
        assert not host.connects(0, member, "container")
    assert host.connects(0, 1, "peer")

    # Without a backlog the kernel answers with SYN cookies, which have no owner.
    run("systemctl", "stop", "chain")
    for backlog in (99, 0):
        host.start("other", f"ExecStart=/usr/bin/setpriv --reuid={OTHER} {PYTHON} /node.py 0 {backlog}")
        private_systemd.wait(lambda: ":5001" in run("ss", "-ltn"), "the other account listens")
        assert not host.connects(0, 1, "peer")

    host.python("firewall.open_port(port)")
    assert run("nft", "list", "tables") + run("find", "/etc", "-name", "*raft-*") == ""


def test_before_the_cutover_the_rules_are_loaded_only_during_a_handover(private_systemd: PrivateSystemd) -> None:
    host, run = Host(private_systemd, "10.99.7."), private_systemd.run
    run("systemctl", "stop", "chain")
    run("ln", "-sfn", "single", "/etc/evnode-ha/chain/current")
    restrict = (
        "with firewall.listen_in_place_of_node(me): print(*firewall.restrict_accounts(port, me, has_cluster=False))"
    )
    assert host.python(restrict).startswith("['restrict port 5001")
    assert host.count_restored_tables() == 0
    run("mkdir", "-p", "/var/lib/evnode-ha/chain/handover")
    assert host.count_restored_tables() == 2
    run("rmdir", "/var/lib/evnode-ha/chain/handover")
    assert host.count_restored_tables() == 0


def test_no_unit_is_locked_out_and_other_hosts_stay_blocked(private_systemd: PrivateSystemd) -> None:
    host = Host(private_systemd, "10.99.7.")
    wrong_rule = f"raft_accounts.load_rules = lambda text, run: firewall.load_rules(text.replace(' {WATCH},', ''))\n"
    assert "a test as user messagebus failed" in host.python(wrong_rule + RESTRICT)
    assert host.count_restored_tables() == 1

    host.python(f"raft_accounts._install = lambda *_arguments: os._exit(1)\n{RESTRICT}")
    assert "accounts-open" in private_systemd.run("systemctl", "list-timers")
    assert host.python(RESTRICT).startswith("['restrict port 5001")
    assert host.count_restored_tables() == 2

    host.start_watch("")  # as an earlier version installs it
    assert host.count_restored_tables() == 1
    assert "useradd --system" in host.python(RESTRICT)
    assert host.count_restored_tables() == 1
