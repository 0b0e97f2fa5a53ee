# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An EVM chain. New members get an execution client, whose data is copied with the block store in a single stop.

Every client is migrated, restarted and rolled back together with its node, and then removed. In a second migration,
the operator's client admits no peers at first, and the joiners inherit that.
"""

from __future__ import annotations

import os
import re
import secrets
import signal
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from lab import chain, execution, machine
from lab.execution.traffic import Sender
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import alerts, evm, haproxy, history, power
from lab.testkit.checkpoint import Checkpoints
from lab.testkit.client_upgrade import Clients, write_build
from lab.testkit.clients import Client, cut_power
from lab.testkit.leaks import SecretScanner
from lab.testkit.playbook import Controller

pytestmark = pytest.mark.extended

HOSTS = 3
EXECUTION = "geth"
SETTINGS = {"evnode_seed": "copy", "evnode_intake_ports": [execution.ETH_PORT]}
IDENTITY_FILES = ("geth/nodekey", "jwt.hex")
UNIT_FILE = f"/etc/systemd/system/{execution.UNIT}.service"
PATHS = (execution.BINARY, execution.HOME, "/etc/ethereum", UNIT_FILE)


class Migration(NamedTuple):
    """After the migration: block N, the transactions sent, the clients' identity checksums, and the prior height."""

    n: int
    hash: str
    sender: Sender
    identity_files: dict[str, list[str]]
    before: int


def client_artifacts(host: Host) -> list[str]:
    """Return the client's paths and account that exist on a host."""
    script = f'for path in {" ".join(PATHS)}; do test -e "$path" && echo "$path"; done; getent passwd {execution.USER}'
    return machine.execute(host, ["sh", "-c", script], check=False).stdout.splitlines()


def identity_files_of(host: Host) -> list[str]:
    """Return the checksums of those identity files of a client that exist."""
    paths = [f"{execution.HOME}/{name}" for name in IDENTITY_FILES]
    return sorted(machine.execute(host, ["sha256sum", *paths], check=False).stdout.splitlines())


@pytest.fixture(scope="module")
def refused(lab: Settings, controller: Controller) -> str:
    """The preflight output for mismatched clients of the operator. Afterwards the new members have no client."""
    stopped, other = lab.hosts[1:]
    machine.execute(stopped, ["systemctl", "stop", execution.UNIT])
    execution.produce_foreign_block(other)
    machine.execute(other, ["sh", "-c", "echo 00 > /etc/ethereum/jwt.hex"])
    outcome = controller.run("refused", "--tags", "preflight")
    assert outcome.code != 0
    assert outcome.count("changed") == 0
    uninstall = f"systemctl disable --quiet --now {execution.UNIT}; rm -r {' '.join(PATHS)}; userdel {execution.USER}"
    for host in (stopped, other):
        machine.execute(host, ["sh", "-euc", f"{uninstall}; systemctl daemon-reload"])
        assert client_artifacts(host) == []
    return outcome.text


@pytest.fixture(scope="module")
def interrupted_checkpoint(lab: Settings, hosts: dict[str, Any], refused: str) -> int:
    """Freeze a checkpoint, so that the host itself must restart node and client. Return the prior height."""
    host = lab.hosts[0]
    before = chain.wait_for_blocks(lab, host, above=3)
    served = {"unit": execution.UNIT, "url": f"http://127.0.0.1:{execution.ETH_PORT}"}
    Checkpoints(lab, hosts[host.name], served).freeze(limit=5)
    node = machine.execute(host, ["systemctl", "is-active", f"{lab.layout.unit}.service"], check=False)
    assert node.stdout.strip() != "active"
    return before


@pytest.fixture(scope="module")
def prepared(lab: Settings, controller: Controller, interrupted_checkpoint: int) -> int:
    """Install clients on the new members, after a run in check mode. Return the prior height."""
    before = chain.wait_for_blocks(lab, lab.hosts[0], above=interrupted_checkpoint + 3)
    checked = controller.run("check", "--check", "--tags", "preflight,plan,provision")
    assert checked.code == 0, checked.errors()
    assert "Install the sequencer's execution client on node-2, node-3:" in checked.text
    assert [client_artifacts(host) for host in lab.hosts[1:]] == [[], []]
    outcome = controller.run("prepare", "--tags", "provision,secrets,peer_ids")
    assert outcome.code == 0, outcome.errors()
    assert [len(client_artifacts(host)) for host in lab.hosts] == [len(PATHS) + 1] * len(lab.hosts)
    return before


@pytest.fixture(scope="module")
def migration(lab: Settings, controller: Controller, prepared: int) -> Migration:
    """The migration, under constant traffic of signed transactions."""
    identity_files = {host.name: identity_files_of(host) for host in lab.hosts}
    with Sender(lab.hosts[0]) as sender:
        # The verify stage runs later, together with status.
        outcome = controller.run("migrate", "--skip-tags", "verify")
        assert outcome.code == 0, outcome.errors()
    plan = " ".join(" ".join(controller.report()["plan"]["text"]).split())
    assert "and the execution client's data (" in plan
    assert f"{execution.UNIT}.service on node-1, node-2, node-3. Self-repair may restart it" in plan
    receipt = history.receipt(lab, lab.hosts[0])
    return Migration(receipt["n"], receipt["hash"], sender, identity_files, prepared)


def test_mismatched_clients_are_refused(refused: str) -> None:
    for finding in ("node-2 [execution-silent]", "node-3 [execution-ahead]", "node-3 [jwt-differs]"):
        assert f"ERROR {finding}" in refused
    assert "[file-refused]" not in refused


def test_node_and_client_resume_after_frozen_checkpoint(lab: Settings, interrupted_checkpoint: int) -> None:
    assert chain.wait_for_blocks(lab, lab.hosts[0], above=interrupted_checkpoint) > interrupted_checkpoint


def test_nodes_and_clients_continue_at_the_next_block(
    lab: Settings, migration: Migration, note: Callable[[str], None]
) -> None:
    assert history.cluster_problems(lab, migration.n, migration.hash) == []
    tip = evm.wait_for_equal_heads(lab)
    for height in (1, migration.n, migration.n + 1, tip):
        evm.common_block_hash(lab, height)
    staging = history.gaps_s(history.blocks(lab, lab.hosts[0], migration.before, migration.n))
    note(f"gap: {history.max_block_gap_s(lab, lab.hosts[0], migration.n - 1):.3f} s, {max(staging):.3f} s for the copy")


def test_no_node_replayed_the_chain(lab: Settings, migration: Migration) -> None:
    for host in lab.hosts[1:]:
        log = machine.execute(host, ["journalctl", "--unit", f"{lab.layout.unit}.service", "--output=cat"]).stdout
        assert "execution layer is behind" not in log, host.name
        assert "execution layer ahead" not in log, host.name


def test_clients_keep_their_identity(lab: Settings, migration: Migration) -> None:
    assert {host.name: identity_files_of(host) for host in lab.hosts} == migration.identity_files
    keys = [line for lines in migration.identity_files.values() for line in lines if line.endswith("/nodekey")]
    assert len({line.split()[0] for line in keys}) == len(lab.hosts)
    for host in lab.hosts:
        foreign_files = machine.execute(host, ["find", f"{execution.HOME}/geth", "!", "-user", execution.USER]).stdout
        assert foreign_files == "", host.name


def test_every_transaction_was_mined_once(lab: Settings, migration: Migration, note: Callable[[str], None]) -> None:
    assert len(migration.sender.sent) > 50
    # On a slow machine the leader may change before the run ends, and the sender only sends to node-1.
    waited = evm.forward_to_leader(lab, migration.sender)
    inclusion = evm.wait_until_mined(migration.sender, lab.hosts[-1])
    note(
        f"{inclusion.included} transactions, the slowest {inclusion.slowest_s:.1f} s until its block's time; "
        f"{waited} waited with a follower"
    )


def test_status_shows_node_and_client(lab: Settings, controller: Controller, migration: Migration) -> None:
    outcome = controller.run("status", "--tags", "status")
    assert outcome.code == 0, outcome.errors()
    assert re.search(r"behind +block age +raft index +client +unit", outcome.text)
    for host in lab.hosts:
        # Height, blocks behind, block age, Raft index, and the height of the client.
        assert re.search(rf"{host.name} +\w+ +\d+ +\d+ +\d+ s +\d+ +\d+ +active", outcome.text), outcome.text
    assert "execution-equal" not in outcome.text


def test_client_that_lost_a_block_receives_it_again(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    host = lab.hosts[-1]
    machine.execute(host, ["systemctl", "stop", f"{lab.layout.unit}.service"])
    height, _hash = execution.head(host)
    execution.call_rpc(host, "debug_setHead", hex(height - 1))
    assert execution.head(host)[0] == height - 1
    outcome = controller.run("behind", "--tags", "cutover")
    assert outcome.code == 0, outcome.errors()
    assert evm.wait_for_equal_heads(lab) > height


def test_repair_starts_a_stopped_client_and_keeps_it_in_self_repair(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    host = next(host for host in lab.hosts if host != power.wait_for_leader(lab))
    machine.execute(host, ["systemctl", "stop", lab.layout.unit, execution.UNIT])
    controller.run_tags("repair")
    evm.wait_for_equal_heads(lab)
    for member in lab.hosts:
        monitor = machine.execute(member, ["systemctl", "cat", f"evnode-da-{lab.layout.unit}"]).stdout
        assert re.search(rf"client_unit\W+{execution.UNIT}\W", monitor), member.name


def hosts_with_outdated_client(lab: Settings) -> list[str]:
    """Return the hosts whose client runs a binary that has been replaced on disk."""
    command = ["sh", "-c", f"readlink /proc/$(systemctl show --value --property=MainPID {execution.UNIT})/exe"]
    return [host.name for host in lab.hosts if machine.execute(host, command).stdout.strip().endswith("(deleted)")]


def test_rolling_upgrade_of_clients(
    lab: Settings, controller: Controller, migration: Migration, directory: Path, note: Callable[[str], None]
) -> None:
    client = execution.find_binary(lab.checkout)
    assert client
    for host in lab.hosts:
        machine.install_binary(host, client, execution.BINARY)
    assert hosts_with_outdated_client(lab) == [host.name for host in lab.hosts]
    begin = history.height(lab, lab.hosts[0]) or 0
    with haproxy.run_haproxy(lab, directory, execution.ETH_PORT) as at, Sender(lab.hosts[0], at=at) as sender:
        outcome = controller.run("clients", "--tags", "restart")
    assert outcome.code == 0, outcome.errors()
    assert hosts_with_outdated_client(lab) == []
    assert history.cluster_problems(lab, migration.n, migration.hash) == []
    assert len(sender.sent) > 50
    evm.wait_until_mined(sender, lab.hosts[-1])
    downtime = history.max_block_gap_s(lab, lab.hosts[0], begin)
    note(f"clients restarted: downtime {downtime:.2f} s; all {len(sender.sent)} transactions through HAProxy mined")


def test_one_command_gives_the_clients_a_new_binary_and_a_new_flag(
    lab: Settings, controller: Controller, migration: Migration, directory: Path
) -> None:
    clients, binary = Clients(lab, execution.UNIT), directory / "client"
    checksum = write_build(execution.require_binary(lab), binary)
    clients.edit_units("--verbosity 3", "--verbosity=3")
    with haproxy.run_haproxy(lab, directory, execution.ETH_PORT) as at, Sender(lab.hosts[0], at=at) as sender:
        controller.run_tags("restart", "-e", f"evnode_execution_program={binary}")
    assert all(each.sha256 == checksum and "--verbosity=3" in each.command for each in clients.read_all())
    assert clients.list_leftovers() == []
    evm.wait_until_mined(sender, lab.hosts[-1])


def test_the_passphrase_and_the_jwt_secret_are_rotated(
    lab: Settings, controller: Controller, migration: Migration, directory: Path
) -> None:
    """The rollback and the new members of the later tests depend on the rotated files."""
    passphrase, jwt = secrets.token_hex(16), secrets.token_hex(32)
    arguments = ["--tags", "rotate"]
    for name, secret in (("passphrase", passphrase), ("jwt_secret", jwt)):
        (directory / name).write_text(secret, encoding="ascii")
        arguments += ["-e", f"evnode_new_{name}_file={directory / name}"]
    outcome = controller.run("rotate", "-vvv", *arguments)
    assert outcome.code == 0, outcome.errors()
    assert (
        SecretScanner({"passphrase": passphrase.encode(), "jwt": jwt.encode()}).in_bytes(outcome.text.encode()) == set()
    )
    files = [lab.layout.passphrase_file, "/etc/ethereum/jwt.hex", f"{execution.HOME}/jwt.hex"]
    assert {machine.execute(host, ["cat", *files]).stdout for host in lab.hosts} == {passphrase + jwt * 2}
    assert history.cluster_problems(lab, migration.n, migration.hash) == []


def test_hung_client_raises_an_alert(lab: Settings, migration: Migration, directory: Path) -> None:
    leader = power.wait_for_leader(lab)
    host = next(host for host in lab.hosts if host != leader)
    with alerts.run_prometheus(lab, directory) as prometheus:
        prometheus.wait(set())
        machine.execute(host, ["systemctl", "kill", "--signal=SIGSTOP", execution.UNIT])
        # Its node waits for the client, and after a while for its own restart.
        prometheus.wait(
            {"EvnodeClientDown"}, ["EvnodeMemberLags", "EvnodeMemberDown", "EvnodeNoMargin", "EvnodePortClosed"]
        )
        machine.execute(host, ["systemctl", "kill", "--signal=SIGCONT", execution.UNIT])
        prometheus.wait(set())
    evm.wait_for_equal_heads(lab)
    assert history.cluster_problems(lab, migration.n, migration.hash) == []


def test_leader_with_hung_client_transfers_leadership(
    lab: Settings, migration: Migration, note: Callable[[str], None]
) -> None:
    leader = power.wait_for_leader(lab)
    others = [host for host in lab.hosts if host != leader]
    begin = history.height(lab, others[0]) or 0
    machine.execute(leader, ["systemctl", "kill", "--signal=SIGSTOP", execution.UNIT])
    try:
        history.wait_for_height(lab, begin + 1 + history.PROGRESS_BLOCKS, others)
    finally:
        machine.execute(leader, ["systemctl", "kill", "--signal=SIGCONT", execution.UNIT])
    # Its node may respond once more before it exits because it has lost the leadership.
    evm.wait_for_equal_heads(lab)
    assert history.cluster_problems(lab, migration.n, migration.hash) == []
    note(f"client of the leader frozen: {history.max_block_gap_s(lab, others[0], begin):.1f} s without a block")


def count_log_lines(lab: Settings, pattern: str) -> int:
    command = ["journalctl", "--quiet", "--output=cat", f"--unit={lab.layout.unit}", f"--grep={pattern}"]
    return sum(len(machine.execute(host, command, check=False).stdout.splitlines()) for host in lab.hosts)


def send_signal(pids: set[int], number: signal.Signals) -> None:
    """Without systemctl, which can take longer than a block time."""
    for pid in pids:
        os.kill(pid, number)


def elect_during_execution(lab: Settings, head_start: int) -> bool:
    """Stop the leader while the followers execute its last block. Return whether the winner lacked that block."""
    leader = power.wait_for_leader(lab)
    followers = [host for host in lab.hosts if host != leader]
    clients = {pid for host in followers for pid in machine.pids(host, f"{execution.UNIT}.service")}
    before = count_log_lines(lab, "became leader but not synced")
    send_signal(clients, signal.SIGSTOP)
    try:
        history.wait_for_height(lab, (history.height(lab, followers[0]) or 0) + 1, [leader])
        # Like overloaded clients. After one pause, the winner's two executions would run in step, and both succeed.
        for step in range(40):
            if step == head_start:
                send_signal(machine.pids(leader, f"{lab.layout.unit}.service"), signal.SIGTERM)
            send_signal(clients, signal.SIGCONT)
            time.sleep(0.001)
            send_signal(clients, signal.SIGSTOP)
            time.sleep(0.04)
    finally:
        send_signal(clients, signal.SIGCONT)
    power.wait_for_leader(lab)
    return count_log_lines(lab, "became leader but not synced") > before


def test_member_that_is_elected_while_it_executes_a_block_recovers(
    lab: Settings, migration: Migration, note: Callable[[str], None]
) -> None:
    begin = history.height(lab, power.wait_for_leader(lab)) or 0
    failures = count_log_lines(lab, "recovery failed")
    recoveries = sum(elect_during_execution(lab, head_start) for head_start in [*range(6)] * 2)
    assert recoveries > 0
    evm.wait_for_equal_heads(lab)
    assert history.cluster_problems(lab, migration.n, migration.hash) == []
    gap = history.max_block_gap_s(lab, lab.hosts[0], begin)
    note(f"{recoveries} elections during an execution: up to {gap:.1f} s without a block")
    assert count_log_lines(lab, "recovery failed") == failures


def test_node_and_client_roll_back_together(
    lab: Settings, controller: Controller, migration: Migration, note: Callable[[str], None]
) -> None:
    tip = history.height(lab, lab.hosts[0])
    assert tip and tip > migration.n
    blocks = history.blocks(lab, lab.hosts[0], 1, tip)
    clients = [evm.common_block_hash(lab, height) for height in (1, tip)]
    outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.single_problems(lab, blocks, cluster=True) == []
    assert evm.wait_for_equal_heads(lab) > tip
    assert clients == [evm.common_block_hash(lab, height) for height in (1, tip)]
    note(f"rollback: {history.max_block_gap_s(lab, lab.hosts[0], tip):.3f} s without a block")


def test_remove_uninstalls_the_installed_clients(lab: Settings, controller: Controller, migration: Migration) -> None:
    outcome = controller.run("remove", "--tags", "remove")
    assert outcome.code == 0, outcome.errors()
    assert [client_artifacts(host) for host in lab.hosts[1:]] == [[], []]
    assert len(client_artifacts(lab.hosts[0])) == len(PATHS) + 1


def set_operators_flags(lab: Settings, flags: str) -> None:
    edit = f"sed -i 's#--nat none.*--ipcdisable#--nat none {flags} --ipcdisable#' {UNIT_FILE}; systemctl daemon-reload"
    restart = f"systemctl stop {lab.layout.unit}; systemctl restart {execution.UNIT}"
    machine.execute(lab.hosts[0], ["sh", "-euc", f"{edit}; {restart}"])
    execution.wait_until_ready(lab.hosts[0])
    machine.execute(lab.hosts[0], ["systemctl", "start", lab.layout.unit])


def wait_for_peers(lab: Settings, expected: list[int]) -> None:
    def differs() -> str | None:
        counts = [int(execution.call_rpc(host, "net_peerCount"), 16) for host in lab.hosts]
        return None if counts == expected else str(counts)

    wait_for(f"{expected} peers", differs, timeout=120, interval=0.5)


@pytest.fixture(scope="module")
def unpeered(lab: Settings, controller: Controller, migration: Migration) -> dict[str, Any]:
    """The report of the second migration, which must neither reconfigure nor restart the operator's client.

    This is the only migration that names the client's unit.
    """
    first = lab.hosts[0]
    set_operators_flags(lab, "--maxpeers 0 --port 0")
    chain.wait_for_blocks(lab, first, above=execution.head(first)[0])
    show_unit = ["systemctl", "show", "--property=MainPID,ExecStart", execution.UNIT]
    before = re.sub("start_time.*", "", machine.execute(first, show_unit).stdout)
    outcome = controller.run("follow", "-e", "evnode_seed=follow", "-e", f"evnode_execution_service={execution.UNIT}")
    assert outcome.code == 0, outcome.errors()
    assert re.sub("start_time.*", "", machine.execute(first, show_unit).stdout) == before
    drop_ins = machine.execute(first, ["systemctl", "show", "--value", "--property=DropInPaths", execution.UNIT]).stdout
    assert [path.rpartition("/")[2] for path in drop_ins.split() if "evnode" in path] == ["evnode-mounts.conf"]
    return controller.report()


def test_installed_clients_are_synced_by_their_nodes(
    lab: Settings, unpeered: dict[str, Any], note: Callable[[str], None]
) -> None:
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    evm.common_block_hash(lab, evm.wait_for_equal_heads(lab))
    note(f"new clients: gap {history.max_block_gap_s(lab, lab.hosts[0], receipt['n'] - 1):.3f} s")


def test_the_printed_flags_make_the_operators_client_a_peer(
    lab: Settings, controller: Controller, unpeered: dict[str, Any]
) -> None:
    reasons = unpeered["health"]["reasons"]
    assert "execution-not-peered" in {check["id"] for check in unpeered["verdicts"]}
    assert "clients-not-routed" in {reason["id"] for reason in reasons}
    remedies = " ".join(reason["remedy"] for reason in reasons if reason["id"] == "execution-peers")
    wait_for_peers(lab, [0, 1, 1])
    (flags,) = set(re.findall(r"on node-1, set (.*?) in geth.service", remedies))
    assert flags.endswith(f"--netrestrict={','.join(f'{host.address}/32' for host in lab.hosts)}")

    set_operators_flags(lab, flags)
    power.wait_for_leader(lab)
    outcome = controller.run("restart", "--tags", "restart")
    assert outcome.code == 0, outcome.errors()
    wait_for_peers(lab, [2, 2, 2])
    status = controller.run("status", "--tags", "status")
    assert "is not a peer" not in status.text and len(set(re.findall(r"enode://\w{128}", status.text))) == 3
    again = controller.run("again", "--tags", "clients")
    assert (again.code, again.count("changed")) == (0, 0), again.tail()


def test_transactions_sent_to_a_follower_survive_the_leader(
    lab: Settings, unpeered: dict[str, Any], note: Callable[[str], None]
) -> None:
    leader = power.wait_for_leader(lab)
    others = [host for host in lab.hosts if host != leader]
    with Client(lab, others[0]) as client:
        power.wait_for_leader(lab)
        with cut_power(lab, leader):
            power.wait_for_leader(lab, others)
    count = client.count()
    note(f"power loss: {count}")
    assert (count.errors, count.lost, count.twice) == ([], [], [])
