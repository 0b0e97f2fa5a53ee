# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the Compose projects of ev-toolbox to a cluster and back, doing only what the runs and the manual print.

A wallet uses the full node on node-1, the public RPC, from the first step to the last. Each test continues where the
one before has ended.
"""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from lab import chain, execution, fleet, machine, network
from lab.settings import LOGIN_USER, Host, Settings
from lab.shell import wait_for
from lab.testkit import front_ends, manual, operator, toolbox
from lab.testkit.client_upgrade import EXITS_AT_ONCE, Clients, write_build
from lab.testkit.playbook import Controller, Outcome
from lab.testkit.toolbox.wallet import Wallet, call

PAGE = "docs/migrate/docker.md"
HOSTS = 3
CHAIN = False
PACKAGES = toolbox.PACKAGES
SETTINGS = {"evnode_service": "ev-node"}
CLIENT_UNIT = "ev-node-client"
FAUCET = f"{toolbox.STACKS}/eth-faucet"
OWN_OVERRIDE = "\ufeff# Überschrieben\r\nservices:\r\n  faucet:\r\n    environment: [KEY=s3cr3t]".encode()
ADOPT = ("--tags", "adopt")

Note = Callable[[str], None]

pytestmark = [
    pytest.mark.extended,
    pytest.mark.filterwarnings("ignore::urllib3.exceptions.InsecureRequestWarning"),
]


@pytest.fixture(scope="module")
def original(lab: Settings) -> dict[str, tuple[int, int, bytes]]:
    """The projects' files. One project belongs to the login user, and has an override file from a Windows editor."""
    host = lab.hosts[0]
    toolbox.start(lab)
    (machine.root(host) / FAUCET.lstrip("/") / "docker-compose.override.yml").write_bytes(OWN_OVERRIDE)
    toolbox.sh(host, f"chown --recursive {LOGIN_USER}: {FAUCET} && chmod --recursive g+w {FAUCET}")
    toolbox.up(host, "eth-faucet")
    return toolbox.read_projects(host)


@pytest.fixture(scope="module")
def wallet(lab: Settings, original: object) -> Iterator[Wallet]:
    with Wallet(lab.hosts[0], 0) as running:
        assert running.list_lost() == []
        yield running


def succeed(controller: Controller, name: str, *arguments: str) -> Outcome:
    outcome = operator.run(controller, name, *arguments)
    assert outcome.code == 0, outcome.tail()
    return outcome


def add_settings(controller: Controller, text: str) -> None:
    with (controller.inventory.parent / "group_vars" / "evnode_members.yml").open("a", encoding="utf-8") as file:
        file.write(f"{text}\n")


def assert_faucet_reaches_the_sequencer(host: Host) -> None:
    request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "admin_nodeInfo", "params": []})
    ask = ["docker", "exec", "faucet", "sh", "-c", 'curl --silent --json "$0" "$WEB3_PROVIDER"', request]
    reached = json.loads(machine.execute(host, ask).stdout)["result"]["id"]
    assert reached == execution.call_rpc(host, "admin_nodeInfo", at=("127.0.0.1", toolbox.MEMBER_ETH_PORT))["id"]
    assert reached != call(host, "admin_nodeInfo")["id"]


def restart_with_pool(host: Host, wallet: Wallet, peers: str, enodes: str, down: Host, note: Note) -> None:
    """Restart a full node that has transactions which no member has, in each way that the manual describes."""
    only_down = next(each for each in enodes.split(",") if down.address in each)
    running = next(each for each in enodes.split(",") if each != only_down)
    for has_script in (True, False):
        toolbox.write_manual_override(host, peers, only_down)
        toolbox.up(host, "fullnode")
        stuck = wallet.wait_for_acceptance(5)
        assert not wallet.is_included(stuck)
        toolbox.write_manual_override(host, peers, enodes, reconnects=has_script)
        toolbox.up(host, "fullnode")
        if not has_script:
            toolbox.wait_for_blocks(host)
            wallet.wait_for_acceptance(10)
            note(f"a restart without the script has left the pool {'free' if wallet.is_included(stuck) else 'stuck'}")
            call(host, "admin_removeTrustedPeer", running)
            call(host, "admin_removePeer", running)
            time.sleep(1)
            call(host, "admin_addPeer", running)
            call(host, "admin_addTrustedPeer", running)
        wallet.wait_for_receipt(stuck)
    with wallet.paused():
        wait_for(
            "an empty pool", lambda: None if call(host, "txpool_status")["pending"] == "0x0" else "no", timeout=120
        )
        toolbox.up(host, "fullnode", "--force-recreate")
        toolbox.wait_for_blocks(host)


def bring_all_up(host: Host) -> None:
    for project in toolbox.PROJECTS:
        toolbox.up(host, project)


def read_job(host: Host) -> dict[str, Any] | None:
    """Return the change of the Compose projects that the host is making."""
    record = machine.root(host) / "var/lib/evnode-ha/ev-node/adoption/compose.json"
    return json.loads(record.read_bytes())["job"] if record.exists() else None


def kill_after_each_step(host: Host, controller: Controller, name: str) -> None:
    """Start adopt, kill it once its host has begun a change, and kill the host's own process after each step."""
    with controller.start(name, ADOPT) as run:
        wait_for(name, lambda: None if read_job(host) or run.has_exited() else "no job", timeout=900, interval=0.05)
        assert not run.has_exited(), run.wait().tail()
    done = 0

    def kill_after_a_step() -> str | None:
        nonlocal done
        job = read_job(host)
        if job and job["done"] > done:
            done = job["done"]
            machine.execute(host, ["systemctl", "kill", "--signal=KILL", "evnode-adopt-ev-node"], check=False)
        return job and f"step {done}"

    wait_for("the host to finish", kill_after_a_step, timeout=900, interval=0.05)


@pytest.mark.parametrize(
    ("script", "undo", "problem"),
    [
        ("chown nobody .env", "chown root .env", "fullnode/.env belongs to user nobody"),
        (
            "echo ENGINE_FLAGS= >>.env",
            "sed --in-place '$d' .env",
            "in /srv/stacks/fullnode would recreate ev-reth-fullnode",
        ),
    ],
)
def test_a_project_that_root_must_not_apply_is_refused(
    lab: Settings, controller: Controller, wallet: Wallet, script: str, undo: str, problem: str
) -> None:
    host = lab.hosts[0]
    containers = toolbox.list_containers(host)
    toolbox.sh(host, f"cd {toolbox.STACKS}/fullnode && {script}")
    refused = operator.run(controller, "adopt-refused", *ADOPT)
    toolbox.sh(host, f"cd {toolbox.STACKS}/fullnode && {undo}")
    assert refused.code != 0 and problem in refused.text, refused.tail(150)
    (shown,) = manual.read_blocks(f"{PAGE}#changes-by-hand", "text")
    assert manual.list_missing(shown.text, refused.text) == [], refused.tail(150)
    assert toolbox.list_own_units(host) == [] and toolbox.list_containers(host) == containers


def test_check_mode_shows_every_change(lab: Settings, controller: Controller, original: object, wallet: Wallet) -> None:
    host = lab.hosts[0]
    containers = toolbox.list_containers(host)
    text = succeed(controller, "adopt-check", *ADOPT, "--check", "--diff").text
    (shown,) = manual.read_blocks(f"{PAGE}#other-containers", "text")
    assert manual.list_missing(shown.text, text) == [] and "s3cr3t" not in text
    recreated = {name for names in re.findall(r"recreate containers? ([^.]+)\.", text) for name in names.split(", ")}
    assert recreated == {each.split()[0] for each in containers}
    assert toolbox.read_projects(host) == original and toolbox.list_containers(host) == containers
    assert toolbox.list_own_units(host) == []


def test_a_failed_step_puts_the_projects_back(
    lab: Settings, controller: Controller, original: object, wallet: Wallet
) -> None:
    """Until a process listens on the port, this firewall cannot be told from none."""
    host = lab.hosts[0]
    rule = f"type filter hook input priority 0; tcp dport {toolbox.MEMBER_ETH_PORT} reject with tcp reset;"
    machine.execute(host, ["nft", "-f", "-"], stdin=f"table inet firewall {{\nchain input {{\n{rule}\n}}\n}}\n")
    failed = operator.run(controller, "adopt-fails", *ADOPT)
    machine.execute(host, ["nft", "delete table inet firewall"])
    assert failed.code and "faucet to 172.17.0.1:8547" in failed.text and "run as before" in failed.text, failed.tail()
    assert toolbox.read_projects(host) == original and toolbox.list_own_units(host) == []
    assert wallet.list_lost() == []
    toolbox.wait_for_explorer(host)


def test_adopt_survives_a_kill_after_each_step(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    host = lab.hosts[0]
    for name in ("adopt-killed-before-the-move", "adopt-killed-after-the-move"):
        kill_after_each_step(host, controller, name)
        assert wallet.list_lost() == []
    adopted = succeed(controller, "adopt", *ADOPT)
    assert "Health: healthy" in adopted.text and "(changed" not in adopted.text, adopted.tail()
    assert "does not work yet" not in adopted.text
    assert_faucet_reaches_the_sequencer(host)
    toolbox.wait_for_explorer(host)
    (node,) = json.loads(toolbox.sh(host, "docker inspect --type=container fullnode"))
    assert f"DA_AUTH_TOKEN={node['Args'][node['Args'].index('--evnode.da.auth_token') + 1]}" in node["Config"]["Env"]
    logs = [path.read_text(encoding="utf-8") for path in controller.directory.glob("*.log")]
    override = toolbox.sh(host, f"cat {toolbox.FULL_NODE_OVERRIDE}")
    assert not any("s3cr3t" in text for text in (*logs, override, toolbox.sh(host, "journalctl --output=cat")))


def test_a_plain_compose_up_changes_nothing(lab: Settings, wallet: Wallet) -> None:
    host = lab.hosts[0]
    containers = toolbox.list_containers(host)
    bring_all_up(host)
    assert [each for each in toolbox.list_containers(host) if not each.startswith("jwt-init")] == containers
    assert (
        (machine.root(host) / FAUCET.lstrip("/") / "docker-compose.override.yml").read_bytes().startswith(OWN_OVERRIDE)
    )


def test_everything_starts_after_a_reboot(lab: Settings, wallet: Wallet) -> None:
    host = lab.hosts[0]
    machine.shutdown(host, timeout=toolbox.TIMEOUT_S)
    fleet.power_on(lab, [host])
    assert wallet.list_lost() == []
    assert_faucet_reaches_the_sequencer(host)
    assert toolbox.sh(host, "systemctl --failed --no-legend") == ""


def test_the_plan_names_the_full_node(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    add_settings(controller, f"evnode_config_overrides: {{da.address: '{chain.da_address(lab)}'}}")
    toolbox.wait_for_peers(lab.hosts[0], 1)
    text = succeed(controller, "plan", "--tags", "plan").text
    assert "has all members as peers, and recreate containers ev-reth-fullnode, fullnode." in text
    assert "only one member as a peer" not in text
    text = succeed(controller, "plan-by-hand", "--tags", "plan", "-e", "evnode_edit_compose=false").text
    assert "container ev-reth-fullnode on node-1 (peer: node-1), container fullnode on node-1" in text


def test_migrate_and_lead_lose_nothing(lab: Settings, controller: Controller, wallet: Wallet, note: Note) -> None:
    host = lab.hosts[0]
    text = succeed(controller, "migrate").text
    assert "Health: healthy" in text and "only one member as a peer" not in text
    assert wallet.list_lost() == []
    toolbox.wait_for_peers(host, HOSTS)
    assert ("full-node-one-peer", None) not in controller.run_status().reasons()
    assert "(changed" not in succeed(controller, "migrate-again").text
    follower = next(each for each in lab.hosts[1:] if each != toolbox.wait_for_leader(lab.hosts))
    succeed(controller, "lead", "--tags", "lead", "-e", f"evnode_leader={follower.name}")
    assert wallet.list_lost() == []
    toolbox.wait_for_explorer(host)
    note(f"up to the leader change: {len(wallet.accepted)} accepted, none lost")


def test_a_second_full_node_survives_the_first_host(
    lab: Settings, controller: Controller, wallet: Wallet, note: Note
) -> None:
    first, _second, host = lab.hosts
    peers, enodes = toolbox.read_peer_flags(controller)
    toolbox.install(lab, host)
    toolbox.copy_full_node_genesis(first, host)
    toolbox.write_manual_override(host, peers, enodes)
    toolbox.up(host, "da-local")
    toolbox.up(host, "fullnode")
    succeed(controller, "lead", "--tags", "lead", "-e", f"evnode_leader={first.name}")
    toolbox.wait_until_caught_up(host, host)
    with Wallet(host, 1) as second:
        assert second.list_lost() == []
        toolbox.wait_for_peers(host, HOSTS)
        # The pool of the first full node is lost with its host.
        with wallet.paused():
            lost = toolbox.lose_host(lab, first, second, note)
            toolbox.up(host, "fullnode", "--force-recreate")
            assert second.list_lost() == lost
            restart_with_pool(host, second, peers, enodes, first, note)
            assert second.list_lost() == lost
            network.heal(lab, first)
            fleet.power_on(lab, [first])
            toolbox.wait_until_caught_up(first, host)
    toolbox.sh(host, f"cd {toolbox.STACKS}/fullnode && docker compose down")
    assert wallet.list_lost() == []


def test_a_front_end_on_a_member_needs_no_setting(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    operator.wait_until_healthy(controller, toolbox.TIMEOUT_S)
    follower = next(host for host in lab.hosts if host != toolbox.wait_for_leader(lab.hosts))
    front_ends.start_on_host(follower, front_ends.PROXY_PORT)
    with Wallet(f"https://{follower.address}:{front_ends.HOST_PORT}", 2) as direct:
        assert direct.list_lost() == []
    assert wallet.list_lost() == []


def test_a_changed_flag_reaches_every_adopted_client(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    clients = Clients(lab, CLIENT_UNIT)
    clients.edit_units("max-account-slots=2048", "max-account-slots=4096")
    operator.follow(controller, operator.run(controller, "status", "--tags", "status"), r"client started\.\s+Run ")
    assert all("max-account-slots=4096" in process.command for process in clients.read_all())
    assert wallet.list_lost() == []


def test_a_new_binary_reaches_every_adopted_client(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    clients, binary, shown_path = Clients(lab, CLIENT_UNIT), controller.directory / "ev-reth", "/usr/bin/ev-reth"
    before = clients.read_all()
    checksum = write_build(machine.root(lab.hosts[0]) / f"usr/local/lib/{CLIENT_UNIT}/root{shown_path}", binary)
    machine.install_binary(lab.hosts[1], binary, shown_path)
    assert f"{shown_path} has no effect" in succeed(controller, "shown-path", "--tags", "restart").text
    (controller.directory / "truncated").write_bytes(binary.read_bytes()[:100_000])
    upgrade = ("--tags", "restart", "-e")
    refused = operator.run(controller, "truncated", *upgrade, f"evnode_execution_program={binary.parent}/truncated")
    assert refused.code and "No member was restarted" in refused.text and clients.read_all() == before, refused.tail()
    failed = operator.run(controller, "exits", *upgrade, f"evnode_execution_program={EXITS_AT_ONCE}")
    assert failed.code and "rolled back to its previous binary" in failed.text, failed.tail()
    assert clients.list_checksums() == {before[0].sha256}
    succeed(controller, "upgrade", *upgrade, f"evnode_execution_program={binary}")
    assert clients.list_checksums() == {checksum} and clients.list_leftovers() == []
    assert wallet.list_lost() == []


def test_leaving_restores_the_projects(
    lab: Settings, controller: Controller, original: object, wallet: Wallet, note: Note
) -> None:
    host = lab.hosts[0]
    succeed(controller, "rollback", "--tags", "rollback")
    refused = operator.run(controller, "uninstall-refused", "--tags", "remove", "-e", "evnode_uninstall=true")
    remove, undo, uninstall = operator.list_commands(refused, r"\d\. ")
    assert operator.list_commands(succeed(controller, "remove", *remove), "adoption, run ") == [undo]
    undone = succeed(controller, "undo", *undo)
    (shown,) = manual.read_blocks(f"{PAGE}#undo", "text")
    assert manual.list_missing(shown.text, undone.text) == [], undone.tail()
    assert operator.list_commands(undone, "To remove them, run ") == [uninstall]
    units = toolbox.list_own_units(host)
    succeed(controller, "uninstall-check", *uninstall, "--check")
    assert units and toolbox.list_own_units(host) == units
    succeed(controller, "uninstall", *uninstall)
    assert [toolbox.list_own_units(each) for each in lab.hosts] == [[], [], []]
    assert "evnode" not in toolbox.sh(host, "nft list tables")
    assert "(changed" not in succeed(controller, "uninstall-again", *uninstall).text
    assert toolbox.read_projects(host) == original
    bring_all_up(host)
    assert wallet.list_lost() == []
    toolbox.wait_for_explorer(host)
    note(f"whole scenario: {len(wallet.accepted)} accepted at node-1, none lost")
