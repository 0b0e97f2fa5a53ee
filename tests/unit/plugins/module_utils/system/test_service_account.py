# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The account of a node has the groups that its unit gives it, wherever the collection works with its rights."""

from __future__ import annotations

import ast
import os
import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import service_account, trust
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import NOBODY, account
from tests.unit.plugins.conftest import CHAIN_USER, Commands

if t.TYPE_CHECKING:
    from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account

PLUGINS = Path(__file__).parents[5] / "plugins"
NODE = {"unit": "chain", "user": CHAIN_USER, "group": CHAIN_USER}


def of_unit(commands: Commands, groups: str, monkeypatch: pytest.MonkeyPatch, **node: str) -> Account:
    """The account of a unit with these ``SupplementaryGroups=``, on a host with systemd."""
    monkeypatch.setattr(service_account, "_BOOTED", "/")
    commands.answer(["systemctl", "show"], f"SupplementaryGroups={groups}\n")
    return service_account.service_account({**NODE, **node}, may_be_missing=True, run=commands)


def test_groups_of_the_unit_count(commands: Commands, monkeypatch: pytest.MonkeyPatch) -> None:
    plain = account(CHAIN_USER, CHAIN_USER)
    assert of_unit(commands, "", monkeypatch) == plain
    assert of_unit(commands, "root 61010 no-such-group", monkeypatch).groups == (*plain.groups, 0, 61010)
    assert of_unit(commands, "", monkeypatch, group="61011").gid == 61011, "a number needs no entry"
    assert of_unit(commands, "root", monkeypatch, user="no-such-user").uid == NOBODY.uid


def test_a_file_that_such_a_group_can_replace_is_not_read_as_root(
    public_dir: Path, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Node and execution client often share the JWT secret by a group."""
    shared = public_dir / "shared"
    shared.mkdir()
    os.chown(shared, 0, 61010)
    shared.chmod(0o2770)
    (shared / "jwt.hex").touch()
    exposure = trust.exposure(str(shared / "jwt.hex"), of_unit(commands, "61010", monkeypatch))
    assert exposure and exposure.reason == f"group 61010 can write to {shared}"


# Accounts that are no node's: of an execution client on a new machine, of an old sequencer and of its new unit. The
# last one reads with fewer rights than the node has.
OTHERS = re.compile(
    r"_execution_client/install\.py|_adopt/\w+\.py|_node/signer\.py|_system/service_account\.py|peer_id_info\.py"
)


def made_accounts(path: Path) -> t.Iterator[str]:
    """Yield each call that makes an account from the name of a user, and does not only ask for its number."""
    nodes = list(ast.walk(ast.parse(path.read_text(encoding="utf-8"))))
    numbers = [node.value for node in nodes if isinstance(node, ast.Attribute) and node.attr == "uid"]
    for node in nodes:
        if node in numbers:
            continue
        name = getattr(node.func, "attr", getattr(node.func, "id", "")) if isinstance(node, ast.Call) else ""
        if name == "account" and re.search(r"user\b", ast.unparse(node.args[0] if node.args else node)):
            yield f"{path.relative_to(PLUGINS)}: {ast.unparse(node)}"


def test_no_other_code_makes_the_account_of_a_node() -> None:
    paths = [*(PLUGINS / "module_utils").rglob("*.py"), *(PLUGINS / "modules").glob("*.py")]
    made = [call for path in paths for call in made_accounts(path)]
    assert [call for call in made if not OTHERS.search(call)] == []
