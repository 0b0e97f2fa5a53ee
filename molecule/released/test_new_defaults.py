# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster that the last release has created with its defaults gets today's: the client proxy and self-repair."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab import fleet, machine
from lab.bench import export_tree
from lab.settings import Settings
from lab.testkit import power, raft_access
from lab.testkit.playbook import Controller
from lab.testkit.stream import Stream

HOSTS = 3
RELEASE = "c77c4af"
pytestmark = pytest.mark.extended


@pytest.fixture(scope="module", autouse=True)
def _old_cluster(lab: Settings, directory: Path) -> None:
    source = export_tree(RELEASE)
    old = Controller(lab, directory / "released", cwd=source, collections=source / "collections")
    outcome = old.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()


def has_proxy(lab: Settings) -> list[bool]:
    return [(machine.root(host) / "etc/evnode-proxy" / lab.layout.unit).exists() for host in lab.hosts]


def test_a_repair_with_a_member_down_succeeds(lab: Settings, controller: Controller) -> None:
    down, stopped = (host for host in lab.hosts if host != power.wait_for_leader(lab))
    machine.power_cut(down)
    machine.execute(stopped, ["systemctl", "stop", lab.layout.unit])
    controller.run_tags("repair")
    power.wait_for_leader(lab, [host for host in lab.hosts if host != down])
    fleet.power_on(lab, [down])


def test_the_repair_of_awx_leaves_the_defaults_to_an_approved_run(lab: Settings, controller: Controller) -> None:
    outcome = controller.run_tags("repair", "-e", "evnode_approved_plan=none")
    assert has_proxy(lab) == [False] * HOSTS
    assert "Health: degraded" in outcome.text and "The client proxy is not installed" in outcome.text, outcome.tail()


def test_a_full_run_installs_them_and_loses_nothing(lab: Settings, controller: Controller) -> None:
    leader, term = power.wait_for_leader(lab), raft_access.read_term(lab)
    with Stream(lab, [leader]):
        outcome = controller.run("migrate")
    assert outcome.code == 0 and "Health: healthy" in outcome.text, outcome.tail()
    assert has_proxy(lab) == [True] * HOSTS
    assert raft_access.read_term(lab) == term
    successor = next(host for host in lab.hosts if host != leader)
    with Stream(lab):
        controller.run_tags("lead", "-e", f"evnode_leader={successor.name}")
