# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Five members: copies of large execution data, operations with a member down, and interrupted copies.

One execution client has a large file that changes with every block, like reth's database.
LAB_STATE_GIB sets its size. The lab needs three times that much disk space, on a file system without reflinks.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from lab import execution, fleet, machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history, power
from lab.testkit.playbook import Controller, PlaybookRun
from lab.testkit.recovery import WITHOUT_SECRETS

EXECUTION = "geth"
# The operator's own clients do not dial each other, so the chain would never be healthy with peering.
SETTINGS = {"evnode_copy_max_stop": 1800, "evnode_execution_peering": False}
SIZE = int(os.environ.get("LAB_STATE_GIB", "4")) << 30
STATE = f"{execution.HOME}/geth/mdbx.dat"
# Scaled down, so that this file exceeds the limit as a real database exceeds the default.
SHORT_LIMIT = ("-e", "evnode_copy_max_stop=1")
# Writes a counter to both ends of the file, so a copy from a running client has two different values.
WRITER = f"""\
import mmap, signal, time
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
with open("{STATE}", "r+b") as file, mmap.mmap(file.fileno(), 0) as state:
    while not signal.sigtimedwait([signal.SIGTERM], 0.2):
        counter = b"%020d" % time.time_ns()
        state[-20:] = counter
        file.seek(0)
        file.write(counter)
        file.flush()
"""
WRITER_UNIT = f"""\
[Unit]
PartOf={execution.UNIT}.service
After={execution.UNIT}.service
[Service]
ExecStart=/usr/bin/python3 /usr/local/lib/state-writer.py
[Install]
WantedBy={execution.UNIT}.service
"""


def shell(host: Host, script: str) -> str:
    return machine.execute(host, ["sh", "-ec", script], timeout=900).stdout


def assert_consistent(host: Host, path: str) -> None:
    first, last, size = shell(host, f"head -c20 {path}; echo; tail -c20 {path}; echo; stat -c%s {path}").split()
    assert (first, int(size)) == (last, SIZE) and first.isdigit()


def last_stop_s(lab: Settings, host: Host) -> float:
    query = f"systemctl show {lab.layout.unit} --value -p Active"
    stopped, started = (int(shell(host, f"{query}{edge}TimestampMonotonic")) for edge in ("Exit", "Enter"))
    return (started - stopped) / 1e6


def wait_for_all(lab: Settings) -> None:
    history.wait_for_height(lab, max(history.height(lab, host) or 0 for host in lab.hosts) + 3, timeout=300)


def wait_for_cleanup(host: Host) -> None:
    script = (
        f"find {execution.HOME} -maxdepth 2 -name .evnode-checkpoint; "
        "systemctl list-units --all --no-legend 'evnode-checkpoint-*' 'evnode-pause-*'"
    )
    wait_for("the removal of checkpoint and timer", lambda: shell(host, script) or None, timeout=120, interval=1)


def followers(lab: Settings) -> list[Host]:
    leader = power.wait_for_leader(lab)
    return [host for host in lab.hosts[1:] if host != leader]


def config(lab: Settings, host: Host) -> Any:
    return yaml.safe_load((machine.root(host) / f"etc/evnode-ha/{lab.layout.unit}/raft/evnode.yaml").read_text())


def assert_one_history(lab: Settings) -> None:
    wait_for_all(lab)
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []


def node_pids(lab: Settings, hosts: list[Host]) -> dict[str, set[int]]:
    return {host.name: machine.pids(host, f"{lab.layout.unit}.service") for host in hosts}


def backup_of(source: Host) -> list[str]:
    return ["--tags", "backup", "-e", f"evnode_backup_from={source.name}", *WITHOUT_SECRETS]


def rebuild_of(target: Host, source: Host) -> list[str]:
    return ["--tags", "rebuild", "-e", f"evnode_rebuild={target.name} evnode_seed_from={source.name}"]


@contextlib.contextmanager
def endless_stop(lab: Settings, controller: Controller, source: Host, arguments: list[str]) -> Iterator[PlaybookRun]:
    """Start a run whose copy does not finish once node and client have stopped."""
    slow_copy = f'#!/bin/sh\npgrep -x {execution.UNIT} >/dev/null || exec sleep 3001\nexec /bin/cp "$@"\n'
    machine.execute(source, ["install", "/dev/stdin", "/usr/local/bin/cp"], stdin=slow_copy)
    with controller.start("interrupted", arguments) as run:

        def not_stopped() -> str | None:
            assert not run.has_exited(), run.wait().errors()
            return None if shell(source, "pgrep -fx 'sleep 3001' || true") else "it runs"

        try:
            wait_for("the stop of the source", not_stopped, timeout=600, interval=1)
        finally:
            shell(source, "rm /usr/local/bin/cp")
        assert history.height(lab, source) is None
        yield run


@pytest.fixture(scope="module")
def cluster(lab: Settings, controller: Controller) -> Settings:
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()
    return lab


@pytest.fixture(scope="class")
def source(cluster: Settings) -> Iterator[Host]:
    host = followers(cluster)[-1]
    machine.execute(host, ["tee", "/usr/local/lib/state-writer.py"], stdin=WRITER)
    machine.execute(host, ["tee", "/etc/systemd/system/state-writer.service"], stdin=WRITER_UNIT)
    shell(host, f"yes | head -c {SIZE} > {STATE}; chown {execution.USER}: {STATE}")
    shell(host, "systemctl enable --quiet --now state-writer")
    yield host
    shell(host, "systemctl disable --quiet --now state-writer")
    for member in cluster.hosts:
        shell(member, f"rm -rf {STATE} /var/backups/evnode")


class TestLargeFile:
    def test_a_backup_needs_a_longer_stop_and_works_with_a_member_down(
        self, cluster: Settings, controller: Controller, source: Host, note: Callable[[str], None]
    ) -> None:
        refused = controller.run("refused", *backup_of(source), *SHORT_LIMIT)
        assert refused.code != 0 and "set evnode_copy_max_stop: " in refused.text, refused.errors()
        shell(source, "test ! -e /var/backups/evnode")
        begin = history.height(cluster, cluster.hosts[0]) or 0
        leader = power.wait_for_leader(cluster)
        down = next(host for host in cluster.hosts[1:] if host not in (leader, source))
        machine.shutdown(down)
        outcome = controller.run("backup", *backup_of(source))
        fleet.power_on(cluster, [down])
        assert outcome.code == 0, outcome.errors()
        assert power.wait_for_leader(cluster, timeout=300) == leader
        assert_consistent(source, "/var/backups/evnode/*/client/mdbx.dat")
        shell(source, "rm -r /var/backups/evnode")
        gap = history.max_block_gap_s(cluster, cluster.hosts[0], begin)
        estimate = re.findall(r"stops the node for (about \d+ to \d+ s)", outcome.text)[0]
        stop = f"{last_stop_s(cluster, source):.0f} s (estimate: {estimate})"
        note(f"backup: {outcome.seconds:.0f} s, stop {stop}, longest block interval {gap:.1f} s")

    def test_downtime_needs_a_confirmation(self, cluster: Settings, controller: Controller, source: Host) -> None:
        target, other = [host for host in followers(cluster) if host != source][:2]
        shell(other, f"systemctl stop {cluster.layout.unit}")
        refused = controller.run("refused", *rebuild_of(target, source), *SHORT_LIMIT)
        shell(other, f"systemctl start {cluster.layout.unit}")
        assert refused.code != 0 and "-e evnode_copy_accept_downtime=" in refused.text, refused.errors()
        assert refused.count("changed") == 0
        wait_for_all(cluster)

    def test_a_rebuild_copies_the_file(
        self, cluster: Settings, controller: Controller, source: Host, note: Callable[[str], None]
    ) -> None:
        target = next(host for host in followers(cluster) if host != source)
        begin = history.height(cluster, cluster.hosts[0]) or 0
        outcome = controller.run("rebuild", *rebuild_of(target, source))
        assert outcome.code == 0, outcome.errors()
        assert_consistent(target, STATE)
        gap = history.max_block_gap_s(cluster, cluster.hosts[0], begin)
        stop_s = last_stop_s(cluster, source)
        note(f"rebuild: {outcome.seconds:.0f} s, stop {stop_s:.0f} s, longest block interval {gap:.1f} s")


@pytest.fixture(scope="class")
def running(cluster: Settings) -> list[Host]:
    """All members but node-2, which is off. The first leader still runs, so the Raft timeouts are long."""
    first, down, *others = cluster.hosts
    wait_for_all(cluster)
    machine.shutdown(down)
    power.wait_for_leader(cluster, [first, *others])
    return [first, *others]


class TestMemberDown:
    def test_a_change_reaches_the_running_members(
        self, cluster: Settings, controller: Controller, running: list[Host], note: Callable[[str], None]
    ) -> None:
        settings = {**SETTINGS, "evnode_config_overrides": {"raft.trailing_logs": 17000}}
        group_vars = controller.inventory.parent / "group_vars" / "evnode_members.yml"
        group_vars.write_text(yaml.safe_dump(settings), encoding="utf-8")
        before, begin = [config(cluster, host) for host in running], history.height(cluster, running[0]) or 0
        pids = node_pids(cluster, running)
        outcome = controller.run_tags("restart")
        for host, old in zip(running, before, strict=True):
            new = config(cluster, host)
            assert new["raft"] == {**old["raft"], "trailing_logs": 17000}, "timeouts and Raft peers must not change"
            assert new["p2p"] == old["p2p"]
        assert all(new != pids[name] for name, new in node_pids(cluster, running).items())
        assert "node-2 could not be queried and was not updated." in outcome.text
        assert controller.report()["health"]["state"] == "degraded"
        gap = history.max_block_gap_s(cluster, running[0], begin)
        note(f"restart: {outcome.seconds:.0f} s, longest block interval {gap:.1f} s")

    def test_a_member_is_restarted_only_on_request(
        self, cluster: Settings, controller: Controller, running: list[Host]
    ) -> None:
        leader = power.wait_for_leader(cluster, running)
        before, follower = node_pids(cluster, running), next(host.name for host in running if host != leader)
        unchanged = controller.run_tags("restart")
        assert unchanged.count("changed") == 0 and "Nothing to apply" in unchanged.text, unchanged.tail()
        outcome = controller.run_tags("restart", "-e", f"evnode_restart={follower}")
        assert [name for name, pids in node_pids(cluster, running).items() if pids != before[name]] == [follower]
        assert "requested with evnode_restart" in outcome.text

    def test_leadership_is_transferred(self, cluster: Settings, controller: Controller, running: list[Host]) -> None:
        leader = power.wait_for_leader(cluster, running)
        successor = next(host for host in running[1:] if host != leader)
        controller.run_tags("lead", "-e", f"evnode_leader={successor.name}")
        assert power.wait_for_leader(cluster, running) == successor

    @pytest.mark.usefixtures("running")
    def test_the_member_catches_up_at_a_later_run(
        self, cluster: Settings, controller: Controller, directory: Path
    ) -> None:
        returned, status = cluster.hosts[1:2], directory / "status.json"
        fleet.power_on(cluster, returned)
        power.wait_for_leader(cluster, timeout=300)
        controller.run_tags("status", "-e", f"evnode_status_file={status}")
        assert json.loads(status.read_text(encoding="utf-8"))["state"] == "degraded"
        before = node_pids(cluster, returned)
        outcome = controller.run_tags("restart")
        assert controller.report()["health"]["state"] == "healthy", outcome.tail()
        assert node_pids(cluster, returned) != before
        rafts = [config(cluster, host)["raft"] for host in cluster.hosts]
        assert {(raft["trailing_logs"], raft["heartbeat_timeout"]) for raft in rafts} == {(17000, "700ms")}
        assert_one_history(cluster)


def test_the_source_returns_by_itself_when_blocks_stop(
    cluster: Settings, controller: Controller, note: Callable[[str], None]
) -> None:
    source, *lost = followers(cluster)[:3]
    with endless_stop(cluster, controller, source, backup_of(source)) as run:
        run.kill()
    begin = history.height(cluster, cluster.hosts[0]) or 0
    try:
        for host in lost:
            shell(host, f"systemctl stop {cluster.layout.unit}")
        history.wait_for_height(cluster, begin + 20, [source, cluster.hosts[0]], timeout=180)
    finally:
        for host in lost:
            shell(host, f"systemctl start {cluster.layout.unit}")
    wait_for_cleanup(source)
    wait_for_all(cluster)
    note(f"quorum lost during the stop: downtime {history.max_block_gap_s(cluster, cluster.hosts[0], begin):.1f} s")


def test_a_confirmed_rebuild_of_the_sequencer_host_may_cost_the_quorum(
    cluster: Settings, controller: Controller, note: Callable[[str], None]
) -> None:
    target = cluster.hosts[0]
    if power.wait_for_leader(cluster) == target:  # a leader cannot be rebuilt
        shell(target, f"systemctl stop {cluster.layout.unit}")
        power.wait_for_leader(cluster, cluster.hosts[1:])
        shell(target, f"systemctl start {cluster.layout.unit}")
    source, other = followers(cluster)[:2]
    begin = history.height(cluster, cluster.hosts[0]) or 0
    shell(other, f"systemctl stop {cluster.layout.unit}")
    arguments = [*rebuild_of(target, source), *SHORT_LIMIT, "-e", "evnode_copy_accept_downtime=300"]
    query = f"systemctl show {cluster.layout.unit} -p ExecMainStartTimestampMonotonic"
    started = shell(source, query)
    with controller.start("confirmed", arguments) as run:
        wait_for(
            "the restart of the source",
            lambda: None if run.has_exited() or shell(source, query) != started else "not yet",
            timeout=600,
            interval=1,
        )
        shell(other, f"systemctl start {cluster.layout.unit}")  # the rebuild ends by verifying all members
        outcome = run.wait()
    assert outcome.code == 0 and "No block is produced meanwhile" in outcome.text, outcome.errors()
    assert "new peer ID" not in outcome.text
    home = machine.root(target) / cluster.layout.home.lstrip("/")
    assert len([path for path in home.glob("*.before-rebuild-*") if any(path.iterdir())]) == 2
    assert_one_history(cluster)
    note(f"confirmed rebuild: downtime {history.max_block_gap_s(cluster, cluster.hosts[0], begin):.1f} s")


def test_an_outage_recovery_aborts_the_copy(cluster: Settings, controller: Controller) -> None:
    source, lost = followers(cluster)[:2]
    with endless_stop(cluster, controller, source, backup_of(source)) as run:
        machine.shutdown(lost)
        try:
            recovery = controller.run("recovery")
            assert history.height(cluster, source), recovery.tail()
        finally:
            fleet.power_on(cluster, [lost])
        assert "stopped before the checkpoint was complete" in run.wait().text
    wait_for_cleanup(source)
    wait_for_all(cluster)


def test_a_rollback_aborts_the_copy(cluster: Settings, controller: Controller) -> None:
    source, target = followers(cluster)[:2]
    with endless_stop(cluster, controller, source, rebuild_of(target, source)) as run:
        outcome = controller.run("rollback", "--tags", "rollback")
        assert outcome.code == 0, outcome.errors()
        assert "stopped before the checkpoint was complete" in run.wait().text
    wait_for_cleanup(source)
    history.wait_for_height(cluster, (history.height(cluster, cluster.hosts[0]) or 0) + 3, [source], timeout=180)
    assert history.find_double_signing(cluster) == []
