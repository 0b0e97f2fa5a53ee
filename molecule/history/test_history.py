# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Double-signing: an orphaned block is reported by an alert, by status and by verify, and the guard prevents one."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from lab import chain, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import alerts, guard, history, power, snapshot_gap
from lab.testkit.playbook import Controller

HOSTS = 3


def batches(text: str) -> list[dict[str, Any]]:
    """Parse the batches in the stand-in's database, which is a sequence of JSON objects."""
    decoder, found, end = json.JSONDecoder(), [], 0
    while end < len(text):
        batch, end = decoder.raw_decode(text, end)
        found.append(batch)
    return found


def plant_orphaned_block(lab: Settings, host: Host, height: int) -> None:
    """Replace a block with another one that has the same parent, while the services that have read it are stopped."""
    units = [f"{lab.layout.unit}.service", f"evnode-watch-{lab.layout.unit}.service"]
    machine.execute(host, ["systemctl", "stop", *units])
    (machine.root(host) / f"var/lib/private/evnode-watch-{lab.layout.unit}/history.json").unlink()
    (store,) = (machine.root(host) / lab.layout.home.lstrip("/")).rglob("standin/000001.vlog")
    key = f"block/{height}"
    (block,) = (batch[key] for batch in batches(store.read_text(encoding="utf-8")) if key in batch)
    header = block["header"]["header"]
    header["time"] = str(int(header["time"]) + 1)
    with store.open("a", encoding="utf-8") as database:
        database.write(json.dumps({key: block}))
    machine.execute(host, ["systemctl", "start", *units])


@pytest.fixture(scope="module", autouse=True)
def _cluster(controller: Controller) -> None:
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()


@pytest.mark.extended
def test_orphaned_block_is_reported(lab: Settings, controller: Controller, directory: Path) -> None:
    follower = power.wait_for_following_joiner(lab)
    height = history.receipt(lab, lab.hosts[0])["n"] - 2
    with alerts.run_prometheus(lab, directory) as prometheus:
        prometheus.wait(set())
        plant_orphaned_block(lab, follower, height)
        prometheus.wait({"EvnodeOtherBlock"}, ["EvnodeLeaderChanges"])
    status = controller.run_status()
    assert f"height {height}." in status.reasons()["second-history", follower.name]
    assert re.search(r"Services:( (watch|guard|da) [\d.]+\+[0-9a-f]{8},?){3}", status.outcome.text), (
        status.outcome.tail()
    )
    verified = controller.run("verify", "--tags", "verify")
    assert verified.code == 0, verified.errors()
    assert f"WARN {follower.name} [second-history]" in verified.text, verified.tail()
    assert f"The chain continues from a different block {height}," in verified.text, verified.tail()


@pytest.mark.extended
def test_upgrade_stops_if_the_guard_cannot_read_the_raft_log(
    lab: Settings, controller: Controller, directory: Path
) -> None:
    follower = power.wait_for_following_joiner(lab)
    binary, installed = directory / "renamed-log", machine.root(follower) / lab.layout.binary.lstrip("/")
    guard.build_binary_with_renamed_log(lab, follower, binary)
    restart = ("--tags", "restart", "-e", f"evnode_restart={follower.name}", "-e", "evnode_health_timeout=40")

    refused = controller.run("refused", *restart, "-e", f"evnode_program={binary}")
    assert refused.code != 0
    assert "the guard could not prevent double-signing" in refused.text, refused.tail()
    assert installed.read_bytes() == chain.binary(lab).read_bytes()

    forced = controller.run("forced", *restart, "-e", f"evnode_program={binary}", "-e", "evnode_allow_unguarded=true")
    assert forced.code == 0, forced.errors()
    with alerts.run_prometheus(lab, directory) as prometheus:
        prometheus.wait({"EvnodeGuardCannotReadLog"}, ["EvnodeOtherBlock", "EvnodeLeaderChanges"])
    for tag in ("status", "verify"):
        outcome = controller.run(tag, "--tags", tag)
        assert f"{follower.name} has no guard that can read its Raft log" in outcome.text, outcome.tail()

    repaired = controller.run("repaired", *restart, "-e", f"evnode_program={chain.binary(lab)}")
    assert repaired.code == 0 and "has no guard" not in repaired.text, repaired.tail()


def test_guard_kills_a_leader_that_has_blocks_only_in_a_raft_snapshot(lab: Settings) -> None:
    """The leader's block time is longer than the one that its guard knows, as a margin for a busy machine."""
    gap, unit = snapshot_gap.create(lab), f"{lab.layout.unit}.service"
    config = guard.raft_config(lab, gap.member)
    original = config.read_bytes()
    guard.slow_down(lab, gap.member, 10)
    snapshot_gap.elect(lab, gap)

    def pending() -> str | None:
        warnings = guard.read_warnings(lab, gap.member)
        is_decided = f"block {gap.height}. The node was killed" in warnings or history.find_double_signing(lab)
        return None if is_decided else f"leaders {history.leaders(lab)}: {warnings}"

    wait_for("the guard to intervene, or a block to be signed again", pending, timeout=180, interval=1)
    history.wait_for_height(lab, gap.height + 1, [gap.member, gap.voter], timeout=240)
    assert history.find_double_signing(lab) == []
    config.write_bytes(original)
    for host in lab.hosts:
        machine.execute(host, ["systemctl", "restart" if host == gap.member else "start", unit])
    power.wait_for_leader(lab)
    assert history.disagreements(lab, gap.stored, gap.height + 1) == []


def test_guard_kills_a_leader_that_would_sign_a_height_again(lab: Settings) -> None:
    """This must be the last test: it leaves the cluster without a quorum.

    The guard acts within the chain's block time of 1 s. The leader's own is longer, as a margin for a busy machine.
    """
    earlier = {host: guard.read_warnings(lab, host) for host in lab.hosts}
    leader, height = guard.elect_leader_that_lacks_blocks(lab, block_time_s=45)
    unit = f"{lab.layout.unit}.service"

    def read_warnings() -> str:
        return guard.read_warnings(lab, leader).removeprefix(earlier[leader])

    def pending() -> str | None:
        is_decided = "The node was killed" in read_warnings() or history.find_double_signing(lab)
        return None if is_decided else f"{leader.name} is at height {history.height(lab, leader)}: {read_warnings()}"

    wait_for(f"the guard to intervene, or block {height} to be signed again", pending, timeout=180, interval=1)
    assert history.find_double_signing(lab) == []
    assert f"This member is the leader at height {height - 1}, but its Raft log already has block" in read_warnings()
    wait_for("the node to exit", lambda: "it runs" if machine.pids(leader, unit) else None, timeout=60)
