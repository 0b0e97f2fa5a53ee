# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Members on IPv6, and a sequencer with ev-node's default P2P listener, which serves only IPv4."""

from __future__ import annotations

import re
from collections.abc import Callable

import pytest

from lab import network
from lab.settings import Settings
from lab.testkit import history, listeners, operator, power
from lab.testkit.clients import Client, cut_power
from lab.testkit.playbook import Controller

HOSTS = 3
RATE = 3

pytestmark = [pytest.mark.extended, pytest.mark.skipif(not network.has_ipv6(), reason="not applicable: no IPv6")]


def run_under_traffic(lab: Settings, controller: Controller, tags: str) -> str:
    with Client(lab, lab.hosts[0], RATE, changes_state=False) as client:
        controller.run_tags(tags)
    count = client.count()
    assert count.accepted and (count.lost, count.twice) == ([], [])
    return f"{tags}: {count}"


def list_cluster_problems(lab: Settings) -> list[str]:
    receipt = history.receipt(lab, lab.hosts[0])
    return history.cluster_problems(lab, receipt["n"], receipt["hash"])


def test_the_printed_listener_lets_the_chain_migrate(
    lab: Settings, controller: Controller, note: Callable[[str], None]
) -> None:
    listeners.use_ipv6(lab, lab.hosts)
    refused = operator.run(controller, "refused")
    output = " ".join(refused.log.read_text(encoding="utf-8").split())
    assert refused.code != 0 and "[p2p-other-address]" in output and "[port-filtered]" not in output, refused.tail()
    assert [history.mode(lab, host) for host in lab.hosts] == [None] * HOSTS
    (advised,) = set(re.findall(r"set p2p.listen_address to (\S+) and restart", output))
    listeners.restart_with(lab, {"p2p.listen_address": advised})
    note(run_under_traffic(lab, controller, "all"))
    assert list_cluster_problems(lab) == []
    note(f"downtime: {controller.report()['handovers'][0]['pause_s']} s")


def test_another_member_takes_over(lab: Settings, controller: Controller, note: Callable[[str], None]) -> None:
    leader = power.wait_for_leader(lab)
    others = [host for host in lab.hosts if host != leader]
    first = history.height(lab, leader) or 1
    with cut_power(lab, leader):
        successor = power.wait_for_leader(lab, others)
        follower = next(host for host in others if host != successor)
        with Client(lab, follower, RATE, changes_state=False) as client:
            history.wait_for_height(lab, (history.height(lab, successor) or 0) + 5, others)
    operator.wait_until_healthy(controller)
    count = client.count()
    assert count.accepted and (count.lost, count.twice) == ([], [])
    assert list_cluster_problems(lab) == []
    note(f"failover: {history.max_block_gap_s(lab, successor, first):.1f} s, then {count}")


def test_rollback(lab: Settings, controller: Controller, note: Callable[[str], None]) -> None:
    blocks = history.blocks(lab, lab.hosts[0], 1, history.height(lab, lab.hosts[0]) or 0)
    note(run_under_traffic(lab, controller, "rollback"))
    assert history.single_problems(lab, blocks, cluster=True) == []


def test_ipv6_members_cannot_join_a_sequencer_that_stays_on_ipv4(lab: Settings, controller: Controller) -> None:
    listeners.restart_with(lab, {"p2p.listen_address": f"/ip4/0.0.0.0/tcp/{lab.layout.ports['p2p']}"})
    listeners.use_ipv6(lab, lab.hosts[1:])
    refused = controller.run("mixed")
    assert refused.code != 0 and "[mixed-ip-versions]" in refused.text, refused.tail()
    assert refused.count("changed") == 0
