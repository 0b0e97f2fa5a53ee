# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An EVM chain. New machines get an execution client, and its data with the store out of one stop.

Every client is moved, restarted and taken back as one with its node, and removed at the end.
"""

from __future__ import annotations

import re
import secrets
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from lab import chain, execution, machine
from lab.execution.traffic import Sender
from lab.settings import Host, Settings
from lab.testkit import alerts, evm, haproxy, history
from lab.testkit.checkpoint import Checkpoints
from lab.testkit.leaks import SecretScanner
from lab.testkit.playbook import Controller

HOSTS = 3
EXECUTION = "geth"
SETTINGS = {
    "evnode_seed": "copy",
    "evnode_execution_service": execution.UNIT,
    "evnode_intake_ports": [execution.ETH_PORT],
    "evnode_watch_port": 9310,
}
# To install a client, its unit is found by the port that the node connects to, unless a proxy listens there.
BY_PORT = () if execution.needs_proxy() else ("-e", "evnode_seed=follow", "-e", "evnode_execution_service=")
IDENTITY_FILES = ("geth/nodekey", "jwt.hex")
PATHS = (execution.BINARY, execution.HOME, "/etc/ethereum", f"/etc/systemd/system/{execution.UNIT}.service")


class Moved(NamedTuple):
    """After the migration: block N, what was sent, checksums of what identifies each client, and the height before."""

    n: int
    hash: str
    sender: Sender
    identity_files: dict[str, list[str]]
    before: int


def traces(host: Host) -> list[str]:
    """What a host has of a client: paths and account."""
    script = f'for path in {" ".join(PATHS)}; do test -e "$path" && echo "$path"; done; getent passwd {execution.USER}'
    return machine.execute(host, ["sh", "-c", script], check=False).stdout.splitlines()


def identity_files_of(host: Host) -> list[str]:
    """Checksums of what makes a client itself, where it has these files."""
    paths = [f"{execution.HOME}/{name}" for name in IDENTITY_FILES]
    return sorted(machine.execute(host, ["sha256sum", *paths], check=False).stdout.splitlines())


@pytest.fixture(scope="module")
def refused(lab: Settings, controller: Controller) -> str:
    """What preflight says of the operator's clients that do not fit. Afterwards the new machines have none."""
    silent, other = lab.hosts[1:]
    machine.execute(silent, ["systemctl", "stop", execution.UNIT])
    execution.produce_foreign_block(other)
    machine.execute(other, ["sh", "-c", "echo 00 > /etc/ethereum/jwt.hex"])
    outcome = controller.run("refused", "--tags", "preflight")
    assert outcome.code != 0
    assert outcome.count("changed") == 0
    uninstall = f"systemctl disable --quiet --now {execution.UNIT}; rm -r {' '.join(PATHS)}; userdel {execution.USER}"
    for host in (silent, other):
        machine.execute(host, ["sh", "-euc", f"{uninstall}; systemctl daemon-reload"])
        assert traces(host) == []
    return outcome.text


@pytest.fixture(scope="module")
def paused(lab: Settings, hosts: dict[str, Any], refused: str) -> int:
    """A pause that nobody ends: the host itself brings back node and client. Returns the height before."""
    host = lab.hosts[0]
    before = chain.wait_for_blocks(lab, host, above=3)
    served = {"unit": execution.UNIT, "url": f"http://127.0.0.1:{execution.ETH_PORT}"}
    Checkpoints(lab, hosts[host.name], served).freeze(limit=5)
    node = machine.execute(host, ["systemctl", "is-active", f"{lab.layout.unit}.service"], check=False)
    assert node.stdout.strip() != "active"
    return before


@pytest.fixture(scope="module")
def prepared(lab: Settings, controller: Controller, paused: int) -> int:
    """The new machines with clients, after a run that only said so. Returns the height before."""
    before = chain.wait_for_blocks(lab, lab.hosts[0], above=paused + 3)
    checked = controller.run("check", "--check", "--tags", "preflight,plan,provision", *BY_PORT)
    assert checked.code == 0, checked.errors()
    assert "Install the sequencer's execution client on node-2, node-3:" in checked.text
    assert [traces(host) for host in lab.hosts[1:]] == [[], []]
    outcome = controller.run("prepare", "--tags", "provision,secrets,peer_ids", *BY_PORT)
    assert outcome.code == 0, outcome.errors()
    assert [len(traces(host)) for host in lab.hosts] == [len(PATHS) + 1] * len(lab.hosts)
    return before


@pytest.fixture(scope="module")
def moved(lab: Settings, controller: Controller, prepared: int) -> Moved:
    """The migration, with signed transactions coming in all the time."""
    identity_files = {host.name: identity_files_of(host) for host in lab.hosts}
    with Sender(lab.hosts[0]) as sender:
        # The stage verify is run with the status.
        outcome = controller.run("migrate", "--skip-tags", "verify")
        assert outcome.code == 0, outcome.errors()
    assert "and the execution client's data (" in " ".join(" ".join(controller.report()["plan"]["text"]).split())
    receipt = history.receipt(lab, lab.hosts[0])
    return Moved(receipt["n"], receipt["hash"], sender, identity_files, prepared)


def test_clients_that_do_not_fit_are_refused(refused: str) -> None:
    for finding in ("node-2 [execution-silent]", "node-3 [execution-ahead]", "node-3 [jwt-differs]"):
        assert f"ERROR {finding}" in refused
    assert "[file-refused]" not in refused


def test_a_pause_ends_by_itself(lab: Settings, paused: int) -> None:
    assert chain.wait_for_blocks(lab, lab.hosts[0], above=paused) > paused


def test_all_pairs_go_on_at_the_next_block(lab: Settings, moved: Moved, note: Callable[[str], None]) -> None:
    assert history.cluster_problems(lab, moved.n, moved.hash) == []
    tip = evm.wait_for_equal_heads(lab)
    for height in (1, moved.n, moved.n + 1, tip):
        evm.common_block_hash(lab, height)
    staging = history.gaps_s(history.blocks(lab, lab.hosts[0], moved.before, moved.n))
    note(f"gap: {history.max_block_gap_s(lab, lab.hosts[0], moved.n - 1):.3f} s, {max(staging):.3f} s for the copy")


def test_no_node_had_to_play_the_chain_again(lab: Settings, moved: Moved) -> None:
    for host in lab.hosts[1:]:
        said = machine.execute(host, ["journalctl", "--unit", f"{lab.layout.unit}.service", "--output=cat"]).stdout
        assert "execution layer is behind" not in said, host.name
        assert "execution layer ahead" not in said, host.name


def test_what_makes_a_client_itself_stayed(lab: Settings, moved: Moved) -> None:
    assert {host.name: identity_files_of(host) for host in lab.hosts} == moved.identity_files
    keys = [line for lines in moved.identity_files.values() for line in lines if line.endswith("/nodekey")]
    assert len({line.split()[0] for line in keys}) == len(lab.hosts)
    for host in lab.hosts:
        strangers = machine.execute(host, ["find", f"{execution.HOME}/geth", "!", "-user", execution.USER]).stdout
        assert strangers == "", host.name


def test_every_transaction_was_mined_once(lab: Settings, moved: Moved, note: Callable[[str], None]) -> None:
    assert len(moved.sender.sent) > 50
    # On a slow machine another member may lead before the run ends, and the sender knows node-1 only.
    waited = evm.forward_to_leader(lab, moved.sender)
    became = evm.wait_until_mined(moved.sender, lab.hosts[-1])
    note(
        f"{became.included} transactions, the slowest {became.slowest_s:.1f} s until its block's time; {waited} waited "
        "with a follower"
    )


def test_status_tells_of_both_layers(lab: Settings, controller: Controller, moved: Moved) -> None:
    outcome = controller.run("status", "--tags", "status,verify")
    assert outcome.code == 0, outcome.errors()
    assert re.search(r"behind +block age +raft index +client +unit", outcome.text)
    for host in lab.hosts:
        # Height, blocks behind, block age, Raft index, and the height of the client.
        assert re.search(rf"{host.name} +\w+ +\d+ +\d+ +\d+ s +\d+ +\d+ +active", outcome.text), outcome.text
    assert "execution-equal" not in outcome.text


def test_a_client_that_lost_a_block_is_given_it_again(lab: Settings, controller: Controller, moved: Moved) -> None:
    host = lab.hosts[-1]
    machine.execute(host, ["systemctl", "stop", f"{lab.layout.unit}.service"])
    height, _hash = execution.head(host)
    execution.call_rpc(host, "debug_setHead", hex(height - 1))
    assert execution.head(host)[0] == height - 1
    outcome = controller.run("behind", "--tags", "cutover")
    assert outcome.code == 0, outcome.errors()
    assert evm.wait_for_equal_heads(lab) > height


def outdated(lab: Settings) -> list[str]:
    """The hosts whose client runs a program that has been replaced."""
    tell = ["sh", "-c", f"readlink /proc/$(systemctl show --value --property=MainPID {execution.UNIT})/exe"]
    return [host.name for host in lab.hosts if machine.execute(host, tell).stdout.strip().endswith("(deleted)")]


def test_a_new_client_is_started_on_one_member_after_the_other(
    lab: Settings, controller: Controller, moved: Moved, directory: Path, note: Callable[[str], None]
) -> None:
    client = execution.find_binary(lab.checkout)
    assert client
    for host in lab.hosts:
        machine.install_binary(host, client, execution.BINARY)
    assert outdated(lab) == [host.name for host in lab.hosts]
    begin = history.height(lab, lab.hosts[0]) or 0
    with haproxy.run_haproxy(lab, directory, execution.ETH_PORT) as at, Sender(lab.hosts[0], at=at) as sender:
        outcome = controller.run("clients", "--tags", "restart")
    assert outcome.code == 0, outcome.errors()
    assert outdated(lab) == []
    assert history.cluster_problems(lab, moved.n, moved.hash) == []
    assert len(sender.sent) > 50
    evm.wait_until_mined(sender, lab.hosts[-1])
    pause = history.max_block_gap_s(lab, lab.hosts[0], begin)
    note(f"clients restarted: {pause:.2f} s without a block; all {len(sender.sent)} transactions through HAProxy mined")


def test_the_passphrase_and_the_jwt_secret_are_rotated(
    lab: Settings, controller: Controller, moved: Moved, directory: Path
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
    assert history.cluster_problems(lab, moved.n, moved.hash) == []


def test_a_client_that_hangs_is_reported(lab: Settings, moved: Moved, directory: Path) -> None:
    host = next(host for host in lab.hosts if host.name not in history.leaders(lab))
    with alerts.run_prometheus(lab, directory) as prometheus:
        prometheus.wait(set())
        machine.execute(host, ["systemctl", "kill", "--signal=SIGSTOP", execution.UNIT])
        # Its node waits for it, and after a while for its next start.
        prometheus.wait({"EvnodeClientDown"}, ["EvnodeMemberLags", "EvnodeMemberDown", "EvnodeNoMargin"])
        machine.execute(host, ["systemctl", "kill", "--signal=SIGCONT", execution.UNIT])
        prometheus.wait(set())
    evm.wait_for_equal_heads(lab)
    assert history.cluster_problems(lab, moved.n, moved.hash) == []


def test_a_leader_whose_client_hangs_hands_the_leadership_on(
    lab: Settings, moved: Moved, note: Callable[[str], None]
) -> None:
    (leader,) = map(lab.host, history.leaders(lab))
    others = [host for host in lab.hosts if host != leader]
    begin = history.height(lab, others[0]) or 0
    machine.execute(leader, ["systemctl", "kill", "--signal=SIGSTOP", execution.UNIT])
    try:
        history.wait_for_height(lab, begin + 1 + history.PROGRESS_BLOCKS, others)
    finally:
        machine.execute(leader, ["systemctl", "kill", "--signal=SIGCONT", execution.UNIT])
    # Its node may answer once more before it ends for the leadership that it has lost.
    evm.wait_for_equal_heads(lab)
    assert history.cluster_problems(lab, moved.n, moved.hash) == []
    note(f"client of the leader frozen: {history.max_block_gap_s(lab, others[0], begin):.1f} s without a block")


def test_the_pair_goes_back_together(
    lab: Settings, controller: Controller, moved: Moved, note: Callable[[str], None]
) -> None:
    tip = history.height(lab, lab.hosts[0])
    assert tip and tip > moved.n
    made = history.blocks(lab, lab.hosts[0], 1, tip)
    clients = [evm.common_block_hash(lab, height) for height in (1, tip)]
    outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.single_problems(lab, made, cluster=True) == []
    assert evm.wait_for_equal_heads(lab) > tip
    assert clients == [evm.common_block_hash(lab, height) for height in (1, tip)]
    note(f"rollback: {history.max_block_gap_s(lab, lab.hosts[0], tip):.3f} s without a block")


def test_what_was_installed_is_removed(lab: Settings, controller: Controller, moved: Moved) -> None:
    outcome = controller.run("remove", "--tags", "remove")
    assert outcome.code == 0, outcome.errors()
    assert [traces(host) for host in lab.hosts[1:]] == [[], []]
    assert len(traces(lab.hosts[0])) == len(PATHS) + 1


def test_clients_that_were_installed_are_filled_by_their_nodes(
    lab: Settings, controller: Controller, moved: Moved, note: Callable[[str], None]
) -> None:
    outcome = controller.run("follow", "-e", "evnode_seed=follow", *BY_PORT)
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    evm.common_block_hash(lab, evm.wait_for_equal_heads(lab))
    note(f"new clients: gap {history.max_block_gap_s(lab, lab.hosts[0], receipt['n'] - 1):.3f} s")
