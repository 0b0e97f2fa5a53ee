# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A stack that 1.5.0 has adopted, with overrides merged by hand, is migrated, changes its members, and is undone."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab import chain, machine
from lab.bench import export_tree
from lab.settings import Settings
from lab.testkit import adoption, operator, toolbox
from lab.testkit.manual_steps import set_members
from lab.testkit.playbook import Controller, Outcome
from lab.testkit.toolbox.wallet import Wallet

CHAIN = False
PACKAGES = toolbox.PACKAGES
RELEASE = "c77c4af"

pytestmark = pytest.mark.extended


def succeed(controller: Controller, name: str, *arguments: str) -> Outcome:
    outcome = operator.run(controller, name, *arguments)
    assert outcome.code == 0, outcome.tail()
    return outcome


def test_the_full_node_follows_the_members_and_the_undo_keeps_the_merged_lines(lab: Settings, directory: Path) -> None:
    host, source = lab.hosts[0], export_tree(RELEASE)
    settings = {"evnode_config_overrides": {"da.address": chain.da_address(lab)}}
    released = Controller(
        lab, directory / "released", settings=settings, cwd=source, collections=source / "collections"
    )
    today = Controller(lab, directory / "today", settings=settings)
    machine.power_cut(lab.hosts[4])
    toolbox.start(lab, lab.hosts[:4])
    toolbox.sh(
        host, f"cd {toolbox.STACKS}/single-sequencer && sed --in-place 's/{{RETH_FLAGS}}/& ${{ENGINE_FLAGS}}/' *.yml"
    )
    toolbox.up(host, "single-sequencer")
    toolbox.wait_for_sequencer(host)
    toolbox.up(host, "fullnode", "--force-recreate")
    toolbox.wait_for_blocks(host)
    for controller in (released, today):
        set_members(controller, lab.hosts[:3])
    refused = operator.run(released, "adopt-refused", "--tags", "adopt")
    toolbox.sh(host, f"echo FULLNODE_COMMAND_SECRET_1=token >>{toolbox.STACKS}/fullnode/.env")
    assert operator.edit_compose_files(host, refused, operator.BEFORE_MOVE), refused.tail()
    toolbox.wait_for_peers(host, 1)
    merged_before_the_move = toolbox.read_projects(host)
    assert operator.edit_compose_files(host, succeed(released, "adopt", "--tags", "adopt"), operator.AFTER_MOVE)
    merged = toolbox.read_projects(host)

    with Wallet(host, 0) as wallet:
        assert wallet.list_lost() == []
        assert "does not work yet" not in succeed(today, "adopt", "--tags", "adopt").text
        assert toolbox.read_projects(host) == merged
        succeed(today, "migrate")
        toolbox.wait_for_peers(host, 3)
        assert wallet.list_lost() == []

        set_members(today, [*lab.hosts[:2], lab.hosts[3]])
        succeed(today, "change-members")
        toolbox.wait_for_peers(host, 3, removed=lab.hosts[2])
        commands = toolbox.sh(host, "docker inspect --type=container --format='{{.Args}}' fullnode ev-reth-fullnode")
        assert [commands.count(each.address) for each in lab.hosts[1:4]] == [2, 0, 2]
        assert wallet.list_lost() == []

        succeed(today, "rollback", "--tags", "rollback")
        succeed(today, "remove", "--tags", "remove")
        undone = succeed(today, "undo", *adoption.UNDO)
        assert wallet.list_lost() == []
    assert toolbox.read_projects(host) == merged
    assert operator.edit_compose_files(host, undone, operator.AFTER_UNDO)
    assert toolbox.read_projects(host) == merged_before_the_move
    assert "does not work yet" not in succeed(today, "undo-again", *adoption.UNDO).text
