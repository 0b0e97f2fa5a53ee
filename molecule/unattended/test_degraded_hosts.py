# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every process keeps running, but a disk is slow, a path drops large packets, or a clock steps back."""

from __future__ import annotations

import contextlib
import os
import time

import pytest

from lab import chain, slow_disk
from lab.testkit import history, node_clock, partial_faults, path_mtu, power, raft_access, signals
from lab.testkit.clients import Client

pytestmark = pytest.mark.extended

HOSTS = 3
RATE = 5 / HOSTS
SLOW_S = 40
AHEAD_S = 45


@pytest.fixture(scope="module")
def cluster(controller):
    controller.run_tags("all")


@pytest.fixture
def leader(lab, cluster):
    signals.wait_for_signals(lab)
    return power.wait_for_leader(lab)


def find_follower(lab, leader):
    return [host for host in lab.hosts if host != leader][-1]


@contextlib.contextmanager
def send_to_all(lab, padding=0):
    clients = {
        host: Client(lab, host, RATE, keep_alive=False, changes_state=False, padding=padding) for host in lab.hosts
    }
    with contextlib.ExitStack() as stack:
        for client in clients.values():
            stack.enter_context(client)
        try:
            yield clients
        finally:
            for client in clients.values():
                client.request_stop()


def count(lab, clients, note, title):
    leader = power.wait_for_leader(lab, timeout=300)
    counts = {host: client.count(leader) for host, client in clients.items()}
    note(f"{title}: " + "; ".join(f"{host.name}: {each}" for host, each in counts.items()))
    assert not any(each.twice for each in counts.values())
    assert not history.find_double_signing(lab)
    return counts


@pytest.mark.parametrize("delay_ms", [400, 600, 1000])
@pytest.mark.parametrize("who", ["all", "leader"])
def test_a_leader_with_slow_flushes_keeps_its_clients(lab, leader, note, who, delay_ms):
    term, first = raft_access.read_term(lab), history.height(lab, leader)
    with send_to_all(lab) as clients, slow_disk.delay_fsync(lab, delay_ms / 1000, [leader] if who == "leader" else ()):
        time.sleep(SLOW_S)
        signals.wait_for_signals(lab)
    counts = count(lab, clients, note, f"flushes of {who} {delay_ms} ms slower").values()
    assert history.max_block_gap_s(lab, leader, first) > 4 * delay_ms / 1000, "the flushes were not slow"
    assert not any(each.lost for each in counts)
    assert 10 * sum(len(each.errors) for each in counts) < sum(each.sent for each in counts)
    assert raft_access.read_term(lab) == term


@pytest.mark.parametrize("who", ["follower", "leader"])
def test_a_member_whose_path_drops_large_packets_fails_its_health_path(lab, controller, leader, note, who):
    victim = leader if who == "leader" else find_follower(lab, leader)
    with path_mtu.drop_large_packets(lab, path_mtu.list_paths(lab, victim)), send_to_all(lab, 2000) as clients:
        signals.wait_for_signals(lab, {victim: signals.RED})
        assert controller.run_status().health["state"] != "healthy"
    counts = count(lab, clients, note, f"large packets of the {who} {victim.name} are lost")
    assert counts.pop(victim).errors, "the path was not broken"
    assert all(each.accepted and not each.lost for each in counts.values())


def test_lost_large_responses_fail_the_health_path_although_small_blocks_arrive(lab, leader):
    followers = [host for host in lab.hosts if host != leader]
    with path_mtu.drop_large_packets(lab, [(leader, followers[0])]):
        signals.wait_until_unhealthy(lab, followers[0])
        assert signals.is_healthy(lab, leader) and signals.is_healthy(lab, followers[1])


def test_a_member_that_receives_no_raft_log_fails_its_health_path(lab, leader):
    victim = find_follower(lab, leader)
    with contextlib.ExitStack() as stack:
        for other in set(lab.hosts) - {victim}:
            stack.enter_context(partial_faults.close_port_between(victim, other, lab.layout.ports["raft"]))
        signals.wait_for_signals(lab, {victim: signals.RED})


@pytest.mark.skipif(not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in accepts any block time")
def test_clients_are_held_or_refused_after_a_clock_has_stepped_back(lab, leader, note):
    with send_to_all(lab) as clients:
        with node_clock.run_ahead(lab, leader, AHEAD_S):
            chain.wait_for_blocks(lab, leader, above=history.height(lab, leader) + 4)
        power.wait_for_leader(lab, timeout=300)
    counts = count(lab, clients, note, f"the leader's clock steps back by {AHEAD_S} s").values()
    assert any(each.errors for each in counts), "block production did not stop"
    # Like any leader that fails, this one loses what it has accepted for its next block.
    assert sum(len(each.lost) for each in counts) <= 3 * RATE * HOSTS
