# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A hard fork of a cluster that was adopted from Compose, while a wallet uses the full node on node-1.

Each test continues where the one before has ended.
"""

from __future__ import annotations

import codecs
import json
import os
import re
import shutil
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from lab import chain, execution, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import alerts, operator, toolbox
from lab.testkit.client_upgrade import Clients
from lab.testkit.manual import Procedure
from lab.testkit.playbook import Controller, Outcome
from lab.testkit.toolbox.wallet import Wallet, call

PAGE = "docs/operate/upgrade.md"
HOSTS = 3
CHAIN = False
PACKAGES = toolbox.PACKAGES
SETTINGS = {"evnode_service": "ev-node"}
CLIENT_UNIT = "ev-node-client"
COMPOSE_FILE = f"{toolbox.STACKS}/single-sequencer/genesis.json"
CHAIN_S_PER_S = max(1000 / int(os.environ.get("LAB_TOOLBOX_BLOCK_MS") or 500), 1)
"""The adapter adds at least a second to the timestamp of each block, so the chain's time can pass faster."""
FEE_SINK = {"baseFeeSink": "0x" + "fe" * 20, "baseFeeRedirectActivationHeight": 10**8}

Note = Callable[[str], None]

pytestmark = [
    pytest.mark.extended,
    pytest.mark.timeout(2400),
    pytest.mark.skipif(not execution.IS_RETH, reason="not applicable: RETH_BINARY is not set"),
]


class Cluster:
    """The members' execution clients, and the file with which the chain began."""

    def __init__(self, lab: Settings, controller: Controller) -> None:
        self.hosts, self.controller, self.clients = lab.hosts, controller, Clients(lab, CLIENT_UNIT)
        self.original = (machine.root(lab.hosts[0]) / COMPOSE_FILE.lstrip("/")).read_bytes()
        found = re.search(r"--chain[ =](\S+)", self.clients.read(lab.hosts[0]).command)
        assert found
        self._path = found[1].lstrip("/")

    def file_of(self, host: Host) -> Path:
        return machine.root(host) / self._path

    def list_files(self) -> set[bytes]:
        return {self.file_of(host).read_bytes() for host in self.hosts}

    def list_leftovers(self) -> list[Path]:
        uploads = [machine.root(host) / "var/lib/evnode-ha/ev-node/chain-file" for host in self.hosts]
        copies = [path for host in self.hosts for path in self.file_of(host).parent.glob("genesis.json.*")]
        return [*filter(Path.exists, uploads), *copies]

    def call(self, host: Host, method: str, *params: object) -> Any:
        return execution.call_rpc(host, method, *params, at=("127.0.0.1", toolbox.MEMBER_ETH_PORT))

    def read_time(self) -> int:
        return int(call(self.hosts[0], "eth_getBlockByNumber", "latest", False)["timestamp"], 16)

    def in_minutes(self, minutes: int) -> int:
        return max(self.read_time(), int(time.time())) + int(60 * minutes * CHAIN_S_PER_S)

    def list_next_forks(self) -> set[int | None]:
        return {(self.call(host, "eth_config")["next"] or {}).get("activationTime") for host in self.hosts}

    def edit(self, config: dict[str, Any], base: bytes | None = None, **fields: object) -> bytes:
        genesis = {**json.loads(base or self.original), **fields}
        return json.dumps({**genesis, "config": {**genesis["config"], **config}}, indent=2).encode()

    def roll_out(self, name: str, content: bytes, *arguments: str) -> Outcome:
        path = self.controller.directory / f"{name}.json"
        path.write_bytes(content)
        setting = f"evnode_execution_chain_file={path}"
        return operator.run(self.controller, name, "--tags", "restart", "-e", setting, *arguments)

    def find_follower(self) -> Host:
        return next(host for host in self.hosts[::-1] if host != toolbox.wait_for_leader(self.hosts))

    def load(self, host: Host, content: bytes) -> None:
        """Make a member's client run with another file, as if it had missed a rollout."""
        self.file_of(host).write_bytes(content)
        toolbox.sh(host, f"systemctl restart {CLIENT_UNIT}")


@pytest.fixture(scope="module")
def wallet(lab: Settings) -> Iterator[Wallet]:
    toolbox.start(lab)
    with Wallet(lab.hosts[0], 0) as running:
        yield running


@pytest.fixture(scope="module")
def cluster(lab: Settings, controller: Controller, wallet: Wallet) -> Cluster:
    succeed(controller, "adopt", "--tags", "adopt")
    with (controller.inventory.parent / "group_vars" / "evnode_members.yml").open("a", encoding="utf-8") as file:
        file.write(f"evnode_config_overrides: {{da.address: '{chain.da_address(lab)}'}}\n")
    succeed(controller, "migrate")
    return Cluster(lab, controller)


def succeed(controller: Controller, name: str, *arguments: str) -> Outcome:
    outcome = operator.run(controller, name, *arguments)
    assert outcome.code == 0, outcome.tail()
    return outcome


def assert_refused(outcome: Outcome, *parts: str) -> None:
    text = " ".join(outcome.text.split())
    assert outcome.code and all(part in text for part in parts), outcome.tail()


def test_unsafe_files_are_refused_before_any_restart(cluster: Cluster) -> None:
    before, later = cluster.clients.read_all(), {"osakaTime": cluster.in_minutes(60)}
    assert_refused(cluster.roll_out("block-0", cluster.edit(later, gasLimit="0x1000000")), "changes block 0")
    too_soon = cluster.edit({"osakaTime": cluster.in_minutes(3)})
    assert_refused(cluster.roll_out("too-soon", too_soon), "has to end before that", "halt")
    without_values = cluster.edit(
        {**later, "blobSchedule": {**json.loads(cluster.original)["config"]["blobSchedule"], "osaka": {}}}
    )
    assert_refused(cluster.roll_out("unparsed", without_values), "missing field", "No member was restarted")
    assert cluster.clients.read_all() == before
    assert cluster.list_files() == {cluster.original} and cluster.list_leftovers() == []


def test_a_mistyped_fork_is_reverted(cluster: Cluster, wallet: Wallet) -> None:
    failed = cluster.roll_out("mistyped", cluster.edit({"osakkaTime": cluster.in_minutes(60)}))
    assert_refused(failed, "ignores osakkaTime", "rolled back to its previous chain file")
    assert cluster.list_files() == {cluster.original} and cluster.list_leftovers() == []
    assert wallet.list_lost() == []


def test_one_command_schedules_a_fork(
    lab: Settings, controller: Controller, cluster: Cluster, wallet: Wallet, note: Note
) -> None:
    at, path = cluster.in_minutes(10), controller.directory / "genesis.json"
    content = cluster.edit({"osakaTime": at}).replace(b"\n", b"\r\n")
    path.write_bytes(codecs.BOM_UTF8 + content)
    began = time.monotonic()
    with Procedure(controller, f"{PAGE}#hard-fork", values={"/srv/chain/genesis.json": str(path)}) as page:
        page.run("evnode_execution_chain_file")
    note(f"the rollout of a fork took {time.monotonic() - began:.0f} s")
    assert cluster.list_next_forks() == {at} and cluster.list_files() == {content} and cluster.list_leftovers() == []
    with wallet.paused():
        (machine.root(lab.hosts[0]) / COMPOSE_FILE.lstrip("/")).write_bytes(content)
        toolbox.up(lab.hosts[0], "fullnode", "--force-recreate")
        toolbox.wait_for_blocks(lab.hosts[0])


def test_a_member_without_the_fork_is_reported_before_it(
    lab: Settings, controller: Controller, cluster: Cluster, directory: Path, note: Note
) -> None:
    (at,), member = cluster.list_next_forks(), cluster.find_follower()
    assert at
    config = alerts.configure(lab, directory)
    shutil.copy(lab.checkout / "monitoring" / "alerts.yml", directory)  # with its real delays
    with alerts.run_prometheus(lab, directory, config) as prometheus:
        cluster.load(member, cluster.original)
        began = time.monotonic()
        wait_for(
            "the alert",
            lambda: None if "EvnodeChainRulesDiffer" in prometheus.firing() else "not firing",
            timeout=300,
            interval=2,
        )
    note(f"the alert fired after {time.monotonic() - began:.0f} s, {at - cluster.read_time()} s before the fork")
    with Procedure(controller, f"{PAGE}#a-member-has-missed-the-chain-file") as page:
        page.run("status")
        assert cluster.read_time() < at
        page.run("restart")
    assert len(cluster.list_files()) == 1 and cluster.original not in cluster.list_files()


def test_all_members_pass_the_fork_with_the_same_blocks(
    lab: Settings, cluster: Cluster, wallet: Wallet, note: Note
) -> None:
    at = json.loads(cluster.file_of(lab.hosts[0]).read_bytes())["config"]["osakaTime"]
    wait_for("the fork", lambda: None if cluster.read_time() > at + 20 else "not yet", timeout=1800, interval=5)
    assert wallet.list_lost() == []
    block = call(lab.hosts[0], "eth_getBlockByNumber", "latest", False)
    for host in lab.hosts:
        assert cluster.call(host, "eth_getBlockByNumber", block["number"], False)["hash"] == block["hash"]
        # Count the leading zeros of 1, which only Osaka can.
        assert int(cluster.call(host, "eth_call", {"data": "0x60011e5f5260205ff3"}, block["number"]), 16) == 255
    note(f"passed the fork at block {int(block['number'], 16)}: {len(wallet.accepted)} accepted, none lost")


def test_the_fork_cannot_be_taken_back(cluster: Cluster) -> None:
    assert_refused(cluster.roll_out("back", cluster.original), "drops osakaTime", "which the chain has passed")
    (current,) = cluster.list_files()
    again = cluster.roll_out("again", current)
    assert again.code == 0 and "Nothing to apply" in again.text and "(changed" not in again.text, again.tail()


@pytest.mark.parametrize("playbook", ["restart", "repair", "rebuild"])
def test_a_member_gets_the_rules_after_their_activation(
    controller: Controller, cluster: Cluster, wallet: Wallet, playbook: str
) -> None:
    member, files = cluster.find_follower(), cluster.list_files()
    toolbox.sh(member, "systemctl stop ev-node")
    cluster.load(member, cluster.original)
    options = ("-e", f"evnode_rebuild={member.name}", "-e", "evnode_seed=copy") if playbook == "rebuild" else ()
    outcome = succeed(controller, playbook, "--tags", playbook, *options)
    assert f"{member.name} gets the cluster's chain rules" in outcome.text, outcome.tail()
    assert cluster.list_files() == files and cluster.list_leftovers() == []
    operator.wait_until_healthy(controller)
    assert wallet.list_lost() == []


def test_an_edit_of_ev_reths_settings_is_a_pending_restart(
    controller: Controller, cluster: Cluster, wallet: Wallet
) -> None:
    """eth_config does not show these settings."""
    (current,), first = cluster.list_files(), cluster.find_follower()
    edited = cluster.edit({"evolve": FEE_SINK}, current)
    cluster.file_of(first).write_bytes(edited)
    reasons = controller.run_status().reasons()
    assert ("restart-pending", first.name) in reasons and ("chain-rules-differ", first.name) not in reasons
    assert_refused(operator.run(controller, "one-edit", "--tags", "restart"), "has evolve.baseFeeRedirect at block")
    cluster.load(first, edited)
    for host in cluster.hosts:
        cluster.file_of(host).write_bytes(edited)
    wait_for(
        "the client",
        lambda: None if ("chain-rules-differ", first.name) in controller.run_status().reasons() else "down",
        timeout=300,
    )
    restarted = succeed(controller, "all-edits", "--tags", "restart")
    assert "2 of 2" in restarted.text and "adds evolve.baseFeeRedirect at block 100000000" in restarted.text
    assert not {"restart-pending", "chain-rules-differ"} & {reason for reason, _ in controller.run_status().reasons()}
    assert wallet.list_lost() == []


def test_an_unknown_api_is_refused_before_any_restart(controller: Controller, cluster: Cluster) -> None:
    before = cluster.clients.read_all()
    cluster.clients.edit_units("txpool,testing", "txpool,nett,testing")
    assert_refused(operator.run(controller, "api", "--tags", "restart"), "Invalid RPC module 'nett'")
    assert cluster.clients.read_all() == before
