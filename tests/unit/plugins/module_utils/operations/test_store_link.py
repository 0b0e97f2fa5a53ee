# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect start commands that the store link would break."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import store_layout
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.unit_needs import (
    changes_permissions,
    read_unit_needs,
    uses_path,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.store_link import link_store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import NOBODY
from tests.unit.plugins.conftest import GROUP, USER, systemd_reply

STORE = "/srv/node/data"


@pytest.mark.parametrize(
    ("argv", "needs_it"),
    [
        (["/usr/bin/install", "-d", "-o", "chain", STORE], True),
        (["/bin/sh", "-c", f"mkdir -p {STORE}"], True),
        (["/bin/true", "/srv/node"], False),
        (["/bin/true", "/srv/node/database"], False),
    ],
)
def test_a_command_that_names_the_store_uses_it(argv: list[str], needs_it: bool) -> None:
    assert uses_path(argv, STORE) is needs_it


@pytest.mark.parametrize(
    ("line", "needs_it"), [("mkdir -p $HOME/data", True), ("chown -R chain /srv/node/data/", True), ("date", False)]
)
def test_a_script_that_names_the_store_uses_it(tmp_path, line: str, needs_it: bool) -> None:
    script = tmp_path / "prepare"
    script.write_text(f"#!/bin/sh\n{line}\n")
    assert uses_path([str(script)], STORE) is needs_it
    assert not uses_path([str(tmp_path)], STORE)


def test_the_warning_shows_no_argument_of_a_command(tmp_path) -> None:
    profile = {"unit": "", "user": USER, "group": GROUP, "db_path": STORE, "home": str(tmp_path)}
    member = Member(profile, {"members": []}, "node-1", config_dir=str(tmp_path))
    argv = ["/usr/bin/restore", "--token=s3cr3t", "https://user:s3cr3t@backup.example/", STORE]
    unit = {"ExecStartPre": [[argv[0], argv, False]]}
    (warning,) = link_store(member, check=True, run=lambda command, **_options: systemd_reply(command, unit)).warnings
    assert "/usr/bin/restore" in warning and "s3cr3t" not in warning


@pytest.mark.parametrize(
    ("line", "fails"),
    [("chown -R chain: /srv", True), ("chmod --recursive go= $HOME", True), ("chown chain /srv; ls -R", False)],
)
def test_a_recursive_change_of_permissions_would_fail_at_the_immutable_file(tmp_path, line: str, fails: bool) -> None:
    script = tmp_path / "prepare"
    script.write_text(f"#!/bin/sh\n{line}\n")
    assert changes_permissions([str(script)]) is changes_permissions(["/bin/sh", "-c", line]) is fails


@pytest.mark.parametrize(
    ("unit", "reason"),
    [
        ({"ReadWritePaths": [STORE]}, "but not to its parent"),
        ({"BindPaths": [[STORE, f"{STORE}/", False, 0]]}, "but not to its parent"),
        ({"ReadWritePaths": ["/srv/node", f"-{STORE}", f"-{STORE}.store"]}, None),
        ({"BindPaths": [[f"{STORE}.member", f"{STORE}.member", True, 0]]}, None),
        ({"ReadWritePaths": [f"{STORE}.store"]}, "the unit needs"),
        ({"ExecStartPre": [["/bin/test", ["/bin/test", "-d", f"{STORE}.store"], False]]}, "the unit needs"),
        ({"Conditions": [["ConditionPathExists", False, False, f"{STORE}.store", 1]]}, "the unit needs"),
        ({"Conditions": [["ConditionDirectoryNotEmpty", True, False, f"{STORE}.store", 1]]}, None),
    ],
)
def test_a_unit_that_a_store_directory_would_break_keeps_the_link(monkeypatch, unit, reason) -> None:
    monkeypatch.setattr(store_layout.immutable, "may_set", lambda: False)
    needs = read_unit_needs("chain.service", lambda argv: systemd_reply(argv, unit))
    assert (reason or "root may not") in store_layout.find_reason_for_link(STORE, needs, NOBODY)
