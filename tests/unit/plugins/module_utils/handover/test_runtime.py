# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whole handovers over loopback sockets, with the real service on every member. Only the nodes are fake."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import os
import socket
import threading

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import messages, runtime
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import Limits
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import root_port
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.files import switch_link
from tests.unit.plugins.module_utils.handover.fake_cluster import KEY, LIMITS, TIMEOUT_S, Fleet, Proxy, free_port, until

BEFORE = {"cluster": ["single", "follower", "follower"], "single": ["raft", "raft", "raft"]}
AFTER = {"cluster": ["raft", "raft", "raft"], "single": ["single", "follower", "follower"]}
BOTH_DIRECTIONS = pytest.mark.parametrize("to", ["cluster", "single"])


@pytest.fixture(autouse=True)
def short_exit_timeouts(monkeypatch):
    monkeypatch.setattr(runtime, "LINGER_TIMEOUT_S", 1.0)
    monkeypatch.setattr(runtime, "GRACE_PERIOD_S", 0.3)


def outcomes(receipts):
    return {receipt["outcome"] for receipt in receipts.values() if receipt}


def assert_producing(fleet, to):
    """Assert that the members run in these modes and produce blocks, and that there was never a split brain."""
    height = fleet.nodes["node-1"].state()["height"]
    assert fleet.modes() == to
    assert [node.runs_as for node in fleet.nodes.values()] == to
    assert fleet.chain.violations == []
    asyncio.run(until(lambda: fleet.nodes["node-1"].state()["height"] > height))


def test_cutover_and_rollback(tmp_path):
    fleet = Fleet(tmp_path, intake_ports=(9090,))
    for to in ("cluster", "single"):
        fleet.prepare_next(to, intake_ports=(9090,))
        receipts = fleet.run()
        assert outcomes(receipts) == {"committed"}
        assert_producing(fleet, AFTER[to])
        own = receipts["node-1"]
        assert {(receipt["n"], receipt["hash"]) for receipt in receipts.values()} == {(own["n"], f"h{own['n']}")}
        assert (own["healthy"], own["parent"]) == (True, own["hash"])
        assert own["parts"].keys() >= {"arm_s", "agree_s", "commit_s", "first_block_s"}, own["parts"]
        assert "start_s" in receipts["node-2"]["parts"]
        assert ("transfer_downtimes_s" in receipts["node-2"]) is (to == "single")
        assert all(node.enabled for node in fleet.nodes.values()), "a boot has to start them"
        assert not os.path.exists(fleet.settings["node-1"].folder), "with the key in it"
        done = [said for said in fleet.nodes["node-1"].commands if "nft" in said or said.startswith("systemctl stop")]
        assert done.index("systemctl stop -- ev-node.service") > 0 and done[-1].startswith("nft delete")
        for name, node in fleet.nodes.items():
            said = [command for command in node.commands if "nft" in command]
            assert not said or said[-1].startswith("nft delete"), f"{name} keeps clients out"


def test_sequencer_host_may_be_a_follower_when_the_members_leave(tmp_path):
    """It has caught up beforehand, so that this does not add to the downtime."""
    fleet = Fleet(tmp_path, to="single")
    node = fleet.nodes["node-1"]
    node.stop()
    switch_link(node.settings.current, "follower")
    node.start()
    assert {receipt["outcome"] for receipt in fleet.run().values()} == {"committed"}
    assert_producing(fleet, AFTER["single"])


@pytest.mark.parametrize("holder", ["node-1", "node-3"])
def test_rollback_completes_if_only_one_member_has_the_last_block(tmp_path, holder):
    """The others get it only when they start, and their first two attempts as full nodes fail."""
    fleet = Fleet(tmp_path, to="single", of=5)

    def ask_only_at_the_start(node):
        start, node.follows = node.start, False

        def start_and_ask():
            start()
            node.follows = len(node.starts) > 3

        node.start = start_and_ask

    for name in set(fleet.names) - {holder}:
        ask_only_at_the_start(fleet.nodes[name])
    # The cluster has produced its last block.
    fleet.nodes[holder].height += 1
    fleet.chain.writers = lambda: [node for node in fleet.chain.nodes if node.runs_as == "single"]
    assert outcomes(fleet.run()) == {"committed"}
    assert_producing(fleet, ["single", *["follower"] * 4])
    assert [name for name in fleet.names if "refetching" not in fleet.events(name)] == [holder]


def test_port_in_use_aborts_without_a_stop_and_is_reported(tmp_path):
    fleet = Fleet(tmp_path, limits=Limits(arm=0.5, freeze=0.5))
    taken = free_port()
    with socket.create_server(("127.0.0.1", taken)):
        receipts = fleet.run(port=taken)
    assert outcomes(receipts) == {"aborted"}
    assert f"the handover port {taken} of node-1 cannot be opened" in receipts["node-1"]["reason"]
    assert all(len(node.starts) == 1 for node in fleet.nodes.values())


def test_unexpected_exception_on_a_host_aborts(tmp_path):
    fleet = Fleet(tmp_path)

    async def break_it():
        await until(lambda: "node-1" in fleet.programs)
        fleet.programs["node-1"].machine.freezer.freeze = lambda: None

    receipts = fleet.run(break_it)
    assert outcomes(receipts) == {"aborted"} and "TypeError" in receipts["node-1"]["reason"]
    assert_producing(fleet, BEFORE["cluster"])


async def commit_alone(fleet, wire, release):
    """Disconnect the participants while the coordinator, which ``release`` has held back, commits."""
    await until(lambda: fleet.state("node-1").phase == "committing")
    wire.hang_up(cut=True)
    release.set()
    await until(lambda: fleet.state("node-1").phase == "committed")


# ---- lost connections and processes -----------------------------------------------------------------------------


@BOTH_DIRECTIONS
def test_member_that_missed_the_commit_learns_it_from_a_restarted_coordinator(tmp_path, to):
    fleet, wire = Fleet(tmp_path, to=to), Proxy()
    release = fleet.hold("node-1", "commit")

    async def disconnect():
        await commit_alone(fleet, wire, release)
        await fleet.kill("node-1")
        assert fleet.modes()[1:] != AFTER["cluster"][1:]
        fleet.begin("node-1")
        await until(lambda: "committed" in fleet.events("node-1"))
        wire.cut = False

    assert outcomes(fleet.run(disconnect, wire=wire)) == {"committed"}
    assert_producing(fleet, AFTER[to])


@BOTH_DIRECTIONS
def test_restarted_coordinator_does_not_wait_for_members_that_know_the_outcome(tmp_path, to):
    fleet = Fleet(tmp_path, to=to)
    release = fleet.hold("node-3", "start")

    async def restart():
        await until(lambda: "node-2" in fleet.tasks and fleet.tasks["node-2"].done())
        await fleet.kill("node-1")
        fleet.begin("node-1")
        release.set()

    assert outcomes(fleet.run(restart)) == {"committed"}
    assert_producing(fleet, AFTER[to])


def test_member_without_a_confirmation_exits_once_the_coordinator_has(tmp_path, monkeypatch):
    monkeypatch.setattr(runtime, "LINGER_TIMEOUT_S", 60.0)
    monkeypatch.setattr(runtime, "MAX_REFUSALS", 5)
    fleet = Fleet(tmp_path)

    async def boot():
        await until(lambda: any(peer.ended for peer in fleet.state("node-1").peers if peer.id == "node-2"))
        await fleet.kill("node-2")
        await asyncio.wait([fleet.tasks["node-1"]], timeout=10)
        assert os.path.exists(fleet.settings["node-2"].folder)
        fleet.begin("node-2")

    assert outcomes(fleet.run(boot)) == {"committed"}
    assert_producing(fleet, AFTER["cluster"])


def test_lost_cancellation_does_not_keep_the_service_alive(tmp_path):
    """Before Python 3.12, ``asyncio.wait_for`` loses a cancellation that coincides with its result."""
    fleet = Fleet(tmp_path)

    async def lose_one():
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.sleep(60)
        await asyncio.sleep(60)

    async def begin():
        await until(lambda: fleet.state("node-2").connected)
        fleet.programs["node-2"].runtime._spawn(lose_one())

    assert outcomes(fleet.run(begin)) == {"committed"}


def test_a_promise_outlives_a_reboot(tmp_path):
    fleet = Fleet(tmp_path, to="single")
    release = fleet.hold("node-3", "reach")

    async def boot():
        await until(lambda: fleet.state("node-2").phase == "holding")
        await fleet.kill("node-2")
        fleet.begin("node-2")
        await until(lambda: fleet.state("node-2").connected)
        assert fleet.state("node-2").phase == "holding"
        release.set()

    assert outcomes(fleet.run(boot)) == {"committed"}
    assert_producing(fleet, AFTER["single"])


def test_a_coordinator_waits_for_the_members_that_it_has_stopped(tmp_path):
    """They cannot continue without the outcome, however long they are away."""
    fleet, wire = Fleet(tmp_path), Proxy()
    release = fleet.hold("node-1", "commit")

    async def disconnect():
        await commit_alone(fleet, wire, release)
        done, _pending = await asyncio.wait([fleet.tasks["node-1"]], timeout=5 * runtime.GRACE_PERIOD_S)
        assert not done
        wire.cut = False

    assert outcomes(fleet.run(disconnect, wire=wire)) == {"committed"}
    assert_producing(fleet, AFTER["cluster"])


def test_members_without_a_promise_rejoin_without_their_coordinator(tmp_path):
    """They are a quorum. Otherwise block production would stop for as long as node-1 is away."""
    fleet, wire = Fleet(tmp_path, to="single", limits=dataclasses.replace(LIMITS, silence=1)), Proxy()
    release = fleet.hold("node-1", "pause")

    async def cut_off():
        await until(lambda: fleet.modes()[1:] == ["follower", "follower"])
        wire.hang_up(cut=True)
        await until(lambda: fleet.modes()[1:] == ["raft", "raft"])
        wire.cut = False
        release.set()

    receipts = fleet.run(cut_off, wire=wire)
    assert outcomes(receipts) == {"aborted"} and "no contact with node-1" in receipts["node-2"]["reason"]
    assert_producing(fleet, BEFORE["single"])


def test_both_sides_send_keepalives(tmp_path):
    fleet = Fleet(tmp_path)
    release = fleet.hold("node-1", "freeze")

    async def listen():
        await until(lambda: "node-2" in fleet.programs and fleet.state("node-2").connected)
        await until(lambda: "node-2" in fleet.programs["node-1"].runtime._peers)
        ends = {
            "down": fleet.programs["node-1"].runtime._peers["node-2"],
            "up": fleet.programs["node-2"].runtime._connection,
        }
        said = {direction: [] for direction in ends}
        for direction, end in ends.items():
            end.send = said[direction].append
        await until(lambda: all(any(message["type"] == "alive" for message in sent) for sent in said.values()))
        for end in ends.values():
            del end.send
        release.set()

    assert outcomes(fleet.run(listen)) == {"committed"}


@pytest.mark.parametrize("kind", ["path", "abstract"])
def test_event_loop_notifies_the_systemd_watchdog(tmp_path, monkeypatch, kind):
    name = str(tmp_path / "notify") if kind == "path" else f"@evnode-test-{os.getpid()}"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(name.replace("@", "\0"))
        monkeypatch.setenv("NOTIFY_SOCKET", name)
        runtime.notify_watchdog()
        assert systemd.recv(64) == b"WATCHDOG=1"


def test_host_work_and_journal_entries_are_serialized(tmp_path):
    fleet, order, release = Fleet(tmp_path), [], threading.Event()

    def first(*_args):
        assert release.wait(TIMEOUT_S)
        order.append("first")

    async def begin():
        await until(lambda: fleet.state("node-2").connected)
        program = fleet.programs["node-2"].runtime
        for work in (first, lambda: order.append("second")):
            program._submit(work, "mark")
        journal, program._journal = program._journal, first
        program._note("event", {})
        # The handover itself writes entries meanwhile.
        program._journal = lambda event, _facts: order.append("second") if event == "of the test" else None
        program._note("of the test", {})
        await asyncio.sleep(0.1)
        assert order == []
        release.set()
        await until(lambda: len(order) == 4)
        program._journal = journal

    assert outcomes(fleet.run(begin)) == {"committed"}
    assert sorted(order) == ["first", "first", "second", "second"] and order[0] == "first"


# ---- unauthorized peers -----------------------------------------------------------------------------------------


@pytest.mark.skipif(os.geteuid() != 0, reason="members connect from ports that only root can use")
def test_connection_from_an_unprivileged_port_is_rejected(tmp_path):
    """Every account of a member's host can connect from its address."""
    fleet = Fleet(tmp_path)

    async def connect():
        await until(lambda: fleet.state("node-1").peers[0].connected)
        link = socket.socket()
        link.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        link.bind(("127.0.0.2", root_port.PORTS.stop))
        link.connect(("127.0.0.1", fleet.settings["node-1"].port))
        link.close()
        await until(lambda: "stranger" in fleet.events("node-1"))

    assert outcomes(fleet.run(connect)) == {"committed"}
    assert f"from 127.0.0.2, port {root_port.PORTS.stop}" in fleet.events("node-1")["stranger"]["reason"]


def test_peer_with_another_key_is_rejected(tmp_path):
    fleet = Fleet(tmp_path, limits=Limits(arm=2, freeze=0.5))
    fleet.keys["node-3"] = "x" * 64
    assert outcomes(fleet.run()) == {"aborted"}
    assert fleet.events("node-1")["stranger"]["reason"] == "the peer uses a different handover key"
    assert_producing(fleet, BEFORE["cluster"])


@pytest.mark.parametrize(
    "noise",
    [
        b"GET / HTTP/1.0\r\n\r\n",
        b"evnode-ha handover 1\n\xff\xff\xff\xff",
        # A replayed hello. What follows it cannot be produced without the key.
        messages.hello(KEY.encode(), "run-cluster", "node-2", b"n" * 32) + b"\0" * 200,
    ],
)
def test_garbage_on_the_port_is_ignored(tmp_path, noise):
    fleet, links = Fleet(tmp_path), []

    async def disturb():
        await until(lambda: fleet.state("node-1").peers[0].connected)
        port = fleet.settings["node-1"].port
        for _each in range(5):
            link = root_port.bind("127.0.0.2")
            link.connect(("127.0.0.1", port))
            link.sendall(noise)
            links.append(link)

    assert outcomes(fleet.run(disturb)) == {"committed"}
    assert_producing(fleet, AFTER["cluster"])
