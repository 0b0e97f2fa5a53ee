# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A wallet keeps the first sequencer's address on an EVM chain with the example inventory.

It stays through the migration, an isolated leader, a killed execution client, and a rollback with an execution client
that is ahead. The cases compare the order of events, never their durations.

The migration, a repair and the rollback run as AWX jobs, which saves CI a cluster for those.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path

import pytest
import requests

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.client_proxy import HEALTH_PATH
from lab import execution, fleet, machine, network
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import abandoned_block, evm, front_ends, history, power
from lab.testkit.awx import Awx
from lab.testkit.ledger import Ledger
from lab.testkit.playbook import Controller
from lab.testkit.wallet import FILTER, SUBSCRIPTION, Wallet, list_unexplained_losses

HOSTS = 3
EXECUTION = "geth on node-1"
PACKAGES = "nginx-light"
MAX_BLOCKS_WHILE_ISOLATED = 20
"""A member notices its isolation about as soon as the others elect a leader. Its last-leader route would last 30 s."""

pytestmark = pytest.mark.filterwarnings("ignore::urllib3.exceptions.InsecureRequestWarning")


def read_health(url: str) -> int:
    with requests.Session() as session:
        session.trust_env = False
        return session.get(f"{url}{HEALTH_PATH}", timeout=60, verify=False).status_code


def wait_for_peers(lab: Settings) -> None:
    def describe_peers() -> str | None:
        counts = [int(execution.call_rpc(host, "net_peerCount"), 16) for host in lab.hosts]
        return None if set(counts) == {HOSTS - 1} else f"peers {counts}"

    wait_for("peered execution clients", describe_peers, timeout=180, interval=0.5)


def count_rewinds(lab: Settings) -> int:
    """Count how often a node has started with an execution client that was ahead."""
    command = ["journalctl", "--quiet", "--output=cat", f"--unit={lab.layout.unit}", "--grep=execution layer ahead"]
    return sum(len(machine.execute(host, command, check=False).stdout.splitlines()) for host in lab.hosts)


@pytest.fixture(scope="module")
def first(lab: Settings) -> Host:
    return lab.hosts[0]


@pytest.fixture(scope="module")
def awx(lab: Settings, directory: Path) -> Awx:
    return Awx(lab, directory / "awx", {})


def test_migration(lab: Settings, awx: Awx, first: Host, note: Callable[[str], None]) -> None:
    plan = awx.plan()
    assert plan.code == 0 and awx.artifacts["evnode_approved_plan"], plan.tail()
    with Wallet(lab, first) as wallet:
        wallet.wait_for_delivery()
        outcome = awx.approve()
        assert outcome.code == 0, outcome.tail()
        audit = wallet.finish(first)
    note(f"migration: {audit}; plan job: {plan.seconds:.0f} s")
    assert 'the template "evnode: back to the single sequencer"' in plan.text, plan.tail()
    assert "ansible-playbook" not in plan.text + outcome.text
    receipt = history.receipt(lab, first)
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    assert list_unexplained_losses(audit) == []
    # Open connections are reset when the proxy is enabled, but the filter does not depend on one.
    assert FILTER not in {each.stream for each in audit.interruptions}


@pytest.mark.extended
def test_a_setting_that_was_changed_after_the_approval_is_refused(
    lab: Settings, awx: Awx, note: Callable[[str], None]
) -> None:
    with awx.edited_inventory(evnode_environment={"GOMEMLIMIT": "2GiB"}):
        refused = awx.approve()
    assert refused.code != 0 and "differs from the approved one" in refused.text, refused.tail()
    search = ["grep", "--recursive", "--files-with-matches", "GOMEMLIMIT", "/etc/evnode-ha"]
    assert [machine.execute(host, search, check=False).stdout for host in lab.hosts] == [""] * HOSTS
    note(f"refused job: {refused.seconds:.0f} s")


def test_an_isolated_leader_takes_no_transactions(
    lab: Settings, controller: Controller, first: Host, note: Callable[[str], None]
) -> None:
    others = lab.hosts[1:]
    urls = [f"http://{first.address}:{execution.ETH_PORT}", f"https://{first.address}:{front_ends.HOST_PORT}"]
    front_ends.start_on_host(first, front_ends.PROXY_PORT)
    if power.wait_for_leader(lab) != first:
        controller.run_tags("lead", "-e", f"evnode_leader={first.name}")
    wait_for_peers(lab)
    with Wallet(lab, first) as wallet:
        wallet.wait_for_delivery()
        network.partition(lab, first, others)
        max_height = (history.height(lab, others[0]) or 0) + MAX_BLOCKS_WHILE_ISOLATED

        def describe_service() -> str | None:
            height = history.height(lab, others[0]) or 0
            statuses = [read_health(url) for url in urls]
            if set(statuses) == {503}:
                return None
            assert height < max_height, f"the health path returns {statuses} long after the election"
            return f"statuses {statuses}"

        def describe_subscription() -> str | None:
            return None if wallet.interruptions else "it is open"

        wait_for("a failed health check", describe_service, timeout=120)
        wait_for("the end of the subscription", describe_subscription, timeout=120)
        noticed_at = time.time()
        power.wait_for_leader(lab, others)
        accepted = [each for each in wallet.sent if each.at > noticed_at and not each.error]
        network.heal(lab, first)
        power.wait_for_leader(lab)
        audit = wallet.finish(first)
    note(f"isolated leader: {audit}")
    assert accepted == []
    assert [each for each in list_unexplained_losses(audit) if each.at > noticed_at] == []
    assert {each.stream for each in audit.interruptions} == {SUBSCRIPTION}
    wait_for("a passed health check", lambda: None if set(map(read_health, urls)) == {200} else "failed", timeout=120)
    evm.common_block_hash(lab, evm.wait_for_equal_heads(lab))


def test_the_leaders_execution_client_is_killed(
    lab: Settings, controller: Controller, first: Host, note: Callable[[str], None]
) -> None:
    """It returns without its newest blocks. This wallet uses nginx, for its WebSocket too."""
    if power.wait_for_leader(lab) == first:
        controller.run_tags("lead", "-e", f"evnode_leader={lab.hosts[1].name}")
    leader = power.wait_for_leader(lab)
    wait_for_peers(lab)
    with Wallet(lab, first, tls_port=front_ends.HOST_PORT) as wallet:
        height = wallet.wait_for_delivery()
        machine.execute(leader, ["systemctl", "kill", "--signal=SIGKILL", execution.UNIT])
        killed_at = time.time()
        power.wait_for_leader(lab, timeout=600)
        audit = wallet.finish(first, height)
    note(f"execution client of {leader.name} killed: {audit}")
    assert [each for each in list_unexplained_losses(audit) if each.at > killed_at] == []
    assert (audit.interruptions, audit.missed_logs, audit.missed_heads) == ([], [], [])
    assert Ledger(lab).find_second_blocks() == []
    evm.common_block_hash(lab, evm.wait_for_equal_heads(lab))


def test_an_operator_restores_the_chain_while_the_first_host_is_down(
    lab: Settings, awx: Awx, first: Host, note: Callable[[str], None]
) -> None:
    survivors = lab.hosts[1:]
    machine.execute(survivors[0], ["systemctl", "stop", lab.layout.unit])
    machine.power_cut(first)
    repaired = awx.launch("evnode: repair")
    assert repaired.code == 0 and awx.artifacts["evnode_health"] == "degraded", repaired.tail()
    power.wait_for_leader(lab, survivors)
    fleet.power_on(lab, [first])
    power.wait_for_leader(lab)
    assert Ledger(lab).find_second_blocks() == []
    note(f"repair job: {repaired.seconds:.0f} s")


def test_rollback_with_an_execution_client_that_is_ahead(
    lab: Settings, awx: Awx, first: Host, note: Callable[[str], None]
) -> None:
    """geth replaces the block itself. The scenario reth has the cases that need an unwind."""
    wait_for_peers(lab)
    transaction = abandoned_block.sign_spare_transfer(lab)
    tip, rewinds = history.height(lab, first) or 1, count_rewinds(lab)
    blocks = history.blocks(lab, first, 1, tip)
    with Wallet(lab, first) as wallet:
        height = wallet.wait_for_delivery()
        with abandoned_block.at_handover(lab, first, transaction) as abandoned:
            # The job gets the fingerprint of the migration, which no longer matches any plan.
            outcome = awx.launch_as_next_node("evnode: back to the single sequencer")
            assert outcome.code == 0, outcome.tail()
        audit = wallet.finish(first, height)
    note(f"rollback, with abandoned blocks at {[each for each, _hash in abandoned]}: {audit}")
    assert history.receipt(lab, first)["n"] + 1 in abandoned_block.list_replaced(first, abandoned)
    assert "unwinding" not in history.events(lab, first)
    assert history.single_problems(lab, blocks, cluster=True) == []
    evm.common_block_hash(lab, evm.wait_for_equal_heads(lab))
    assert (audit.interruptions, audit.missed_logs, audit.missed_heads) == ([], [], [])
    # On a busy machine, the leader may abandon a block too. geth then forgets its nonces, and hands them out again.
    if count_rewinds(lab) - rewinds <= len(abandoned):
        assert list_unexplained_losses(audit) == []
