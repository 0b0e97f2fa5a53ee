# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The walkthrough, with the commands and files of its page, and compared with its samples of output.

A wallet uses the full node on node-1 from the first step to the last. Each test continues where the one before has
ended.
"""

from __future__ import annotations

import json
import re

import pytest
import requests
import yaml
from websockets.sync.client import connect

from lab import chain, fleet, machine, network
from lab.settings import LOGIN_USER
from lab.testkit import operator, toolbox, workstation
from lab.testkit.manual import Procedure, read_blocks
from lab.testkit.toolbox.wallet import Wallet

CHAIN = False
PACKAGES = f"{toolbox.PACKAGES} prometheus ufw"
PAGE = "docs/start/walkthrough.md"
CLIENTS_PAGE = "docs/migrate/clients.md"

pytestmark = pytest.mark.extended


def prepare(lab, controller):
    """Set up what the page assumes: the Compose stack, and a controller that can log in. The members have ufw."""
    machine.power_cut(lab.hosts[4])
    toolbox.start(lab, lab.hosts[:3])
    toolbox.admit_adapter(lab.hosts[0])
    for host in lab.hosts[:3]:
        toolbox.sh(host, "ufw allow 22/tcp && ufw --force enable")
    workstation.prepare(controller)


@pytest.fixture(scope="module")
def original(lab, controller):
    prepare(lab, controller)
    return toolbox.read_projects(lab.hosts[0])


@pytest.fixture(scope="module")
def wallet(lab, original):
    with Wallet(lab.hosts[0], 0) as running:
        assert running.list_lost() == []
        yield running


@pytest.fixture(scope="module")
def steps(lab, controller, wallet):
    values = {"http://da.example.com:26658": chain.da_address(lab)}
    with Procedure(controller, PAGE, values=values, places={"lb-1": [lab.hosts[3]]}) as page:
        yield page


def open_printed_ports(lab, controller, playbook, *options):
    """Run a playbook that the firewall makes refuse, and then the commands that it prints."""
    command = f"ansible-playbook evnode.sequencer_ha.{playbook} -i inventory {' '.join(options)}"
    refused = controller.run_script(f"{playbook}-refused", command)
    blocks = operator.list_firewall_commands(refused)
    assert refused.code and blocks and "(changed" not in refused.text, refused.tail()
    for name, commands in blocks:
        toolbox.sh(lab.hosts[0] if name == "this host" else lab.host(name), commands)


def test_the_example_inventory_has_the_lines_to_edit(controller, steps):
    steps.run("pip install")
    inventory = controller.directory / "inventory"
    example = re.sub(r"(?m)^    # (?=evnode_load| )", "    ", (inventory / "hosts.yml").read_text(encoding="utf-8"))
    assert yaml.safe_load(read_blocks(PAGE, "yaml")[0].text) == yaml.safe_load(example)
    (inventory / "hosts.yml").write_text(steps.take("yaml"), encoding="utf-8")
    settings = inventory / "group_vars" / "evnode_members.yml"
    text = settings.read_text(encoding="utf-8")
    for shown, line in zip(
        read_blocks(PAGE, "yaml")[1].text.splitlines(), steps.take("yaml").splitlines(), strict=True
    ):
        assert f"# {shown}\n" in text
        text = text.replace(f"# {shown}\n", f"{line}\n")
    settings.write_text(text, encoding="utf-8")


def test_adopt_loses_nothing(lab, controller, steps, wallet):
    host = lab.hosts[0]
    containers = toolbox.list_containers(host)
    open_printed_ports(lab, controller, "adopt")
    assert toolbox.list_containers(host) == containers
    steps.run("adopt")
    toolbox.sh(lab.hosts[3], f"socat -u /dev/null TCP:{host.address}:9000,connect-timeout=30")  # reth's metrics
    assert wallet.list_lost() == []
    toolbox.wait_for_explorer(host)


def test_the_migration_loses_nothing(lab, controller, steps, wallet):
    open_printed_ports(lab, controller, "plan")
    assert "NOTE:" not in steps.run("plan").text
    assert "NOTE:" not in steps.run("migrate").text
    assert wallet.list_lost() == []
    toolbox.wait_for_peers(lab.hosts[0], 3)
    toolbox.wait_for_explorer(lab.hosts[0])


def test_the_load_balancer_takes_transactions_and_no_admin_call(lab, controller, steps):
    steps.run("curl")
    with Wallet(lab.hosts[3], 1) as balanced:
        assert balanced.list_lost() == []
        follower = next(host for host in lab.hosts[:3] if host != toolbox.wait_for_leader(lab.hosts[:3]))
        controller.run_tags("lead", "-e", f"evnode_leader={follower.name}")
        assert balanced.list_lost() == []
    address = f"{lab.hosts[3].address}:8545"
    calls = [{"jsonrpc": "2.0", "id": method, "method": method} for method in ("admin_peers", "eth_chainId")]
    with requests.Session() as session, connect(f"ws://{address}", proxy=None) as socket:
        session.trust_env = False
        single = [session.post(f"http://{address}", json=each, timeout=60).json() for each in calls]
        batch = session.post(f"http://{address}", json=calls, timeout=60).json()
        over_socket = []
        for each in calls:
            socket.send(json.dumps(each))
            over_socket.append(json.loads(socket.recv(60)))
    for replies in (single, batch, over_socket):
        assert {each["id"]: "error" in each for each in replies} == {"admin_peers": True, "eth_chainId": False}


def test_prometheus_has_every_member_and_the_alerts(lab, steps):
    for host in lab.hosts[:3]:
        toolbox.sh(host, f"ufw allow from {lab.hosts[3].address} to any proto tcp port 9310")
    steps.run("scp")
    (output,) = steps.run_on_hosts("promtool", user=LOGIN_USER)
    assert sorted(re.findall(r'instance="([\d.]+):9310".* => 1 ', output)) == [host.address for host in lab.hosts[:3]]
    assert "EvnodeNoBlock" in toolbox.sh(lab.hosts[3], "curl --silent localhost:9090/api/v1/rules")


def test_both_addresses_work_after_the_drill(lab, steps, wallet, note):
    with Wallet(lab.hosts[3], 1) as balanced:
        steps.run("drill")
        note(f"drill: {len(balanced.list_lost())} of {len(balanced.accepted)} lost at the load balancer")
    assert wallet.list_lost() == []
    note(f"whole walkthrough: {len(wallet.accepted)} accepted at the full node, none lost")


@pytest.mark.parametrize("number", range(3))
def test_the_load_balancer_survives_the_loss_of_a_member(lab, controller, wallet, note, number):
    first, host = lab.hosts[0], lab.hosts[number]
    operator.wait_until_healthy(controller, toolbox.TIMEOUT_S)
    # The pool of the full node is lost with its host.
    with wallet.paused(), Wallet(lab.hosts[3], 2) as balanced:
        assert balanced.list_lost() == []
        toolbox.lose_host(lab, host, balanced, note)
        network.heal(lab, host)
        fleet.power_on(lab, [host])
        toolbox.wait_until_caught_up(first, lab.hosts[number - 1] if number else lab.hosts[1])
    assert wallet.list_lost() == []
    toolbox.wait_for_explorer(first)


def test_the_page_on_the_rpc_address_sets_up_the_same(lab, controller, wallet):
    """It first takes the configuration from the load balancer, because the walkthrough has installed it."""
    operator.wait_until_healthy(controller, toolbox.TIMEOUT_S)
    toolbox.sh(lab.hosts[3], "systemctl stop haproxy && cd /etc/haproxy && mv haproxy.cfg.evnode-original haproxy.cfg")
    with Procedure(controller, f"{CLIENTS_PAGE}#sticky-load-balancer") as steps:
        groups = yaml.safe_load((controller.inventory / "hosts.yml").read_bytes())["all"]["children"]
        assert yaml.safe_load(steps.take("yaml")).items() <= groups.items()
        steps.run("migrate")
        steps.run("curl")
    with Procedure(controller, f"{CLIENTS_PAGE}#client-proxy", places={"every member": lab.hosts[:3]}) as steps:
        steps.run_on_hosts("curl", user=LOGIN_USER)
    assert wallet.list_lost() == []


def test_leaving_restores_the_projects_and_the_load_balancer(lab, controller, original, wallet):
    for arguments in (["rollback"], ["remove"], ["adopt", "-e", "evnode_adopt_undo=true"]):
        outcome = operator.run(controller, arguments[0], "--tags", *arguments)
        assert outcome.code == 0, outcome.tail()
    assert wallet.list_lost() == []
    controller.run_tags("remove", "-e", "evnode_uninstall=true")
    assert toolbox.read_projects(lab.hosts[0]) == original
    assert "haproxy.cfg" not in toolbox.sh(lab.hosts[3], "dpkg --verify haproxy; ls /etc/haproxy | grep evnode || true")
    assert wallet.list_lost() == []
    toolbox.wait_for_explorer(lab.hosts[0])
