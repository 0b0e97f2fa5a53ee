# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Five members, one of them down: configuration change, leadership transfer and its return. Then a rebuild."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

import pytest
import yaml

from lab import fleet, machine
from lab.settings import Host, Settings
from lab.testkit import history
from lab.testkit.playbook import Controller

CHANGE = ("-e", json.dumps({"evnode_config_overrides": {"raft.trailing_logs": 17000}}))


@pytest.fixture(scope="module")
def start(lab: Settings, controller: Controller) -> tuple[int, str]:
    """The last block before the cluster. Its first leader still runs, so the Raft timeouts are long."""
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()
    machine.power_cut(lab.hosts[1])
    receipt = history.receipt(lab, lab.hosts[0])
    return receipt["n"], receipt["hash"]


def config(lab: Settings, host: Host) -> Any:
    return yaml.safe_load((machine.root(host) / f"etc/evnode-ha/{lab.layout.unit}/raft/evnode.yaml").read_text())


def test_a_change_reaches_the_running_members(
    lab: Settings, controller: Controller, start: tuple[int, str], note: Callable[[str], None]
) -> None:
    first, down, *others = lab.hosts
    running = [first, *others]
    before, begin = [config(lab, host) for host in running], history.height(lab, first) or 0
    outcome = controller.run("restart", "--tags", "restart", *CHANGE)
    assert outcome.code == 0, outcome.errors()
    for host, old in zip(running, before, strict=True):
        new = config(lab, host)
        assert new["raft"] == {**old["raft"], "trailing_logs": 17000}, "timeouts and Raft peers must not change"
        assert new["p2p"] == old["p2p"]
        assert f"Restarted {host.name}:" in outcome.text
    assert f"{down.name} could not be queried and was not updated." in outcome.text
    note(f"restart: longest gap {history.max_block_gap_s(lab, first, begin):.1f} s, {outcome.seconds:.0f} s")


def test_a_member_is_restarted_only_on_request(lab: Settings, controller: Controller, start: tuple[int, str]) -> None:
    running = [lab.hosts[0], *lab.hosts[2:]]

    def processes() -> dict[str, set[int]]:
        return {host.name: machine.pids(host, f"{lab.layout.unit}.service") for host in running}

    before, follower = processes(), next(host.name for host in running if host.name not in history.leaders(lab))
    outcome = controller.run("unchanged", "--tags", "restart", *CHANGE)
    assert (outcome.code, outcome.count("changed")) == (0, 0), outcome.tail()
    assert "Nothing to apply" in outcome.text and "Health: degraded" in outcome.text
    outcome = controller.run("requested", "--tags", "restart", "-e", f"evnode_restart={follower}", *CHANGE)
    assert outcome.code == 0, outcome.errors()
    assert [name for name, pids in processes().items() if pids != before[name]] == [follower]


def test_leadership_is_transferred(lab: Settings, controller: Controller, start: tuple[int, str]) -> None:
    successor = next(host.name for host in lab.hosts[2:] if host.name not in history.leaders(lab))
    outcome = controller.run("lead", "--tags", "lead", "-e", f"evnode_leader={successor}", *CHANGE)
    assert outcome.code == 0, outcome.errors()
    assert history.leaders(lab) == [successor]


def test_a_follower_is_backed_up(lab: Settings, controller: Controller, start: tuple[int, str]) -> None:
    before = history.leaders(lab)
    outcome = controller.run("backup", "--tags", "backup", *CHANGE)
    assert outcome.code == 0, outcome.errors()
    assert "Wrote the backup of height" in outcome.text and history.leaders(lab) == before


def test_the_member_catches_up_at_a_later_run(lab: Settings, controller: Controller, start: tuple[int, str]) -> None:
    returned = lab.hosts[1]
    fleet.power_on(lab, [returned])
    history.wait_for_height(lab, history.height(lab, lab.hosts[0]) or 0, timeout=120)
    outcome = controller.run("outdated", "--tags", "status", *CHANGE)
    assert outcome.code == 0, outcome.errors()
    assert "Health: degraded" in outcome.text, outcome.tail()
    outcome = controller.run("returned", "--tags", "restart", *CHANGE)
    assert outcome.code == 0, outcome.errors()
    assert "Health: healthy" in outcome.text, outcome.tail()
    assert f"Restarted {returned.name}:" in outcome.text
    rafts = [config(lab, host)["raft"] for host in lab.hosts]
    assert {(raft["trailing_logs"], raft["heartbeat_timeout"]) for raft in rafts} == {(17000, "700ms")}
    assert history.cluster_problems(lab, *start) == []


def test_the_sequencer_host_is_rebuilt(
    lab: Settings, controller: Controller, start: tuple[int, str], note: Callable[[str], None]
) -> None:
    first, other = lab.hosts[0], lab.hosts[2]
    if history.leaders(lab) == [first.name]:
        outcome = controller.run("relieve", "--tags", "lead", "-e", f"evnode_leader={other.name}", *CHANGE)
        assert outcome.code == 0, outcome.errors()
    begin = history.height(lab, other) or 0
    outcome = controller.run("rebuild", "--tags", "rebuild", "-e", f"evnode_rebuild={first.name}", *CHANGE)
    assert outcome.code == 0, outcome.errors()
    assert "new peer ID" not in outcome.text
    home = machine.root(first) / lab.layout.home.lstrip("/")
    assert len([path for path in home.glob("*.before-rebuild-*") if any(path.iterdir())]) == 2
    assert history.cluster_problems(lab, *start) == []
    note(f"rebuild: longest gap {history.max_block_gap_s(lab, other, begin):.1f} s, {outcome.seconds:.0f} s")
