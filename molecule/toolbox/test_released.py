# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's version takes over ev-toolbox projects that version 1.4.0 has adopted, and uninstalls after its undo."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from lab import chain, machine
from lab.bench import export_tree
from lab.settings import Settings
from lab.testkit import adoption, operator, toolbox
from lab.testkit.playbook import RELEASED_SETTINGS, Controller
from lab.testkit.toolbox.wallet import Wallet

HOSTS = 3
CHAIN = False
PACKAGES = toolbox.PACKAGES
RELEASE = "dbba0b4"
BY_HAND = ("-e", "evnode_edit_compose=false")
# What the refusals of that version asked for.
PORTS = {
    "da-local": {"local-da": ["127.0.0.1:7980:7980"]},
    "single-sequencer": {
        "ev-reth-sequencer": [f"127.0.0.1:{toolbox.MEMBER_ETH_PORT}:8545"],
        "single-sequencer": [f"127.0.0.1:{toolbox.MEMBER_RPC_PORT}:7331"],
    },
}

pytestmark = pytest.mark.extended


@pytest.fixture(scope="module")
def settings(lab: Settings) -> dict[str, object]:
    return {**RELEASED_SETTINGS, "evnode_config_overrides": {"da.address": chain.da_address(lab)}}


@pytest.fixture(scope="module")
def today(lab: Settings, directory: Path, settings: dict[str, object]) -> Controller:
    return Controller(lab, directory / "today", settings=settings)


@pytest.fixture(scope="module")
def released(lab: Settings, directory: Path, settings: dict[str, object]) -> Controller:
    host, source = lab.hosts[0], export_tree(RELEASE)
    toolbox.start(lab)
    for project, services in PORTS.items():
        override = yaml.safe_dump({"services": {name: {"ports": ports} for name, ports in services.items()}})
        machine.execute(host, ["tee", f"{toolbox.STACKS}/{project}/docker-compose.override.yml"], stdin=override)
        toolbox.up(host, project)
    toolbox.wait_for_sequencer(host)
    return Controller(lab, directory / "released", settings=settings, cwd=source, collections=source / "collections")


def test_the_forwards_on_the_full_nodes_ports_are_removed(
    lab: Settings, released: Controller, today: Controller
) -> None:
    host = lab.hosts[0]

    def list_taken() -> list[str]:
        return [unit for unit in toolbox.list_own_units(host) if "-8545." in unit or "-7331." in unit]

    released.run_tags("adopt")
    assert list_taken()
    assert today.run_tags("adopt", "--check").count("changed") and list_taken()
    assert "because container ev-reth-fullnode publishes that port" in today.run_tags("adopt").text
    assert list_taken() == []
    assert toolbox.sh(host, "systemctl --failed --no-legend") == ""
    assert today.run_tags("adopt").count("changed") == 0
    undone = operator.run(today, "undo", *adoption.UNDO)
    assert undone.code == 0 and "If you have added these lines" in undone.text, undone.tail()
    assert toolbox.list_own_units(host) == []


def test_the_printed_commands_uninstall_after_its_undo(lab: Settings, released: Controller, today: Controller) -> None:
    """Its manual had the undo before the removal of the joiners."""
    host = lab.hosts[0]
    toolbox.sh(host, "rm --recursive /var/lib/evnode-ha/ev-node/adoption")  # that version cannot read today's record
    released.run_tags("adopt")
    released.run_tags("all")
    released.run_tags("rollback")
    assert released.run("undo", *adoption.UNDO).code == 0
    toolbox.up(host, "fullnode", "--force-recreate")
    toolbox.wait_for_blocks(host)
    refused = operator.run(today, "uninstall-refused", "--tags", "remove", "-e", "evnode_uninstall=true")
    commands = operator.list_commands(refused, r"\d\. ")
    assert len(commands) == 4, refused.tail()
    with Wallet(host, 0) as wallet:
        assert wallet.list_lost() == []
        for command in commands:
            outcome = operator.run(today, command[1], *command)
            assert outcome.code == 0, outcome.tail()
        assert wallet.list_lost() == []
    assert [toolbox.list_own_units(each) for each in lab.hosts] == [[], [], []]


def test_a_peer_that_stays_away_is_named_in_the_last_lines(lab: Settings, today: Controller) -> None:
    """A firewall that admits only established connections cuts the full node off with the move."""
    host = lab.hosts[0]
    refused = operator.run(today, "adopt-refused", "--tags", "adopt", *BY_HAND)
    assert operator.edit_compose_files(host, refused, operator.BEFORE_MOVE)
    toolbox.wait_for_peers(host, 1)
    rules = "".join(
        f"chain {hook}_hook {{\ntype filter hook {hook} priority 0; tcp dport 30303 ct state new drop;\n}}\n"
        for hook in ("input", "forward")
    )
    machine.execute(host, ["nft", "-f", "-"], stdin=f"table inet firewall {{\n{rules}}}\n")
    with Wallet(host, 0) as wallet:
        moved = operator.run(today, "adopt-cut-off", "--tags", "adopt", *BY_HAND)
        assert "the move: container ev-reth-fullnode (peer of the execution client)." in moved.tail(4), moved.tail()
        assert "Health: degraded" in moved.tail(1)
        machine.execute(host, ["nft", "delete table inet firewall"])
        (again,) = operator.list_commands(moved, "Then run ")
        assert "Health: healthy" in operator.run(today, "adopt-again", *again).tail(1)
        assert wallet.list_lost() == []
