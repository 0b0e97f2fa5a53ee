# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect start commands that the store link would break."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.store_link import link_store, uses_path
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
