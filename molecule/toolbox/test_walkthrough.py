# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The walkthrough, with the commands and files of its page, and compared with its samples of output.

A wallet uses the full node on node-1 from the first step to the last. Each test continues where the one before has
ended.
"""

from __future__ import annotations

import re

import pytest
import yaml

from lab import chain, fleet, machine, network
from lab.rpc import RpcError
from lab.settings import LOGIN_USER
from lab.testkit import operator, toolbox, workstation
from lab.testkit.manual import Procedure, read_blocks, use_lab_addresses
from lab.testkit.toolbox.wallet import Wallet, call

CHAIN = False
PACKAGES = f"{toolbox.PACKAGES} prometheus ufw"
PAGE = "docs/start/walkthrough.md"
CLIENTS_PAGE = "docs/migrate/clients.md"

pytestmark = pytest.mark.extended


def prepare(lab, controller):
    """Set up what the page assumes: the Compose stack, and a controller that can log in to every host."""
    machine.power_cut(lab.hosts[4])
    toolbox.start(lab, lab.hosts[:3])
    toolbox.admit_adapter(lab.hosts[0])
    workstation.prepare(controller)


@pytest.fixture(scope="module")
def wallet(lab, controller):
    prepare(lab, controller)
    with Wallet(lab.hosts[0], 0) as running:
        assert running.list_lost() == []
        yield running


@pytest.fixture(scope="module")
def steps(lab, controller, wallet):
    values = {"http://da.example.com:26658": chain.da_address(lab)}
    with Procedure(
        controller, PAGE, values=values, places={"every member": lab.hosts[:3], "ops": [lab.hosts[3]]}
    ) as page:
        yield page


def test_the_firewall_keeps_the_chain_working(steps, wallet):
    steps.run_on_hosts("apt-get install", user=LOGIN_USER)
    steps.run_on_hosts("br-+", user=LOGIN_USER)
    steps.run_on_hosts("enable", user=LOGIN_USER)
    assert wallet.list_lost() == []


def test_the_example_inventory_has_the_lines_to_edit(controller, steps):
    steps.run("pip install")
    inventory = controller.directory / "inventory"
    assert yaml.safe_load(read_blocks(PAGE, "yaml")[0].text) == yaml.safe_load((inventory / "hosts.yml").read_bytes())
    (inventory / "hosts.yml").write_text(steps.take("yaml"), encoding="utf-8")
    settings = inventory / "group_vars" / "evnode_members.yml"
    text = settings.read_text(encoding="utf-8")
    for shown, line in zip(
        read_blocks(PAGE, "yaml")[1].text.splitlines(), steps.take("yaml").splitlines(), strict=True
    ):
        assert f"# {shown}\n" in text
        text = text.replace(f"# {shown}\n", f"{line}\n")
    settings.write_text(text, encoding="utf-8")
    steps.run_on_hosts("docker top", user=LOGIN_USER)


def test_adopt_loses_nothing(lab, steps, wallet):
    host = lab.hosts[0]
    refused = steps.run("adopt -i inventory --check", fails=True)
    assert operator.edit_compose_files(host, refused, operator.BEFORE_MOVE)
    assert wallet.list_lost() == []
    steps.run("adopt -i inventory --check")
    assert operator.edit_compose_files(host, steps.run("adopt"), operator.AFTER_MOVE)
    assert wallet.list_lost() == []


def test_the_migration_loses_nothing(lab, steps, wallet):
    steps.run("plan")
    steps.run("migrate")
    assert wallet.list_lost() == []


def test_the_full_node_gets_all_members_as_peers(lab, steps, wallet):
    host = lab.hosts[0]
    toolbox.wait_for_peers(host, 1)
    notice = steps.run("status").text
    toolbox.set_full_node_flags(host, dict(re.findall(r"(--[\w.-]+)=(\S*[^\s,.])", notice)))
    steps.run_on_hosts("docker compose up", user=LOGIN_USER)
    assert wallet.list_lost() == []
    toolbox.wait_for_peers(host, 3)
    assert "only one member as a peer" not in steps.run("status").text


def test_the_load_balancer_takes_transactions_and_no_admin_call(lab, controller, steps):
    steps.run_on_hosts("admin", user=LOGIN_USER)
    steps.run("restart")
    steps.run_on_hosts("nginx", user=LOGIN_USER)
    example = controller.directory / "monitoring" / "haproxy-sticky.cfg"
    example.write_text(use_lab_addresses(example.read_text(encoding="utf-8"), lab), encoding="utf-8")
    steps.run("scp")
    steps.run_on_hosts("haproxy", user=LOGIN_USER)
    steps.run("curl")
    with Wallet(lab.hosts[3], 1) as balanced:
        assert balanced.list_lost() == []
    with pytest.raises(RpcError, match="-32601"):
        call(lab.hosts[3], "admin_peers")


def test_prometheus_has_every_member_and_the_alerts(lab, steps):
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


def test_the_load_balancer_survives_the_first_host(lab, wallet, note):
    first = lab.hosts[0]
    with wallet.paused(), Wallet(lab.hosts[3], 2) as balanced:
        assert balanced.list_lost() == []
        toolbox.lose_host(lab, first, balanced, note)
        network.heal(lab, first)
        fleet.power_on(lab, [first])
        toolbox.wait_until_caught_up(first, lab.hosts[1])
    assert wallet.list_lost() == []


def test_the_page_on_the_rpc_address_sets_up_the_same(lab, controller, wallet):
    """It first turns the proxy off, because the walkthrough has installed the proxy."""
    places = {"every member": lab.hosts[:3], "ops": [lab.hosts[3]]}
    operator.wait_until_healthy(controller)
    controller.run_tags("clients", "-e", "evnode_client_proxy=false")
    with pytest.raises(RpcError):
        call(lab.hosts[3], "eth_blockNumber")
    with Procedure(controller, f"{CLIENTS_PAGE}#client-proxy", places=places) as steps:
        settings = yaml.safe_load((controller.inventory / "group_vars" / "evnode_members.yml").read_bytes())
        assert yaml.safe_load(steps.take("yaml")).items() <= settings.items()
        steps.run("clients")
        steps.run_on_hosts("curl", user=LOGIN_USER)
    example = controller.directory / "monitoring" / "haproxy-sticky.cfg"
    example.write_text(re.sub(r"(\d):854[56]", r"\1:8080", example.read_text(encoding="utf-8")), encoding="utf-8")
    with Procedure(controller, f"{CLIENTS_PAGE}#sticky-load-balancer", places=places) as steps:
        steps.run("scp")
        steps.run_on_hosts("haproxy", user=LOGIN_USER)
        steps.run("curl")
    with Wallet(lab.hosts[3], 1) as balanced:
        assert balanced.list_lost() == []
    assert wallet.list_lost() == []
