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

import pytest
import yaml

from lab import chain, execution, fleet, machine, network
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import front_ends, manual, operator, toolbox
from lab.testkit.client_upgrade import EXITS_AT_ONCE, Clients, write_build
from lab.testkit.playbook import EXAMPLE_SETTINGS, Controller, Outcome
from lab.testkit.toolbox.wallet import Wallet, call

PAGE = "docs/migrate/docker.md"
HOSTS = 3
CHAIN = False
PACKAGES = toolbox.PACKAGES
SETTINGS = yaml.safe_load(EXAMPLE_SETTINGS.read_text(encoding="utf-8"))
CLIENT_UNIT = "ev-node-client"

Note = Callable[[str], None]

pytestmark = [
    pytest.mark.extended,
    pytest.mark.filterwarnings("ignore::urllib3.exceptions.InsecureRequestWarning"),
]


@pytest.fixture(scope="module")
def wallet(lab: Settings) -> Iterator[Wallet]:
    toolbox.start(lab)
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


def read_peer_flags(controller: Controller) -> tuple[str, str]:
    """Return the members as peers of a node and of an execution client, from the output of status."""
    text = succeed(controller, "status", "--tags", "status").text
    peers = re.search(r"p2p.peers for other full nodes of the chain: (\S+)", text)
    enodes = re.search(r"Peers for the execution clients of other full nodes: (\S+)", text)
    assert peers and enodes
    return peers[1], enodes[1]


def write_manual_override(host: Host, peers: str, enodes: str, *, reconnects: bool = True) -> None:
    (text,) = (block.text for block in manual.read_blocks("docs/migrate/full-nodes.md", "yaml"))
    genesis = execution.call_rpc(host, "eth_getBlockByNumber", "0x0", False, at=("127.0.0.1", toolbox.MEMBER_ETH_PORT))
    text = text.replace("ENODES", enodes).replace("PEERS", peers).replace("GENESIS_HASH", genesis["hash"])
    machine.execute(
        host,
        ["tee", toolbox.FULL_NODE_OVERRIDE],
        stdin=text if reconnects else text.replace("(admin nodeInfo;", "(exit;"),
    )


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
        write_manual_override(host, peers, only_down)
        toolbox.up(host, "fullnode")
        stuck = wallet.wait_for_acceptance(5)
        assert not wallet.is_included(stuck)
        write_manual_override(host, peers, enodes, reconnects=has_script)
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


def test_one_refusal_has_every_change(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    host = lab.hosts[0]
    refused = operator.run(controller, "adopt-refused", "--tags", "adopt")
    assert refused.code != 0 and toolbox.list_own_units(host) == []
    shown, _undo = manual.read_blocks(PAGE, "text")
    assert " ".join(shown.text.split()) in refused.text
    edited = operator.edit_compose_files(host, refused, operator.BEFORE_MOVE)
    assert {path.split("/")[-2] for path in edited} == {*toolbox.PROJECTS}, refused.tail(150)
    assert wallet.list_lost() == []
    toolbox.wait_for_blocks(host)
    succeed(controller, "adopt-check", "--tags", "adopt", "--check")
    assert toolbox.list_own_units(host) == []


def test_adopt_keeps_every_neighbour_connected(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    host = lab.hosts[0]
    adopted = succeed(controller, "adopt", "--tags", "adopt")
    assert "Health: healthy" in adopted.text, adopted.tail()
    assert wallet.list_lost() == []
    assert_faucet_reaches_the_sequencer(host)
    assert operator.edit_compose_files(host, adopted, operator.AFTER_MOVE)
    bring_all_up(host)
    again = succeed(controller, "adopt-again", "--tags", "adopt")
    assert "(changed" not in again.text and "does not work yet" not in again.text, again.tail()
    assert wallet.list_lost() == []


def test_everything_starts_after_a_reboot(lab: Settings, wallet: Wallet) -> None:
    host = lab.hosts[0]
    machine.shutdown(host, timeout=toolbox.TIMEOUT_S)
    fleet.power_on(lab, [host])
    assert wallet.list_lost() == []
    assert_faucet_reaches_the_sequencer(host)
    assert toolbox.sh(host, "systemctl --failed --no-legend") == ""


def test_the_plan_names_what_the_cluster_will_lack(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    add_settings(controller, f"evnode_config_overrides: {{da.address: '{chain.da_address(lab)}'}}")
    toolbox.wait_for_peers(lab.hosts[0], 1)
    text = succeed(controller, "plan", "--tags", "plan").text
    assert "No member serves clients on other hosts" in text and "9311" not in text
    assert "container ev-reth-fullnode on node-1 (peer: node-1), container fullnode on node-1" in text


def test_migrate_and_lead_lose_nothing(lab: Settings, controller: Controller, wallet: Wallet, note: Note) -> None:
    text = succeed(controller, "migrate").text
    assert "Health: healthy" in text and "1. No member serves clients on other hosts" in text and "9311" not in text
    assert wallet.list_lost() == []
    follower = next(host for host in lab.hosts[1:] if host != toolbox.wait_for_leader(lab.hosts))
    succeed(controller, "lead", "--tags", "lead", "-e", f"evnode_leader={follower.name}")
    assert wallet.list_lost() == []
    note(f"up to the leader change: {len(wallet.accepted)} accepted, none lost")


def test_the_full_node_gets_all_members_as_peers(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    host = lab.hosts[0]
    toolbox.wait_for_peers(host, 1)
    status = controller.run_status("-e", "evnode_fail_on_degraded=true")
    assert (status.outcome.code, status.health["state"]) == (0, "healthy"), status.outcome.tail()
    (notice,) = (each for each in status.health["reasons"] if each["id"] == "full-node-one-peer")
    assert "container ev-reth-fullnode on node-1 (peer: node-1)" in notice["message"]
    toolbox.set_full_node_flags(host, dict(re.findall(r"(--[\w.-]+)=(\S+)", notice["remedy"])))
    toolbox.up(host, "fullnode")
    assert wallet.list_lost() == []
    toolbox.wait_for_peers(host, HOSTS)
    assert ("full-node-one-peer", None) not in controller.run_status().reasons()


def test_a_second_full_node_survives_the_first_host(
    lab: Settings, controller: Controller, wallet: Wallet, note: Note
) -> None:
    first, _second, host = lab.hosts
    peers, enodes = read_peer_flags(controller)
    toolbox.install(lab, host)
    genesis = toolbox.sh(first, "docker cp fullnode:/root/.evm/config/genesis.json - | tar --extract --to-stdout")
    volume = toolbox.sh(host, "docker volume inspect -f '{{.Mountpoint}}' $(docker volume create sequencer-export)")
    machine.execute(host, ["tee", f"{volume.strip()}/genesis.json"], stdin=genesis)
    write_manual_override(host, peers, enodes)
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


def test_the_printed_setting_lets_members_serve_clients(lab: Settings, controller: Controller, wallet: Wallet) -> None:
    (log,) = controller.directory.glob("*-migrate.log")
    setting = re.search(r"add '(evnode_proxy_ports: .*?)' to the inventory", log.read_text(encoding="utf-8"))
    assert setting
    add_settings(controller, setting[1])
    operator.wait_until_healthy(controller, toolbox.TIMEOUT_S)
    succeed(controller, "clients", "--tags", "clients")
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
    named = ("--tags", "restart", "-e", f"evnode_execution_service={CLIENT_UNIT}")
    assert f"{shown_path} has no effect" in succeed(controller, "shown-path", *named).text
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


def test_leaving_restores_the_projects(lab: Settings, controller: Controller, wallet: Wallet, note: Note) -> None:
    host = lab.hosts[0]
    succeed(controller, "rollback", "--tags", "rollback")
    refused = operator.run(controller, "uninstall-refused", "--tags", "remove", "-e", "evnode_uninstall=true")
    remove, undo, uninstall = operator.list_commands(refused, r"\d\. ")
    assert operator.list_commands(succeed(controller, "remove", *remove), "adoption, run ") == [undo]
    undone = succeed(controller, "undo", *undo)
    (shown,) = manual.read_blocks(f"{PAGE}#undo", "text")
    assert manual.list_missing(shown.text, undone.text) == [], undone.tail()
    assert operator.list_commands(undone, "To remove them, run ") == [uninstall]
    assert operator.edit_compose_files(host, undone, operator.AFTER_UNDO)
    units = toolbox.list_own_units(host)
    succeed(controller, "uninstall-check", *uninstall, "--check")
    assert units and toolbox.list_own_units(host) == units
    succeed(controller, "uninstall", *uninstall)
    assert [toolbox.list_own_units(each) for each in lab.hosts] == [[], [], []]
    assert "evnode" not in toolbox.sh(host, "nft list tables")
    assert "(changed" not in succeed(controller, "uninstall-again", *uninstall).text
    bring_all_up(host)
    assert wallet.list_lost() == []
    assert_faucet_reaches_the_sequencer(host)
    note(f"whole scenario: {len(wallet.accepted)} accepted at node-1, none lost")
