# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One EVM chain with RETH_BINARY goes through every playbook. node-4 is a full node for the restore."""

from __future__ import annotations

import dataclasses
import re
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import requests

from lab import execution, fleet, machine, network
from lab.retries import count_attempts
from lab.soak.faults import FAULTS, Target
from lab.testkit import abandoned_block, evm, halt, history, power, recovery
from lab.testkit.clients import Client
from lab.testkit.ledger import Ledger
from lab.testkit.playbook import Controller
from lab.testkit.wallet import FILTER, Wallet

pytestmark = pytest.mark.skipif(not execution.IS_RETH, reason="not applicable: RETH_BINARY is not set")

EXECUTION = "geth on node-1"
PACKAGES = "bindfs"
DISK = "loop"
RATE = 3
SELF_REPAIR_TIMEOUT_S = 900
SHARE = "/mnt/share"
UNPROTECTED_S = 1.0
"""After a failure, the proxy holds filter polls within this time."""


@pytest.fixture(scope="module")
def cluster(lab):
    machine.power_cut(lab.hosts[4])
    members = dataclasses.replace(lab, size=3)
    fleet.write_inventory(members)
    return members


@pytest.fixture(scope="module")
def controller(cluster, directory):
    return Controller(cluster, directory)


@pytest.fixture
def traffic(request, cluster, note):
    """Checks afterwards that every accepted transaction was executed, and that all clients have the same chain."""
    with Client(cluster, cluster.hosts[0], RATE) as client:
        yield
        time.sleep(3)  # it repeats a request that has failed
    count = client.count()
    note(f"{request.node.name}: {count}")
    assert count.sent > len(count.errors) and (count.lost, count.twice) == ([], [])
    evm.common_block_hash(cluster, evm.wait_for_equal_heads(cluster))


def abandon_block_on(cluster, controller, hosts):
    for _attempt in count_attempts("abandoning a block", 5):
        if power.wait_for_leader(cluster) not in hosts:
            controller.run_tags("lead", "-e", f"evnode_leader={hosts[0].name}")
        leader = power.wait_for_leader(cluster)
        if height := abandoned_block.cut_off(cluster, leader):
            return leader, height
    pytest.fail("no leader has abandoned a block")


def mount_share(host):
    """A FUSE mount stands in for a network share: neither has O_TMPFILE."""
    script = f"test -e /dev/fuse || mknod /dev/fuse c 10 229; mkdir -p /srv/export {SHARE}; bindfs /srv/export {SHARE}"
    machine.execute(host, ["sh", "-ec", f"{script} </dev/null >/dev/null"])


def lead_on_first_host(cluster, controller):
    """Make node-1 the leader of a cluster. A rollback returns to it."""
    host = cluster.hosts[0]
    if history.mode(cluster, host) != "raft":
        controller.run_tags("all")
    if power.wait_for_leader(cluster) != host:
        controller.run_tags("lead", "-e", f"evnode_leader={host.name}")
    return host


def call_as_client(host, method, *params):
    """Call a member from outside the cluster, and repeat after status 503."""
    body = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
    with requests.Session() as session:
        session.trust_env = False
        for _attempt in count_attempts(f"{method} at {host.name}", 5):
            response = session.post(f"http://{host.address}:{execution.ETH_PORT}", json=body, timeout=40)
            if response.status_code != 503:
                break
    return response.json()["result"]


def test_migration(controller, traffic):
    assert "Health: healthy" in controller.run_tags("all").text


def test_the_printed_command_repairs_the_operators_client(cluster, controller, traffic, note):
    """The service that would start a self-repair is stopped."""
    monitor = f"evnode-da-{cluster.layout.unit}.service"
    machine.execute(cluster.hosts[0], ["systemctl", "stop", monitor])
    host, height = abandon_block_on(cluster, controller, cluster.hosts[:1])
    time.sleep(45)
    status = controller.run_tags("status").text
    assert f"Reason: abandoned-block ({host.name})" in status and f"restart -e evnode_restart={host.name}" in status
    assert execution.head(host)[0] == height
    note(f"repair by restart: {controller.run_tags('restart', '-e', f'evnode_restart={host.name}').seconds:.0f} s")
    assert "unwound" in history.events(cluster, host)
    machine.execute(host, ["systemctl", "start", monitor])


@pytest.mark.parametrize("members", [slice(1, None), slice(0, 1)], ids=["managed", "operators"])
def test_a_client_repairs_itself(cluster, controller, traffic, note, members):
    host, _height = abandon_block_on(cluster, controller, cluster.hosts[members])
    began_at = time.monotonic()
    power.wait_for_leader(cluster, timeout=SELF_REPAIR_TIMEOUT_S)
    note(f"self-repair: in sync {time.monotonic() - began_at:.0f} s after the partition")
    assert "unwound" in history.events(cluster, host, run="self-repair")


def test_lead_restart_and_drill(cluster, controller, traffic):
    leader = power.wait_for_leader(cluster)
    controller.run_tags("lead", "-e", f"evnode_leader={next(host.name for host in cluster.hosts if host != leader)}")
    controller.run_tags("restart", "-e", "evnode_restart=all")
    controller.run_tags("drill", "-e", "evnode_drill_budget=60")


def test_rebuild(cluster, controller, traffic):
    leader = power.wait_for_leader(cluster)
    member = next(host for host in cluster.hosts[1:] if host != leader)
    copy = ("-e", "evnode_seed=copy", "-e", "evnode_copy_accept_downtime=300")
    controller.run_tags("rebuild", "-e", f"evnode_rebuild={member.name}", *copy)


def test_halt_with_a_new_binary(cluster, controller, directory, traffic):
    binary, confirmed = halt.write_new_binary(cluster, directory), halt.confirmation(cluster)
    controller.run_tags("halt", *confirmed)
    for host in cluster.hosts:
        machine.execute(
            host, ["sh", "-ec", f"echo >>{execution.HOME}/genesis.json; systemctl restart {execution.UNIT}"]
        )
        if host == cluster.hosts[0]:
            assert "The chain file differs" in controller.run("early", "--tags", "resume", *confirmed).text
    controller.run_tags("resume", *confirmed, *halt.ACCEPT_LAG, "-e", f"evnode_program={binary}")
    assert len(halt.list_running(cluster, binary)) == len(cluster.hosts)


@pytest.mark.parametrize("extra_s", [0.0, 0.3, 0.6])
def test_power_loss_of_all_members(cluster, note, extra_s):
    loss = power.lose_power(cluster, Ledger(cluster), extra_s)
    note(str(loss))
    assert loss.problems == []


def test_backup_and_rollback(cluster, controller, directory, traffic):
    fleet.run_on_each(cluster.hosts, mount_share)
    backup = controller.run_tags("backup", "-e", f"evnode_backup_dir={SHARE}/backups", *recovery.WITHOUT_SECRETS)
    recovery.download_backup(cluster, backup, directory / "backup.tar")
    controller.run_tags("rollback")


def test_restore(lab, cluster, controller, directory, note):
    witness = lab.hosts[3]
    enodes = re.findall(r"enode://[\w@.:]+", controller.run_tags("status").text)
    execution.install_with_peers(lab, witness, enodes)
    recovery.save_secrets(cluster, directory / "secrets")
    paths = {"jwt_file": "/etc/ethereum/jwt.hex"}
    restore = recovery.prepare_recovery(controller, witness, directory / "secrets", evnode_overrides=paths)
    for _round in range(3):  # the chain grows meanwhile
        history.wait_for_height(cluster, history.height(cluster, cluster.hosts[0]), [witness], timeout=900)
    recovery.destroy_members(cluster)
    mount_share(cluster.hosts[0])
    recovery.upload_backup(cluster.hosts[0], directory / "backup.tar", f"{SHARE}/backup")
    restore.restore(note, evnode_restore_from=f"{SHARE}/backup")


def test_migration_by_copy(controller, traffic):
    controller.run_tags("all", "-e", "evnode_seed=copy", "-e", "evnode_copy_accept_downtime=300")


@pytest.mark.parametrize("number", range(10))
def test_leader_failure(cluster, controller, note, number):
    """The faults hit at different points of the block interval."""
    kind, leader = ("kill", "partition")[number % 2], power.wait_for_leader(cluster)
    others, first = [host for host in cluster.hosts if host != leader], history.height(cluster, leader)
    with Client(cluster, others[0], RATE) as client:
        time.sleep(2 + number / 10)
        failed_at = time.time()
        with FAULTS[kind].inject(Target(cluster, cluster.hosts, leader, victim=leader, other=others[0])):
            if kind == "partition":
                power.wait_for_leader(cluster, others)
        power.wait_for_leader(cluster, timeout=SELF_REPAIR_TIMEOUT_S)
        seconds = time.time() - failed_at
    count = client.count()
    note(f"{kind} of {leader.name}: all in sync {seconds:.0f} s after it began; {count}")
    # A transaction that was not passed on yet may be lost, and its nonce then blocks the later ones.
    assert [each for each in count.lost if each.at + each.seconds < failed_at - 0.5] == []
    assert Ledger(cluster).find_second_blocks(first) == []
    evm.common_block_hash(cluster, evm.wait_for_equal_heads(cluster))


@pytest.mark.parametrize("index", [0, 1], ids=["target", "full-node"])
def test_a_rollback_unwinds_an_abandoned_block(cluster, controller, note, index):
    """Only a leader can be ahead of the last block. Each case migrates the chain, unless it is a cluster already."""
    host = cluster.hosts[index]
    if history.mode(cluster, cluster.hosts[0]) != "raft":
        controller.run_tags("all")
    if power.wait_for_leader(cluster) != host:
        controller.run_tags("lead", "-e", f"evnode_leader={host.name}")
    transaction = abandoned_block.sign_spare_transfer(cluster)
    known, tip = len(history.events(cluster, host)), history.height(cluster, host)
    blocks = history.blocks(cluster, host, tip, tip)
    with abandoned_block.at_handover(cluster, host, transaction) as abandoned:
        outcome = controller.run_tags("rollback")
    assert abandoned, f"the execution client of {host.name} has not executed the extra block"
    assert "abandoned-block" not in outcome.text, outcome.tail()
    assert history.single_problems(cluster, blocks, cluster=True, own_unit=False) == []
    history.wait_for_height(cluster, abandoned[-1][0] + history.PROGRESS_BLOCKS, timeout=300)
    events = history.events(cluster, host)[known:]
    assert [event for event in events if event.startswith("unw")] == ["unwinding", "unwound"]
    if host == cluster.hosts[0]:
        assert events.index("unwound") < events.index("committed")
    assert abandoned_block.list_replaced(host, abandoned) == [height for height, _hash in abandoned]
    evm.common_block_hash(cluster, evm.wait_for_equal_heads(cluster))
    note(f"rollback with an unwind on {host.name}: {history.max_block_gap_s(cluster, cluster.hosts[0], tip):.1f} s")


def test_a_log_filter_gets_the_block_that_replaces_a_failed_leaders_empty_one(cluster, controller):
    """reth's filter remembers only a height, and reth replaces an empty block without a restart."""
    leader, others = lead_on_first_host(cluster, controller), cluster.hosts[1:]
    log_filter, transaction = call_as_client(leader, "eth_newFilter", {}), abandoned_block.sign_log(leader)
    with ThreadPoolExecutor() as pool:
        with abandoned_block.drop_blocks(cluster, leader):
            time.sleep(UNPROTECTED_S)
            abandoned = execution.head(leader)
            first_poll = pool.submit(call_as_client, leader, "eth_getFilterChanges", log_filter)
            network.partition(cluster, leader, others)
            sent = execution.call_rpc(others[0], "eth_sendRawTransaction", transaction)
            power.wait_for_leader(cluster, others)
        power.wait_for_leader(cluster)
        logs = first_poll.result() + call_as_client(leader, "eth_getFilterChanges", log_filter)
    assert abandoned_block.list_replaced(leader, [abandoned]) == [abandoned[0]]
    assert execution.call_rpc(leader, "eth_getTransactionReceipt", sent)["blockNumber"] == hex(abandoned[0])
    assert sent in [log["transactionHash"] for log in logs]


@pytest.mark.parametrize("stage", ["lead", "rollback"])
def test_a_log_filter_misses_nothing_when_a_run_abandons_an_empty_block(cluster, controller, note, stage):
    """The filter is polled faster than the watch service can notice that block."""
    host = lead_on_first_host(cluster, controller)
    arguments = ("-e", f"evnode_leader={cluster.hosts[1].name}") if stage == "lead" else ()
    with Wallet(cluster, host, rate=5, poll_s=0.05) as wallet:
        first = wallet.wait_for_delivery()
        with abandoned_block.empty_at_next_stop(cluster, host) as abandoned:
            controller.run_tags(stage, *arguments)
        audit = wallet.finish(host, first)
    note(f"{stage} with an empty abandoned block: {audit}")
    (height,) = abandoned_block.list_replaced(host, abandoned)
    assert execution.call_rpc(host, "eth_getBlockByNumber", hex(height), False)["transactions"]
    assert audit.missed_logs == []
    assert FILTER not in [each.stream for each in audit.interruptions]
