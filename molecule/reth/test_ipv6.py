# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""reth listens only on IPv4 by default. Members on IPv6 become peers, and without peers a drain takes a backlog."""

from __future__ import annotations

import re

import pytest

from lab import execution, machine, network
from lab.execution.traffic import sign_transfer
from lab.shell import wait_for
from lab.testkit import history, listeners, operator, power

pytestmark = [
    pytest.mark.extended,
    pytest.mark.skipif(not execution.IS_RETH, reason="not applicable: RETH_BINARY is not set"),
    pytest.mark.skipif(not network.has_ipv6(), reason="not applicable: no IPv6"),
]

HOSTS = 3
EXECUTION = "geth on node-1"
NODE_SETTINGS = {"p2p.listen_address": "/ip6/::/tcp/7676"}
UNIT_FILE = f"/etc/systemd/system/{execution.UNIT}.service"
BACKLOG, HALF_A_BLOCK_OF_GAS = 14, 14_000_000


def wait_for_peers(hosts, count):
    def find_problem():
        counts = [int(execution.call_rpc(host, "net_peerCount"), 16) for host in hosts]
        return None if set(counts) == {count} else str(counts)

    wait_for(f"{count} peers on each client", find_problem, timeout=180, interval=1)


def test_installed_clients_get_a_listener_and_the_operators_gets_advice(lab, controller):
    first, *joiners = lab.hosts
    listeners.use_ipv6(lab, lab.hosts)
    outcome = operator.run(controller, "migrate")
    assert outcome.code == 0, outcome.tail()
    wait_for_peers(joiners, 1)
    wait_for_peers([first], 0)
    output = " ".join(outcome.log.read_text(encoding="utf-8").split())
    (flag,) = set(re.findall(rf"set (--addr=\S+) in {execution.UNIT}.service", output))
    machine.execute(first, ["sed", "-i", f"s/ --datadir / {flag} --datadir /", UNIT_FILE])
    machine.execute(first, ["systemctl", "daemon-reload"])


def test_a_leader_without_peers_includes_its_backlog_before_it_stops(lab, controller, note):
    leader, other, _third = lab.hosts
    if power.wait_for_leader(lab) != leader:
        controller.run_tags("lead", "-e", f"evnode_leader={leader.name}")
    (account,) = execution.accounts()
    nonce = int(execution.call_rpc(leader, "eth_getTransactionCount", account, "latest"), 16)
    signed = [sign_transfer(nonce + offset, gas=HALF_A_BLOCK_OF_GAS) for offset in range(BACKLOG)]
    for transaction in reversed(signed):  # the last one makes them all pending
        execution.call_rpc(leader, "eth_sendRawTransaction", transaction.raw_transaction.to_0x_hex())
    machine.execute(leader, ["systemctl", "stop", lab.layout.unit])
    power.wait_for_leader(lab, lab.hosts[1:])
    receipts = [execution.call_rpc(other, "eth_getTransactionReceipt", each.hash.to_0x_hex()) for each in signed]
    log = machine.execute(leader, ["journalctl", "-o", "cat", "-u", f"evnode-drain-{lab.layout.unit}"]).stdout
    machine.execute(leader, ["systemctl", "start", lab.layout.unit])
    included = [int(each["blockNumber"], 16) for each in receipts if each]
    assert len(set(included)) > 3, f"the drain has ended after its first blocks: {included}"
    assert (len(included) < BACKLOG) is ("were not included" in log), log
    note(f"{len(included)} of {BACKLOG} transactions in {len(set(included))} blocks")


def test_the_advice_makes_all_clients_peers(lab, controller):
    controller.run_tags("restart", "-e", f"evnode_restart={lab.hosts[0].name}")
    wait_for_peers(lab.hosts, 2)
    controller.run_tags("repair")
    operator.wait_until_healthy(controller)
    assert history.find_double_signing(lab) == []
