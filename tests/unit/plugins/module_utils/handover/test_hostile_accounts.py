# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An account on a member, or a host between the members, takes over ports and connections and impersonates node-1."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import os
import pwd
import socket
import threading
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import runtime
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import Frozen, Returned
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_probe
from tests.unit.plugins.conftest import CHAIN_USER, attacker
from tests.unit.plugins.module_utils.handover import fake_cluster
from tests.unit.plugins.module_utils.handover.fake_cluster import Fleet, free_port, until

# A member's response on its Raft port.
FORGED = b"\xa0\x84\xa2ID\xa6node-1\xa4Addr\xa1x\xa4Term\x02\xa7LastLog\x07"

# Sends that response on all given ports, and prints a line each time.
IMPOSTOR = f"""
import select
listeners = [socket.create_server(("0.0.0.0", int(port))) for port in sys.argv[2:]]
print("ready", flush=True)
while True:
    for listener in select.select(listeners, [], [])[0]:
        link, _peer = listener.accept()
        with link:
            link.recv(4096)
            link.sendall({FORGED!r})
        print("lied", flush=True)
"""
# A member that has made no promise returns to its cluster immediately.
QUICK = dataclasses.replace(fake_cluster.LIMITS, silence=0.3)


def test_account_that_impersonates_node_1_starts_nothing(public_dir: Path) -> None:
    raft_port = free_port()
    fleet = Fleet(public_dir, to="single", limits=QUICK, raft_address=f"127.0.0.1:{raft_port}")
    fleet.hold("node-1", "commit")

    async def impersonate() -> None:
        await until(lambda: fleet.state("node-1").phase == "committing")
        await fleet.kill("node-1")
        with attacker(IMPOSTOR, raft_port, fleet.settings["node-1"].port) as impostor:
            assert impostor.stdout
            assert impostor.stdout.readline() == "ready\n"
            assert raft_probe.query_member(f"127.0.0.1:{raft_port}").node_id == "node-1", "the lie is a good one"
            for _each in range(10):
                line = await asyncio.get_running_loop().run_in_executor(None, impostor.stdout.readline)
                assert line == "lied\n"
            assert fleet.modes() == ["follower"] * 3
            assert fleet.chain.writers() == []
            fleet.begin("node-1")
            await until(lambda: all(task.done() for task in fleet.tasks.values()))

    assert {receipt["outcome"] for receipt in fleet.run(impersonate).values()} == {"aborted"}
    assert (fleet.modes(), fleet.chain.violations) == (["raft"] * 3, [])


class ManInTheMiddle(fake_cluster.Proxy):
    """Withholds the acknowledgements, disconnects the coordinator, and responds in its place."""

    def __init__(self) -> None:
        super().__init__()
        self.withheld = self.forgeries = 0

    def forward(self, data: bytes, *, up: bool) -> bytes:
        if not up or b'"type":"ack"' not in data:
            return data
        self.withheld += 1
        if self.withheld == 2:
            self.hang_up(cut=True)
        return b""

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if self.cut:
            await reader.read(4096)
            writer.write(FORGED)
            self.forgeries += 1
        await super()._accept(reader, writer)


@pytest.mark.parametrize(
    ("to", "cut_off", "healed"),
    [
        ("cluster", ["single", "follower", "follower"], ["single", "follower", "follower"]),
        ("single", ["raft", "follower", "follower"], ["raft", "raft", "raft"]),
    ],
)
def test_man_in_the_middle_cannot_cause_a_split_brain(
    tmp_path: Path, to: str, cut_off: list[str], healed: list[str]
) -> None:
    fleet, impostor = Fleet(tmp_path, to=to, limits=QUICK), ManInTheMiddle()

    async def impersonate() -> None:
        await until(lambda: fleet.state("node-1").phase == "done")
        count = impostor.forgeries
        await until(lambda: impostor.forgeries >= count + 10)
        assert fleet.modes() == cut_off
        impostor.cut, impostor.withheld = False, 3

    assert {receipt["outcome"] for receipt in fleet.run(impersonate, wire=impostor).values()} == {"aborted"}
    assert (fleet.modes(), fleet.chain.violations) == (healed, [])


# Binds the port as soon as it is free, prints a line, and keeps it.
THIEF = """
while True:
    port = socket.socket()
    port.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    try:
        port.bind(("0.0.0.0", int(sys.argv[2])))
        port.listen()
        break
    except OSError:
        port.close()
        time.sleep(0.001)
print("mine", flush=True)
time.sleep(60)
"""


def port_of(settings: fake_cluster.Settings) -> int:
    return int(settings.listen[0].rpartition(":")[2])


class ListeningNode(fake_cluster.Node):
    """A node that does not start without its port."""

    port: socket.socket | None = None

    def start(self) -> None:
        if not self.runs_as:
            with contextlib.suppress(OSError):
                self.port = socket.create_server(("127.0.0.1", port_of(self.settings)))
                super().start()

    def stop(self) -> None:
        super().stop()
        if self.port:
            self.port.close()


def test_port_taken_from_the_node_is_freed_and_recorded(public_dir: Path) -> None:
    settings = fake_cluster.member(public_dir, listen=(f"127.0.0.1:{free_port()}",))
    node = ListeningNode(fake_cluster.Chain(), settings)
    node.loaded["User"] = CHAIN_USER
    host = fake_cluster.machine(settings, node)
    with attacker(THIEF, port_of(settings)) as thief:
        assert isinstance(host.freezer.freeze(threading.Event()), Frozen)
        assert thief.stdout and thief.stdout.readline() == "mine\n"
        node.start()
        assert not node.runs_as, "the attack works"
        assert host.back() == Returned()
        assert node.runs_as == "single"
        node.stop()
        assert thief.wait(fake_cluster.TIMEOUT_S) == -9
    [(event, facts)] = host.notes
    assert event == "port_freed"
    assert facts["process"].startswith(f"{thief.pid} (") and facts["user"] == pwd.getpwnam(CHAIN_USER).pw_uid


@pytest.mark.parametrize("to", ["cluster", "single"])
def test_port_of_a_restarted_coordinator_is_freed(public_dir: Path, to: str) -> None:
    fleet = Fleet(public_dir, to=to)
    release = fleet.hold("node-2", "reach")

    async def steal() -> None:
        await until(lambda: fleet.state("node-3").phase == "holding")
        with attacker(THIEF, fleet.settings["node-1"].port) as thief:
            await fleet.kill("node-1")
            assert thief.stdout
            assert await asyncio.get_running_loop().run_in_executor(None, thief.stdout.readline) == "mine\n"
            fleet.begin("node-1")
            release.set()
            await until(lambda: all(task.done() for task in fleet.tasks.values()))

    receipts = fleet.run(steal)
    assert {receipt["outcome"] for receipt in receipts.values()} == {"aborted"}
    assert "interrupted on node-1 before the commit" in receipts["node-1"]["reason"]
    assert fleet.modes() == (["single", "follower", "follower"] if to == "cluster" else ["raft", "raft", "raft"])
    assert fleet.chain.violations == []
    assert "port_freed" in fleet.events("node-1")


@pytest.mark.skipif(os.geteuid() != 0, reason="members connect from ports that only root can use")
@pytest.mark.parametrize(
    "source", ["127.0.0.99", "127.0.0.1", "127.0.0.2"], ids=["another-host", "an-account-of-node-1", "one-of-node-2"]
)
def test_idle_connections_do_not_block_members(tmp_path: Path, source: str, monkeypatch: pytest.MonkeyPatch) -> None:
    # A connection that got a slot would keep it for the whole test.
    monkeypatch.setattr(runtime, "HANDSHAKE_TIMEOUT_S", 2 * fake_cluster.TIMEOUT_S)
    fleet = Fleet(tmp_path)

    async def flood() -> None:
        await until(lambda: fleet.programs["node-1"].runtime._server)
        with contextlib.ExitStack() as links:
            for _each in range(runtime.MAX_UNAUTHENTICATED + 1):
                coordinator = ("127.0.0.1", fleet.settings["node-1"].port)
                links.enter_context(socket.create_connection(coordinator, source_address=(source, 0)))
            for name in ("node-2", "node-3"):
                fleet.begin(name)
            await until(fleet.tasks["node-1"].done)

    receipts = fleet.run(flood, first="node-1")
    assert {receipt["outcome"] for receipt in receipts.values()} == {"committed"}, receipts["node-1"]["reason"]
    assert source != "127.0.0.2" or "source port" in fleet.events("node-1")["stranger"]["reason"]
