# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One RPC address from the group evnode_load_balancers, on an EVM chain whose execution client serves ``admin``.

node-1 to node-3 are the members, and node-4 is the load balancer. Each case continues from the one before.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import pytest
import requests
import yaml
from websockets.sync.client import connect

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import ADOPTED_CLIENT_MARK
from lab import chain, execution, fleet, machine
from lab.settings import Host, Settings
from lab.testkit import power
from lab.testkit.front_end_wallets import Endpoint, FrontEndWallet
from lab.testkit.playbook import Controller, Outcome
from lab.testkit.wallet import Wallet, list_unexplained_losses

EXECUTION = "geth on node-1"
NODE_SETTINGS = {"node.block_time": "500ms"}
SETTINGS = {"evnode_self_repair": True}
RPC_PORT, BALANCER_PORT = 8080, 8545
UNIT_FILE = f"/etc/systemd/system/{execution.UNIT}.service"
CONFIG = "/etc/haproxy/haproxy.cfg"
ADMIN_PEERS = {"jsonrpc": "2.0", "id": 1, "method": "admin_peers", "params": []}
METHOD_NOT_FOUND = -32601

pytestmark = pytest.mark.extended


def shell(host: Host, script: str) -> str:
    return machine.execute(host, ["sh", "-euc", script], timeout=240).stdout


def write_inventory(lab: Settings, controller: Controller, members: Sequence[Host], balancers: Sequence[Host]) -> None:
    inventory = fleet.inventory(lab, members)
    groups = inventory["all"]["children"]
    groups["evnode_load_balancers"] = {
        "hosts": {host.name: {"ansible_host": host.address} for host in balancers},
        "vars": {key: value for key, value in groups["evnode_members"]["vars"].items() if key.startswith("ansible_")},
    }
    controller.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")


def run(controller: Controller, playbook: str, options: str = "") -> Outcome:
    """Run a playbook with the output that an operator sees."""
    return controller.run_script(playbook, f"ansible-playbook evnode.sequencer_ha.{playbook} -i inventory {options}")


def post(url: str, body: object) -> Any:
    with requests.Session() as session:
        session.trust_env = False
        return session.post(url, json=body, timeout=60).json()


def list_admin_errors(host: Host) -> list[int | None]:
    """Call admin_peers at a load balancer: alone, in a batch, and over a WebSocket."""
    address = f"{host.address}:{BALANCER_PORT}"
    with connect(f"ws://{address}", proxy=None, open_timeout=60) as socket:
        socket.send(json.dumps(ADMIN_PEERS))
        replies = [json.loads(socket.recv(60))]
    replies += [post(f"http://{address}", ADMIN_PEERS), *post(f"http://{address}", [ADMIN_PEERS])]
    return [reply.get("error", {}).get("code") for reply in replies]


def list_servers(host: Host) -> set[str]:
    lines = shell(host, f"cat {CONFIG}").splitlines()
    return {line.split()[1] for line in lines if line.strip().startswith("server ")}


def add_admin(host: Host) -> None:
    shell(host, f"sed -i 's/--http.api /&admin,/' {UNIT_FILE}; systemctl daemon-reload")


def restart_client(lab: Settings, host: Host) -> None:
    unit = lab.layout.unit
    shell(host, f"systemctl stop {unit}; systemctl restart {execution.UNIT}")
    execution.wait_until_ready(host)
    shell(host, f"systemctl start {unit}")


@contextlib.contextmanager
def block_rpc_port(host: Host) -> Iterator[None]:
    rule = f"type filter hook input priority 0; tcp dport {RPC_PORT} drop;"
    machine.execute(host, ["nft", "-f", "-"], stdin=f"table inet no_rpc {{\nchain input {{\n{rule}\n}}\n}}\n")
    try:
        yield
    finally:
        shell(host, "nft delete table inet no_rpc")


@pytest.fixture(scope="module")
def members(lab: Settings) -> Sequence[Host]:
    return lab.hosts[:3]


@pytest.fixture(scope="module")
def balancer(lab: Settings, controller: Controller, members: Sequence[Host]) -> Host:
    """The sequencer's client serves admin over HTTP, and on loopback over WebSockets."""
    add_admin(members[0])
    flags = "s/--ws.addr 0.0.0.0/--ws.addr 127.0.0.1 --ws.api=eth,net,admin/"
    shell(members[0], f"sed -i '{flags}' {UNIT_FILE}; systemctl daemon-reload")
    restart_client(lab, members[0])
    chain.wait_for_blocks(lab, members[0], above=3)
    write_inventory(lab, controller, members, [lab.hosts[3]])
    return lab.hosts[3]


@pytest.fixture(scope="module")
def packaged(balancer: Host) -> str:
    return shell(balancer, f"cat {CONFIG}")


def test_the_plan_refuses_all_problems_at_once(
    controller: Controller, members: Sequence[Host], balancer: Host, packaged: str
) -> None:
    shell(balancer, f"echo '# mine' >> {CONFIG}")
    shell(members[2], f"systemd-run --unit=squatter python3 -m http.server --directory /var/empty {RPC_PORT}")
    with block_rpc_port(members[1]):
        refused = run(controller, "plan")
    shell(members[2], "systemctl stop squatter")
    machine.execute(balancer, ["tee", CONFIG], stdin=packaged)
    assert refused.code != 0
    assert sorted(re.findall(r"ERROR +(\S+) +\[(\S+)\]", refused.text)) == [
        ("node-1", "rpc-port-admin"),
        ("node-2", "load-balancer-blocked"),
        ("node-3", "rpc-port-refused"),
        ("node-4", "load-balancer-unfit"),
    ], refused.tail()


def test_a_migration_removes_admin_and_sets_up_the_address(
    lab: Settings, controller: Controller, members: Sequence[Host], balancer: Host, packaged: str
) -> None:
    first = members[0]
    shell(first, f"sed -i '1i {ADOPTED_CLIENT_MARK}' {UNIT_FILE}; systemctl daemon-reload")
    restart_client(lab, first)
    checked = run(controller, "migrate", "--check")
    assert checked.code == 0, checked.tail()
    assert "The admin API is removed from the execution client of node-1," in " ".join(checked.text.split())
    assert shell(balancer, f"cat {CONFIG}; ls /etc/haproxy") == f"{packaged}errors\nhaproxy.cfg\n"
    assert isinstance(execution.call_rpc(first, "admin_peers"), list)

    migrated = run(controller, "migrate")
    assert migrated.code == 0, migrated.tail()
    assert list_servers(balancer) == {host.address for host in members}
    assert list_admin_errors(balancer) == [METHOD_NOT_FOUND] * 3
    for host in members:
        assert shell(host, f"ss -Hltn sport = :{RPC_PORT}").split()[3::5] == [f"{host.address}:{RPC_PORT}"]
        assert "admin" not in shell(host, f"cat {UNIT_FILE}")


def test_a_later_run_changes_nothing(controller: Controller, balancer: Host) -> None:
    controller.run_tags("restart")  # the first leader's final Raft timeouts
    again = controller.run_tags("all")
    assert again.count("changed") == 0, again.tail()


def test_admin_that_returns_is_reported_and_removed_without_a_loss(
    lab: Settings, controller: Controller, members: Sequence[Host], balancer: Host, note: Callable[[str], None]
) -> None:
    follower = next(host for host in members if host != power.wait_for_leader(lab, members))
    add_admin(follower)
    refused = run(controller, "restart")
    assert refused.code != 0 and "turn on the admin API" in refused.text, refused.tail()
    restart_client(lab, follower)
    controller.run_tags("lead", "-e", f"evnode_leader={follower.name}")
    assert ("rpc-port-exposes-admin", follower.name) in controller.run_status().reasons()

    address = f"{balancer.address}:{BALANCER_PORT}"
    wallet: Wallet = FrontEndWallet(lab, follower, Endpoint(f"http://{address}", f"ws://{address}"))
    with wallet:
        wallet.wait_for_delivery()
        removed = run(controller, "migrate")
        assert removed.code == 0, removed.tail()
        audit = wallet.finish(power.wait_for_leader(lab, members))
    note(f"removal of admin from the leader: {audit}")
    assert f"{follower.name} transferred leadership" in removed.text
    assert list_unexplained_losses(audit) == []
    assert ("rpc-port-exposes-admin", follower.name) not in controller.run_status().reasons()


def test_a_load_balancer_that_is_down_fails_only_a_migration_run(
    lab: Settings, controller: Controller, members: Sequence[Host], balancer: Host
) -> None:
    machine.power_cut(lab.hosts[4])
    write_inventory(lab, controller, members, [balancer, lab.hosts[4]])
    shell(balancer, f"echo 'an edit' >> {CONFIG}")
    failed = run(controller, "migrate")
    assert failed.code != 0 and "The load balancer node-5 is not up to date" in failed.text, failed.tail()
    assert "an edit" not in shell(balancer, f"cat {CONFIG}")
    repaired = run(controller, "repair")
    assert repaired.code == 0 and "WARNING: The load balancer node-5" in repaired.text, repaired.tail()


def test_a_rollback_leaves_the_single_sequencer(
    controller: Controller, members: Sequence[Host], balancer: Host
) -> None:
    """node-5 is still down."""
    rolled_back = run(controller, "rollback")
    assert rolled_back.code == 0, rolled_back.tail()
    assert list_servers(balancer) == {members[0].address}
    assert list_admin_errors(balancer) == [METHOD_NOT_FOUND] * 3


def test_an_uninstall_restores_the_packages_configuration(
    controller: Controller, members: Sequence[Host], balancer: Host, packaged: str
) -> None:
    removed = run(controller, "remove", "-e evnode_uninstall=true")
    assert removed.code == 0, removed.tail()
    assert shell(balancer, f"cat {CONFIG}; ls /etc/haproxy") == f"{packaged}errors\nhaproxy.cfg\n"
    assert shell(balancer, f"ss -Hltn sport = :{BALANCER_PORT}") == ""
    assert shell(members[0], f"ss -Hltn sport = :{RPC_PORT}") == ""
