# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster of the last release is upgraded under traffic, although the controller dies in the middle, twice."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from lab import machine
from lab.bench import export_tree
from lab.releases import RELEASES
from lab.settings import Settings
from lab.shell import wait_for
from lab.testkit import archive, history, power, released
from lab.testkit.playbook import Controller
from lab.testkit.stream import Stream

HOSTS = 3
SETTINGS = {"evnode_client_proxy": True, "evnode_self_repair": True}
pytestmark = pytest.mark.extended


@pytest.fixture(scope="module", autouse=True)
def _old_cluster(lab: Settings, directory: Path) -> None:
    source = export_tree(RELEASES[-1])
    old = Controller(lab, directory / "released", settings=SETTINGS, cwd=source, collections=source / "collections")
    outcome = old.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()


def list_old_layouts(lab: Settings) -> list[str]:
    return [host.name for host in lab.hosts if os.path.lexists(f"{machine.root(host)}{lab.layout.home}/data.store")]


def test_the_same_commands_finish_the_upgrade_and_lose_nothing(lab: Settings, controller: Controller) -> None:
    power.wait_for_leader(lab)
    with Stream(lab):
        with controller.start("killed-early", ["--tags", "repair"]) as early:

            def outdated() -> str | None:
                assert not early.has_exited(), early.wait().errors()
                return None if released.list_upgraded(lab) else "no member is upgraded"

            wait_for("the first upgraded member", outdated, timeout=900)
        assert len(released.list_upgraded(lab)) < HOSTS
        guard = f"evnode-guard-{lab.layout.unit}.service"
        wait_for(
            "the guards",
            lambda: next((host.name for host in lab.hosts if not machine.pids(host, guard)), None),
            timeout=60,
        )
        with controller.start("killed", ["--tags", "repair"]) as run:

            def pending() -> str | None:
                assert not run.has_exited(), run.wait().errors()
                return "no store has moved" if len(list_old_layouts(lab)) == HOSTS else None

            wait_for("the first moved store", pending, timeout=900)
        assert 0 < len(list_old_layouts(lab)) < HOSTS
        controller.run_tags("repair")
        controller.run_tags("restart")
    assert list_old_layouts(lab) == [] and history.find_double_signing(lab) == []
    assert [archive.missing_from_home(lab, host) for host in lab.hosts] == [[]] * HOSTS
    again = controller.run("again")
    assert (again.code, again.count("changed")) == (0, 0) and "Health: healthy" in again.text, again.tail()
