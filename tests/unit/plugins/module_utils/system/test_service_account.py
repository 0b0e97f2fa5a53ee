# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node's account has its unit's supplementary groups whenever the collection acts as that account."""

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


def account_of_unit(commands: Commands, groups: str, monkeypatch: pytest.MonkeyPatch, **node: str) -> Account:
    """Return the account of a unit with these ``SupplementaryGroups=``, on a systemd host."""
    monkeypatch.setattr(service_account, "BOOTED", "/")
    commands.answer(["systemctl", "show"], f"SupplementaryGroups={groups}\n")
    return service_account.service_account({**NODE, **node}, may_be_missing=True, run=commands)


def test_the_units_groups_are_included(commands: Commands, monkeypatch: pytest.MonkeyPatch) -> None:
    plain = account(CHAIN_USER, CHAIN_USER)
    assert account_of_unit(commands, "", monkeypatch) == plain
    assert account_of_unit(commands, "root 61010 no-such-group", monkeypatch).groups == (*plain.groups, 0, 61010)
    assert account_of_unit(commands, "", monkeypatch, group="61011").gid == 61011, "a number needs no entry"
    assert account_of_unit(commands, "root", monkeypatch, user="no-such-user").uid == NOBODY.uid


def test_a_file_that_a_supplementary_group_can_replace_is_not_read_as_root(
    public_dir: Path, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A node and its execution client often share the JWT secret through a group."""
    shared = public_dir / "shared"
    shared.mkdir()
    os.chown(shared, 0, 61010)
    shared.chmod(0o2770)
    (shared / "jwt.hex").touch()
    exposure = trust.exposure(str(shared / "jwt.hex"), account_of_unit(commands, "61010", monkeypatch))
    assert exposure and exposure.reason == f"group 61010 can write to {shared}"


# Accounts that are not a node's: an execution client in a backup or on a new host, an old sequencer, and its new unit.
# The last one reads with fewer privileges than the node has.
OTHERS = re.compile(
    r"_backup/restore_execution\.py: account\(saved\.|_backup/software\.py: account\(client\.|"
    r"_execution_client/install\.py|_adopt/\w+\.py|_node/signer\.py|_system/service_account\.py|peer_id_info\.py"
)


def account_calls(path: Path) -> t.Iterator[str]:
    """Yield each call that builds an account from a user name, except those that only read its uid."""
    nodes = list(ast.walk(ast.parse(path.read_text(encoding="utf-8"))))
    numbers = [node.value for node in nodes if isinstance(node, ast.Attribute) and node.attr == "uid"]
    for node in nodes:
        if node in numbers:
            continue
        name = getattr(node.func, "attr", getattr(node.func, "id", "")) if isinstance(node, ast.Call) else ""
        if name == "account" and re.search(r"user\b", ast.unparse(node.args[0] if node.args else node)):
            yield f"{path.relative_to(PLUGINS)}: {ast.unparse(node)}"


def test_no_other_code_builds_a_nodes_account() -> None:
    paths = [*(PLUGINS / "module_utils").rglob("*.py"), *(PLUGINS / "modules").glob("*.py")]
    made = [call for path in paths for call in account_calls(path)]
    assert [call for call in made if not OTHERS.search(call)] == []
