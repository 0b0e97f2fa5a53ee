# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A chain from Compose loses all its members, and returns from a backup, its checksum and the Vault password.

A wallet uses the full node on node-4, which survives. Each test continues where the one before has ended.
"""

from __future__ import annotations

import dataclasses
import json
import re
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from lab import chain, execution, fleet, machine
from lab.rpc import Node
from lab.settings import Host, Settings
from lab.testkit import operator, recovery, toolbox
from lab.testkit.playbook import Controller, Outcome
from lab.testkit.toolbox.wallet import Wallet, call

CHAIN = False
PACKAGES = toolbox.PACKAGES
CHAIN_FILE = "var/lib/ev-node-client/files/genesis.json"
FORK_TIME = int(time.time()) + 30 * 86400
RPC_PORT, P2P_PORT = 7331, 7676

Note = Callable[[str], None]

pytestmark = pytest.mark.extended


@pytest.fixture(scope="module")
def controller(lab: Settings, directory: Path) -> Controller:
    members = dataclasses.replace(lab, size=3)
    lab.inventory.write_text(yaml.safe_dump(fleet.inventory(members)), encoding="utf-8")
    settings = {"evnode_service": "ev-node", "evnode_config_overrides": {"da.address": chain.da_address(lab)}}
    return Controller(members, directory, settings=settings)


def connect_full_node(lab: Settings, controller: Controller) -> None:
    host = lab.hosts[3]
    toolbox.write_manual_override(host, *toolbox.read_peer_flags(controller), member=lab.hosts[0])
    toolbox.up(host, "fullnode")
    toolbox.wait_until_caught_up(host, lab.hosts[0])


@pytest.fixture(scope="module")
def wallet(lab: Settings, controller: Controller) -> Iterator[Wallet]:
    """A cluster whose only full node is off the members."""
    first, host = lab.hosts[0], lab.hosts[3]
    machine.power_cut(lab.hosts[4])
    toolbox.start(lab, lab.hosts[:4])
    toolbox.install(lab, host)
    toolbox.copy_full_node_genesis(first, host)
    publish = f's/"7331:7331"/&, "{P2P_PORT}:{P2P_PORT}"/'
    toolbox.sh(host, f"sed --in-place '{publish}' {toolbox.STACKS}/fullnode/docker-compose.yml")
    toolbox.up(host, "da-local")
    controller.run_tags("adopt")
    for project in ("eth-explorer", "eth-faucet", "fullnode"):
        toolbox.sh(first, f"cd {toolbox.STACKS}/{project} && docker compose down")
    schedule_fork(machine.root(first) / CHAIN_FILE, FORK_TIME)
    toolbox.sh(first, "systemctl stop ev-node; systemctl restart ev-node-client; systemctl start ev-node")
    operator.wait_until_healthy(controller, toolbox.TIMEOUT_S)
    controller.run_tags("all")
    connect_full_node(lab, controller)
    with Wallet(host, 0) as running:
        assert running.list_lost() == []
        yield running


def schedule_fork(path: Path, at: int | None) -> None:
    genesis = json.loads(path.read_bytes())
    genesis["config"]["osakaTime"] = at
    path.write_text(json.dumps(genesis), encoding="utf-8")


def read_next_fork(host: Host) -> int:
    return int(
        execution.call_rpc(host, "eth_config", at=("127.0.0.1", toolbox.MEMBER_ETH_PORT))["next"]["activationTime"]
    )


def find_backup(lab: Settings, outcome: Outcome) -> tuple[Host, str]:
    name, path = re.findall(r"to (node-\d):(/\S+\d)\.", outcome.text)[0]
    return lab.host(name), path


def test_a_backup_without_a_choice_is_written_and_has_no_secret(
    lab: Settings, controller: Controller, wallet: Wallet
) -> None:
    outcome = controller.run("undecided", "--tags", "backup")
    assert outcome.code and "evnode_backup_secrets: encrypted" in outcome.text, outcome.tail()
    assert "Health: " in outcome.text
    listed = set(re.findall(r"'\s*([\w.-]+): (?:the|its) ", outcome.text))
    assert listed >= {"signer.json", "passphrase", "etc-ev-node.env"} and "jwt" not in listed
    host, path = find_backup(lab, outcome)
    secrets = "grep --no-filename . /var/lib/ev-node/home-files/passphrase /var/lib/ev-node/home-files/jwt.hex"
    assert (
        toolbox.sh(host, f"{secrets} | grep --recursive --files-with-matches --fixed-strings -f - {path} || true") == ""
    )
    toolbox.sh(host, f"cd {path} && sha256sum --check --quiet SHA256SUMS && rm --recursive {path}")
    assert wallet.list_lost() == []


@pytest.fixture(scope="module")
def inputs(lab: Settings, controller: Controller, wallet: Wallet, note: Note) -> dict[str, object]:
    """What the operator has after the loss of all members. The backup is on a blank node-1."""
    operator.wait_until_healthy(controller, toolbox.TIMEOUT_S)
    recovery.use_vault_password(controller)
    outcome = controller.run_tags("backup", *recovery.ENCRYPTED)
    assert "A restore needs nothing else." in outcome.text, outcome.tail()
    tar = controller.directory / "backup.tar"
    height = recovery.download_backup(lab, outcome, tar)
    note(f"backup: height {height}, {tar.stat().st_size >> 20} MiB, {outcome.seconds:.0f} s")
    wallet.wait_for_receipt(wallet.wait_for_acceptance(30))
    with wallet.paused():
        recovery.destroy_members(controller.lab)
    for host in controller.lab.hosts:
        toolbox.install_adapter(host)
    recovery.upload_backup(lab.hosts[0], tar)
    return {
        "evnode_restore_from": recovery.BACKUP,
        "evnode_restore_sha256": re.findall(r"evnode_restore_sha256=(\w+)", outcome.text)[0],
        "evnode_restore_full_nodes": [f"{lab.hosts[3].address}:{RPC_PORT}"],
    }


def restore(controller: Controller, name: str, settings: dict[str, object], *options: str) -> Outcome:
    return controller.run(name, "--tags", "restore", "-e", json.dumps(settings), *options)


def test_wrong_inputs_change_nothing(lab: Settings, controller: Controller, inputs: dict[str, object]) -> None:
    first = lab.hosts[0]
    password = controller.environment.pop("ANSIBLE_VAULT_PASSWORD_FILE")
    refused = restore(controller, "nothing-kept", {**inputs, "evnode_restore_sha256": "none"})
    controller.environment["ANSIBLE_VAULT_PASSWORD_FILE"] = password
    for missing in ("the node binary in evnode_program", "the Vault password", "an execution client on this host"):
        assert refused.code and missing in refused.text, refused.errors()
    assert "evnode_overrides" not in refused.text

    outdated = controller.directory / "genesis.json"
    outdated.write_bytes((machine.root(first) / recovery.BACKUP[1:] / "software/chain.json").read_bytes())
    schedule_fork(outdated, None)
    refused = restore(controller, "outdated", {**inputs, "evnode_execution_chain_file": str(outdated)})
    assert refused.code and "drops osakaTime" in refused.text, refused.errors()
    checked = restore(controller, "check", inputs, "--check")
    assert checked.code == 0 and "from the backup, with osakaTime" in checked.text, checked.tail()
    assert (
        toolbox.list_own_units(first) == [] and toolbox.sh(first, "ls /usr/local/lib /var/lib | grep ^ev || true") == ""
    )


def test_the_restore_needs_only_two_confirmations(
    lab: Settings, controller: Controller, inputs: dict[str, object], note: Note
) -> None:
    first, full_node = lab.hosts[0], lab.hosts[3]
    saved = json.loads(toolbox.sh(first, f"cat {recovery.BACKUP}/manifest.json"))["height"]
    last = int(call(full_node, "eth_blockNumber"), 16)
    # Without a peer, later blocks can only come from the DA layer.
    alone = restore(controller, "from-da", inputs)
    published = int(re.findall(r"runs as a full node at height (\d+)", alone.text)[0])
    assert alone.code and saved + 10 < published <= last, alone.errors()

    node = Node(full_node, RPC_PORT)
    peer_id = node.call("/evnode.v1.P2PService/GetNetInfo", {})["netInfo"]["id"]
    node.close()
    settings = {**inputs, "evnode_extra_peers": [f"/ip4/{full_node.address}/tcp/{P2P_PORT}/p2p/{peer_id}"]}
    waiting = restore(controller, "unconfirmed", settings)
    assert f"-e evnode_restore_height={last} -e evnode_restore_old_hosts_destroyed=true" in waiting.text, (
        waiting.errors()
    )
    settings.update(evnode_restore_height=last, evnode_restore_old_hosts_destroyed=True)
    restored = restore(controller, "confirmed", settings)
    assert restored.code == 0, restored.errors()
    assert read_next_fork(first) == FORK_TIME
    again = restore(controller, "again", settings)
    assert (again.code, again.count("changed")) == (0, 0), again.errors()
    note(
        f"restore: backup of {saved}, {published} from the DA layer in {alone.seconds:.0f} s, {last} with the "
        f"full node in {waiting.seconds:.0f} s, confirmed in {restored.seconds:.0f} s"
    )


def test_migrate_rebuilds_the_cluster(
    lab: Settings, controller: Controller, inputs: dict[str, object], wallet: Wallet, note: Note
) -> None:
    migrated = controller.run_tags("all")
    assert "Health: healthy" in migrated.text, migrated.tail()
    assert [read_next_fork(host) for host in controller.lab.hosts] == [FORK_TIME] * 3
    connect_full_node(lab, controller)
    assert wallet.list_lost() == []
    height, at = call(lab.hosts[3], "eth_blockNumber"), ("127.0.0.1", toolbox.MEMBER_ETH_PORT)
    block = call(lab.hosts[3], "eth_getBlockByNumber", height, False)["hash"]
    wallet.wait_for_receipt(wallet.wait_for_acceptance())
    for host in controller.lab.hosts:
        assert execution.call_rpc(host, "eth_getBlockByNumber", height, False, at=at)["hash"] == block
    note(f"new cluster: migrated in {migrated.seconds:.0f} s; {len(wallet.accepted)} accepted, none lost")
