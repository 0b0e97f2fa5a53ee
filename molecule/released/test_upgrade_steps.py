# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The changelog's numbered upgrade from 1.5.0, on a cluster with the defaults of that release."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from lab import machine
from lab.bench import export_tree
from lab.settings import CHECKOUT, Settings
from lab.testkit import archive, history, power, released
from lab.testkit.playbook import Controller, Status
from lab.testkit.stream import Stream

HOSTS = 3
RELEASE, VERSION = "c77c4af", "2.0.0"

pytestmark = pytest.mark.extended


def read_commands() -> Iterator[str]:
    """Yield the playbooks that the steps tell the operator to run, in their order."""
    releases = yaml.safe_load((CHECKOUT / "changelogs" / "changelog.yaml").read_bytes())["releases"]
    steps = releases[VERSION]["changes"]["release_summary"].partition("To upgrade from 1.5.0:")[2]
    yield from re.findall(r"\b[Rr]un ``(\w+)``", steps)


def list_reasons(status: Status) -> set[str]:
    return {reason for reason, _member in status.reasons()}


def read_pids(lab: Settings) -> dict[str, set[int]]:
    return {host.name: machine.pids(host, f"{lab.layout.unit}.service") for host in lab.hosts}


def test_the_steps_end_with_a_healthy_cluster(lab: Settings, directory: Path) -> None:
    source = export_tree(RELEASE)
    old = Controller(lab, directory / "released", cwd=source, collections=source / "collections")
    old.run_tags("all", "--skip-tags", "preflight,plan,verify")
    today = Controller(lab, directory / "today", settings={"evnode_backup_secrets": False})
    leader = power.wait_for_leader(lab)
    blocks = history.blocks(lab, leader, 1, history.height(lab, leader) or 1)
    commands = read_commands()

    assert next(commands) == "status"
    assert "second-history" not in list_reasons(old.run_status())

    assert next(commands) == "status"
    status = today.run_status()
    assert status.outcome.count("changed") == 0 and "unknown-setting" not in list_reasons(status)
    assert released.list_upgraded(lab) == []

    pids = read_pids(lab)
    with Stream(lab, [leader]):
        today.run_tags(next(commands))
    assert released.list_upgraded(lab) == [host.name for host in lab.hosts]
    assert [name for name, now in read_pids(lab).items() if now == pids[name]] == [leader.name]

    assert next(commands) == "status"
    assert ("restart-pending", leader.name) in today.run_status().reasons()
    today.run_tags(next(commands))
    assert read_pids(lab)[leader.name] != pids[leader.name]
    assert [archive.missing_from_home(lab, host) for host in lab.hosts] == [[]] * HOSTS

    assert next(commands) == "migrate"
    pids = read_pids(lab)
    with Stream(lab, [power.wait_for_leader(lab)]):
        today.run_tags("all")
    assert read_pids(lab) == pids

    assert list(commands) == ["status"]
    with Stream(lab):
        assert today.run_status().health["state"] == "healthy"
        today.run_tags("backup")
    assert [history.blocks(lab, host, 1, len(blocks)) for host in lab.hosts] == [blocks] * HOSTS
