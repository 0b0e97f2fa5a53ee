# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import math

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._election import election
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import restart, transfer_leadership
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import journal, tools
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.module_utils.operations.restart_request import PLAIN_REQUEST

INTERVAL_S = 1.0


class Cluster:
    """Three members, of which node-1 leads and produces one block per second until another one is elected."""

    def __init__(self, clock, *, lag=0, produces_blocks=True, elects=True):
        self.clock, self.lag, self.produces_blocks, self.elects = clock, lag, produces_blocks, elects
        self.ended_at = None
        self.elected = []

    def height(self):
        return 100 + int(self.clock.now / INTERVAL_S) * self.produces_blocks

    def ask(self, address, *, timeout=1.0):
        index = 3 * self.height() + (self.ended_at is not None)
        return RaftMember(address, address, 1, index - (self.lag if address == "node-3:5001" else 0))

    def stand_for_election(self, address):
        self.elected.append((address, round(self.clock.now % INTERVAL_S, 3)))
        if self.elects:
            self.ended_at = self.clock.now

    def _is_down(self):
        """Systemd starts the node again after two seconds."""
        return self.ended_at is not None and self.clock.now < self.ended_at + 2

    def state(self):
        if self._is_down():
            raise RpcError("refused", "down")
        return {"height": self.height()}

    def block(self, height):
        return {"time_ns": int((height - 100) * INTERVAL_S * 1e9)}

    def raft_node(self):
        if self._is_down():
            raise RpcError("refused", "down")
        return {"is_leader": self.ended_at is None, "node_id": "node-1"}


class PublishingCluster(Cluster):
    """Its leader submits every ``interval_s``, and its blocks have transactions until ``busy_until_s``."""

    def __init__(self, clock, block_time_s, interval_s, phase_s, busy_until_s):
        super().__init__(clock)
        self.block_time_s, self.busy_until_s = block_time_s, busy_until_s
        self.submissions = [phase_s + interval_s * number for number in range(-10, 100)]

    def height(self, at=None):
        return 1000 + math.floor((self.clock.now if at is None else at) / self.block_time_s)

    def last_submission(self, at):
        return max(each for each in self.submissions if each <= at)

    def metadata(self, key):
        submitted = self.height(self.last_submission(self.clock.now))
        if "data" in key and not self.block(submitted + 1)["txs"]:
            return self.height()
        return submitted

    def block(self, height):
        return {"time_ns": 0, "txs": [b"tx"] if height <= self.height(self.busy_until_s) else []}


@pytest.fixture
def transfer(tmp_path, fake_clock, monkeypatch, commands):
    """Transfer leadership from node-1 to node-3."""
    fake_clock.now = 0.7
    for command in ("systemctl", "systemd-run", "nft", "journalctl"):
        commands.answer([command])

    def call(ports=(), client_ports=(), check=False, cluster=None, timing=(), **more):
        cluster = cluster or Cluster(fake_clock, **more)
        monkeypatch.setattr(election, "query_member", cluster.ask)
        monkeypatch.setattr(restart, "query_member", cluster.ask)
        monkeypatch.setattr(election, "trigger_election", cluster.stand_for_election)
        members = [{"name": f"node-{number}", "raft_address": f"node-{number}:5001"} for number in (1, 2, 3)]
        profile = {"unit": "ev-node", "rpc_address": "127.0.0.1:1", "client_ports": client_ports}
        profile.update(block_time_s=INTERVAL_S, scrape_interval_s=1.0, longest_interval_s=60)  # of a lazy chain
        profile.update(timing)
        places = {"intake_ports": ports, "state_dir": str(tmp_path)}
        member = Member(profile, {"members": members}, "node-1", **places)
        request = PLAIN_REQUEST._replace(successor="node-3")
        return (
            cluster,
            lambda: (
                transfer_leadership.transfer_leadership(
                    member, request, check=check, run=commands, clock=fake_clock, client=cluster
                ).changed
            ),
        )

    return call


def test_the_journal_has_the_last_height_before_the_election(transfer, tmp_path):
    _cluster, run = transfer()
    run()
    entries = journal.read_recent(str(tmp_path / "ev-node" / "journal.jsonl"))
    assert [entry["height"] for entry in entries if entry["event"] == "transferring"] == [101]


def test_the_election_is_triggered_right_after_a_block(transfer, fake_clock):
    cluster, run = transfer()
    assert run()
    ((address, after_block_s),) = cluster.elected
    assert address == "node-3:5001" and after_block_s < 0.1  # not at 0.7 s, when this began
    # And this member is a follower again.
    assert fake_clock.now > cluster.ended_at + 2


@pytest.mark.parametrize("block_time_s", [0.1, 0.25, 0.5, 1.0])
@pytest.mark.parametrize("phase_s", [0.06, 0.41, 0.66, 1.13])
@pytest.mark.parametrize("busy_until_s", [0.5, 100], ids=["drained", "under traffic"])
def test_the_successor_has_polled_since_the_last_da_submission(
    transfer, fake_clock, block_time_s, phase_s, busy_until_s
):
    cluster = PublishingCluster(fake_clock, block_time_s, 1.25, phase_s, busy_until_s)
    assert transfer(cluster=cluster, timing={"block_time_s": block_time_s, "da_block_time_s": 1.0})[1]()
    assert cluster.ended_at - cluster.last_submission(cluster.ended_at) >= 1.0


def test_the_election_waits_for_data_that_is_submitted_after_its_header(transfer, fake_clock):
    cluster = PublishingCluster(fake_clock, 0.25, 1.25, 0.06, 0.5)
    headers, data_at = cluster.metadata, 1.0  # the headers alone would allow an election at 1.25 s
    cluster.metadata = lambda key: (
        headers(key) if "header" in key else cluster.height(None if fake_clock.now > data_at else -0.25)
    )
    assert transfer(cluster=cluster, timing={"block_time_s": 0.25, "da_block_time_s": 1.0})[1]()
    assert data_at + 1.0 <= cluster.ended_at < 8


def test_a_leader_that_submits_without_a_pause_is_replaced_after_a_timeout(transfer, fake_clock):
    cluster = PublishingCluster(fake_clock, 1.0, 0.25, 0.1, 100)
    assert transfer(cluster=cluster, timing={"da_block_time_s": 1.0})[1]()
    assert cluster.ended_at == pytest.approx(9, abs=0.1)


def test_a_slow_chain_keeps_its_clients_waiting_no_longer(transfer, fake_clock):
    cluster = PublishingCluster(fake_clock, 5.0, 7.5, 0.1, 100)
    assert transfer(cluster=cluster, timing={"block_time_s": 5.0, "da_block_time_s": 6.0})[1]()
    assert cluster.ended_at == pytest.approx(5, abs=0.1)


@pytest.mark.parametrize(
    ("ports", "client_ports", "nft", "closes"),
    [([9090], [], None, True), ([], [9090], "/usr/sbin/nft", True), ([], [9090], None, False)],
    ids=["ports that are set", "those of the node", "those of the node, without nft"],
)
def test_client_ports_stay_closed_until_the_old_leader_follows(
    transfer, commands, monkeypatch, ports, client_ports, nft, closes
):
    monkeypatch.setattr(tools, "find", lambda _tool: nft)
    _cluster, run = transfer(ports=ports, client_ports=client_ports)
    assert run()
    if not closes:
        assert commands.starting_with("nft") == []
        return
    order = [argv[0] for argv in commands.asked if argv[0] in ("nft", "systemd-run")]
    assert order[:2] == ["systemd-run", "nft"] and order[-1] == "nft"


def test_a_leader_that_produces_no_blocks_is_replaced_without_waiting_for_one(transfer):
    """For example that of an idle lazy chain, which has the ports of its clients closed meanwhile."""
    cluster, run = transfer(produces_blocks=False)
    with pytest.raises(restart.RestartError, match="did not catch up"):  # no member produces blocks here
        run()
    assert len(cluster.elected) == 1 and cluster.ended_at < 5


def test_ports_that_a_killed_run_has_closed_are_closed_again(transfer, commands):
    """Its timer, which would open them, still runs."""
    timer = "evnode-intake-ev-node.timer"
    armed = [timer]

    def arm(_argv):
        if armed:
            return Result(1, "", f"Failed to start transient timer unit: Unit {timer} was already loaded")
        armed.append(timer)
        return Result(0, "", "")

    def stop(_argv):
        armed.clear()
        return Result(0, "", "")

    commands.answer_with(["systemd-run"], arm)
    commands.answer_with(["systemctl", "stop", "--", timer], stop)
    _cluster, run = transfer(ports=[9090])
    assert run() and not armed


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"lag": 6}, "is 6 entries behind. node-1 is still the leader"),
        ({"elects": False}, "from node-1 to node-3 timed out: no new leader was found within 10 s"),
    ],
    ids=["its Raft log lags", "it gets no votes"],
)
def test_the_leader_stays_if_the_successor_cannot_be_elected(transfer, change, message):
    cluster, run = transfer(**change)
    with pytest.raises(transfer_leadership.TransferError, match=message):
        run()
    assert cluster.ended_at is None


def test_a_member_that_has_lost_the_leadership_deposes_no_other_leader(transfer, fake_clock):
    cluster, run = transfer(ports=[9090])
    cluster.raft_node = lambda: {"is_leader": fake_clock.now < 2}
    with pytest.raises(transfer_leadership.TransferError, match="node-1 is no longer the leader"):
        run()
    assert cluster.elected == []


def test_check_mode_and_followers_change_nothing(transfer):
    cluster, run = transfer(check=True)
    assert run() and cluster.elected == []
    cluster, run = transfer()
    cluster.ended_at = -10.0
    assert not run() and cluster.elected == []
