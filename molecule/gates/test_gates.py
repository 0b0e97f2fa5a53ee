# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A series of cutovers on the same hosts that are made to fail, followed by one that succeeds."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterator, Sequence

import pytest
import yaml

from lab import fleet, machine, network
from lab.rpc import Block
from lab.settings import Host, Settings
from lab.shell import cache_until_resized, wait_for
from lab.testkit import guard, history
from lab.testkit.disk import runtime_state
from lab.testkit.examples import read_example
from lab.testkit.playbook import Controller, Outcome, PlaybookRun

HOSTS = 3
REST = "cutover,verify,finalize"
# A cutover waits for whatever this scenario has taken down. The default timeout suits hosts that are merely slow.
CUTOVER = ("--tags", "cutover", "-e", "evnode_health_timeout=20")


@pytest.mark.parametrize("tags", ["plan", "provision,secrets"])
def test_no_secret_goes_to_a_host_whose_key_is_not_checked(
    lab: Settings, controller: Controller, monkeypatch: pytest.MonkeyPatch, tags: str
) -> None:
    monkeypatch.setitem(controller.environment, "ANSIBLE_HOST_KEY_CHECKING", "False")  # as AWX does
    outcome = controller.run("unverified", "--tags", tags)
    assert outcome.code != 0 and "SSH does not check the host key of node-2, node-3" in outcome.text, outcome.tail()
    assert outcome.count("changed") == 0 and "Inspect the hosts and the network" not in outcome.text
    assert not any(os.path.lexists(f"{machine.root(host)}{lab.layout.passphrase_file}") for host in lab.hosts[1:])


@pytest.fixture(scope="module")
def staged(lab: Settings, controller: Controller) -> Outcome:
    """All stages before the cutover, where a run may stop for approval."""
    outcome = controller.run("stage", "--skip-tags", f"preflight,plan,{REST}")
    assert outcome.code == 0, outcome.errors()
    return outcome


@pytest.fixture
def chain_so_far(lab: Settings, staged: Outcome) -> list[Block]:
    """All blocks up to now."""
    tip = history.height(lab, lab.hosts[0])
    assert tip
    return history.blocks(lab, lab.hosts[0], 1, tip)


def wait_for_event(lab: Settings, host: Host, event: str, run: PlaybookRun, known: int) -> None:
    """Wait until an event appears in a host's journal after its first `known` entries."""
    new_events = cache_until_resized(history.journal_file(lab, host), lambda: history.events(lab, host)[known:])

    def probe() -> str | None:
        if event in new_events():
            return None
        assert not run.has_exited(), f"the run ended before {event}: {run.wait().errors()}"
        return f"{host.name}: {new_events()}"

    wait_for(f"{event} on {host.name}", probe, timeout=600, interval=0.005)


@contextlib.contextmanager
def raft_start_blocked(lab: Settings, hosts: Sequence[Host], *, for_good: bool = False) -> Iterator[None]:
    """Prevent the unit on these hosts from starting in Raft mode. `for_good`: from then on, in every mode."""
    marker = "/run/lab-crashed"
    test = f"test $(readlink /etc/evnode-ha/{lab.layout.unit}/current) != raft"
    if for_good:
        test = f"{test} || touch {marker}; ! test -e {marker}"
    for host in hosts:
        guard.add_drop_in(lab, host, f"ExecStartPre=+/bin/sh -c '{test}'")
    try:
        yield
    finally:
        for host in hosts:
            guard.add_drop_in(lab, host, "")
            machine.execute(host, ["rm", "--force", marker])


@contextlib.contextmanager
def read_only(host: Host, path: str) -> Iterator[None]:
    """Make a directory of a host read-only."""
    machine.execute(host, ["mount", "--bind", path, path])
    try:
        machine.execute(host, ["mount", "--options", "remount,bind,ro", path])
        yield
    finally:
        machine.execute(host, ["umount", path])


def leave_a_failed_handover(lab: Settings, host: Host) -> None:
    """Leave a failed unit without its file, like a handover that is killed during its cleanup."""
    unit = history.handover_unit(lab)
    path = f"/etc/systemd/system/{unit}"
    machine.execute(host, ["tee", path], stdin="[Service]\nExecStart=/bin/sleep 60\n")
    for command in (["systemctl", "start", unit], ["rm", path], ["systemctl", "daemon-reload"]):
        machine.execute(host, command)
    machine.execute(host, ["systemctl", "kill", "--signal=SIGKILL", unit])


def list_protections(lab: Settings, host: Host) -> list[str]:
    """Return the Raft firewall's loaded tables, and the guard if it runs."""
    is_guarded = f"systemctl is-active --quiet evnode-guard-{lab.layout.unit}"
    script = f"nft list tables | grep -o 'evnode_raft.*'; {is_guarded} && echo guard"
    return machine.execute(host, ["sh", "-c", script], check=False).stdout.split()


@pytest.mark.extended
def test_fewer_forks_than_members_is_refused(lab: Settings, controller: Controller, chain_so_far: list[Block]) -> None:
    """The others would time out before the last member's task has started."""
    pid = runtime_state(lab, lab.hosts[0])["MainPID"]
    outcome = controller.run("forks", *CUTOVER, "--forks", "2")
    assert outcome.code != 0
    assert "needs at least 3 Ansible forks, but this run has 2" in outcome.text, outcome.tail()
    assert (outcome.count("changed"), runtime_state(lab, lab.hosts[0])["MainPID"]) == (0, pid)


def test_cutover_fails_if_a_member_cannot_be_sealed(
    lab: Settings, controller: Controller, chain_so_far: list[Block]
) -> None:
    victim, first = lab.hosts[2], lab.hosts[0]
    known, pid = len(history.events(lab, first)), runtime_state(lab, first)["MainPID"]
    raft = f"{lab.layout.home}/raft"
    with read_only(victim, raft):
        outcome = controller.run("read-only", *CUTOVER)
    assert outcome.code != 0
    assert "node-1 is producing blocks" in outcome.text and "does not affect block production" in outcome.text, (
        outcome.tail()
    )
    assert f"fatal: [{victim.name}]" in outcome.text and f"fatal: [{lab.hosts[1].name}]" not in outcome.text
    assert "handover_open" not in history.events(lab, first)[known:]
    assert runtime_state(lab, first)["MainPID"] == pid
    assert history.single_problems(lab, chain_so_far) == []


def test_cutover_aborts_if_a_joiner_is_partitioned_before_the_commit(
    lab: Settings, controller: Controller, chain_so_far: list[Block], note: Callable[[str], None]
) -> None:
    first, other, victim = lab.hosts
    known = len(history.events(lab, first))
    # The commit needs the stop of the other joiner, so it cannot come before the partition.
    with guard.hold_stop(lab, other, history.handover_unit(lab)), controller.start("cut-off", CUTOVER) as run:
        wait_for_event(lab, first, "armed", run, known)
        network.partition(lab, victim, [])
        try:
            wait_for_event(lab, first, "aborting", run, known)
            guard.release_stop(other)
            wait_for_event(lab, first, "handover_closed", run, known)
        finally:
            network.heal(lab, victim)
        outcome = run.wait()
    assert outcome.code != 0
    assert "Cutover aborted: " in outcome.text, outcome.tail()
    assert "The single sequencer produces blocks as before" in outcome.text, outcome.tail()
    assert history.single_problems(lab, chain_so_far) == []
    receipt = history.receipt(lab, first)
    assert receipt["outcome"] == "aborted" and victim.name in receipt["reason"]
    assert "committed" not in history.events(lab, first)[known:]
    assert list_protections(lab, first) == list_protections(lab, other) == []
    note(f"cut off: {receipt['reason']}")


def test_cutover_rolls_back_if_two_members_cannot_start(
    lab: Settings, controller: Controller, chain_so_far: list[Block], note: Callable[[str], None]
) -> None:
    victims, first = lab.hosts[1:], lab.hosts[0]
    known = len(history.events(lab, first))
    with raft_start_blocked(lab, victims), controller.start("cannot-start", CUTOVER) as run:
        wait_for_event(lab, first, "committed", run, known)
        # The run lock also blocks other stages, even if they are selected with --skip-tags.
        second = controller.run("meanwhile", "--skip-tags", f"preflight,plan,{REST}")
        outcome = run.wait()
    assert second.code != 0 and "The run lock on this host is held by run" in second.text, second.tail()
    assert outcome.code != 0
    assert "rolled back, and the single sequencer is producing" in outcome.text, outcome.tail()
    for victim in victims:
        assert victim.name in outcome.text.partition("rolled back, and the single sequencer is producing")[2]
    assert history.single_problems(lab, chain_so_far) == []
    note(f"two that cannot start: {outcome.seconds:.0f} s to the rollback's end")


@pytest.mark.extended
def test_cutover_rolls_back_if_the_joiners_crash_in_every_mode(
    lab: Settings, controller: Controller, chain_so_far: list[Block], note: Callable[[str], None]
) -> None:
    """They cannot confirm the last block, and the first leader never had a quorum."""
    with raft_start_blocked(lab, lab.hosts[1:], for_good=True):
        outcome = controller.run("crash-loop", *CUTOVER)
    assert outcome.code != 0
    assert "rolled back, and the single sequencer is producing" in outcome.text, outcome.tail()
    assert history.single_problems(lab, chain_so_far) == []
    note(f"two that keep crashing: {outcome.seconds:.0f} s to the rollback's end")


def test_the_same_command_succeeds_afterwards(
    lab: Settings, controller: Controller, chain_so_far: list[Block], note: Callable[[str], None]
) -> None:
    leave_a_failed_handover(lab, lab.hosts[1])
    outcome = controller.run("at-last", "--tags", "cutover,verify")
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    assert receipt["n"] >= chain_so_far[-1].height
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    kept = history.blocks(lab, lab.hosts[-1], 1, chain_so_far[-1].height)
    assert kept == chain_so_far
    assert len(fleet.status(lab)["cut"]) == 0
    # Without finalize: two tables and the guard.
    assert [len(list_protections(lab, host)) for host in lab.hosts] == [3] * HOSTS
    note(f"cutover and verify after all of that: {outcome.seconds:.0f} s")


def test_member_lost_during_rollback_learns_the_outcome(
    lab: Settings, controller: Controller, chain_so_far: list[Block], note: Callable[[str], None]
) -> None:
    first = lab.hosts[0]
    known = len(history.journal(lab, first))
    with controller.start("back", ("--tags", "rollback")) as run:
        wait_for_event(lab, first, "acknowledged", run, known)
        agreed = [entry["member"] for entry in history.journal(lab, first)[known:] if entry["event"] == "acknowledged"]
        victim = lab.host(agreed[0].rpartition("-")[0])
        # It has acknowledged, and now misses the commit.
        machine.execute(victim, ["systemctl", "kill", "--signal=SIGSTOP", history.handover_unit(lab)])
        wait_for_event(lab, first, "committed", run, known)
        machine.power_cut(victim)
        fleet.power_on(lab, [victim])
        outcome = run.wait()
    assert "The single sequencer is producing" in outcome.text, outcome.tail()
    assert history.single_problems(lab, chain_so_far, cluster=True) == []
    note(f"{victim.name} lost on the way back: {outcome.seconds:.0f} s, exit code {outcome.code}")


@pytest.mark.extended
def test_the_example_of_the_handover_module_creates_a_cluster(lab: Settings, controller: Controller) -> None:
    controller.run_tags("rollback")
    controller.run_tags("prepare,config,clients")
    playbook = controller.directory / "example.yml"
    playbook.write_text(
        yaml.safe_dump([{"hosts": "evnode_members", "become": True, "tasks": read_example("handover")}])
    )
    outcome = Controller(lab, controller.directory / "example", playbook=str(playbook)).run("example")
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    assert "Health: healthy" in controller.run_tags("verify,finalize").text
