# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run chaos cases one after another in one lab, each from a snapshot of all hosts.

A case starts a run and injects a fault at an event in a member's journal. After a while it repairs the fault, waits
until every host knows the outcome, and checks the end state. A second run must then finish the job or roll it back. If
the fault kills the controller, the same command is repeated immediately, on whatever the first run left behind.
"""

from __future__ import annotations

import json
import multiprocessing
import os
import re
import shutil
import signal
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

import yaml

from lab import chain, fleet, machine
from lab.chaos import faults
from lab.chaos.cases import CONTROLLER, OPTIONAL_EVENTS, TASK, TRIGGERS, Case, Row
from lab.errors import LabError
from lab.rpc import Block
from lab.settings import Host, Settings, from_environment
from lab.shell import cache_until_resized, exit_on_sigterm, wait_for
from lab.testkit import checkpoint, history
from lab.testkit.playbook import Controller, Outcome, PlaybookRun, tasks

# Shorter waits for whatever a fault has taken down. The defaults suit hosts that are merely slow.
TIMEOUTS = {"evnode_health_timeout": 30, "evnode_follow_timeout": 30}
ROLLBACK = ("--tags", "rollback")
# RUN is the run from each starting state. FINISH completes it after a fault, with the stages that remain.
RUN = {
    "single": ("--skip-tags", "preflight,plan,cutover,verify,finalize"),
    "copied": ("--skip-tags", "preflight,plan,cutover,verify,finalize", "-e", "evnode_seed=copy"),
    "staged": ("--tags", "cutover,verify,finalize"),
    "cluster": ROLLBACK,
    "members": ("--skip-tags", "preflight,plan,finalize"),
    "restarted": ("--tags", "restart", "-e", '{"evnode_config_overrides": {"raft.trailing_logs": 17000}}'),
    "led": ("--tags", "lead", "-e", "evnode_leader=node-2"),
    "wiped": ("--skip-tags", "preflight,plan,finalize", "-e", "evnode_wiped=node-3"),
}
FINISH = {
    # Includes preflight: the leftovers of the interrupted run must not block the next one.
    "single": ("--skip-tags", "plan,finalize"),
    "copied": ("--skip-tags", "plan,finalize", "-e", "evnode_seed=copy"),
    "staged": ("--tags", "sync,cutover,verify"),
    "cluster": ("--tags", "sync,cutover,verify"),
    "members": ("--skip-tags", "plan,finalize"),
    **dict.fromkeys(("restarted", "led"), ("--skip-tags", "plan")),
    "wiped": ("--skip-tags", "plan", "-e", "evnode_wiped=node-3"),
}
EVENT_TIMEOUT_S = 240.0
# Longer than the other members wait for a missing one before the commit.
FAULT_DURATION_S = 40.0
# After the repair, a handover may wait for all members, and then for a block.
HANDOVER_END_TIMEOUT_S = 150.0
# A stopped cluster restarts by itself, and then has to elect a leader.
PRODUCE_TIMEOUT_S = 90.0
# A failed run must report the state that it left the chain in, or that it could not start.
_REPORTS_STATE = re.compile(
    r"(The|and the) single sequencer (produces|is producing)| (leads|is the leader)\.|as before|not touched"
    r"|[Nn]othing was changed|Health: (healthy|degraded|down)\."
    r"|[Rr]un ([a-z -]+ |ansible-playbook .+ )?again"
)
_UNFENCED = re.compile(r"([\w-]+(?:, [\w-]+)*) (?:was|were) removed from the cluster")
# The end state after a successful run, and the states that a failed run can claim. A claim must be true.
_STATE_AFTER_SUCCESS = {
    **dict.fromkeys(("single", "copied", "cluster"), "single"),
    **dict.fromkeys(("staged", "members", "restarted", "led", "wiped"), "cluster"),
}
_CLAIMED_STATES = {
    "The single sequencer produces": "single",
    "The single sequencer is producing": "single",
    "and the single sequencer is producing": "single",
    "The members rejoined the cluster": "cluster",
    " leads.": "cluster",
    " is the leader.": "cluster",
}


_worker_runner: ChaosRunner | None = None


def init_worker(free: multiprocessing.SimpleQueue[tuple[Settings, Path]]) -> None:
    """Assign one of the free labs to this worker process."""
    global _worker_runner
    _worker_runner = runner = ChaosRunner(*free.get())

    def on_sigterm(*_signal: object) -> None:
        try:
            runner.abort()
        finally:
            # An exception would only end the current case, and the pool would start the next one.
            os._exit(1)

    signal.signal(signal.SIGTERM, on_sigterm)


def run_in_worker(case: Case) -> Row:
    """Run a case in the lab of this worker process."""
    if _worker_runner is None:
        raise RuntimeError("this process has taken no lab")
    return _worker_runner.case(case)


def repeat[T](
    directory: Path, begin: Callable[[ChaosRunner], None], count: int, action: Callable[[ChaosRunner, int], T]
) -> list[T]:
    """Repeat an action on one chain and print each result. The lab is removed afterwards."""
    lab, results = from_environment(), []
    shutil.rmtree(directory, ignore_errors=True)
    exit_on_sigterm()
    with fleet.temporary(lab):
        runner = ChaosRunner(lab, directory)
        begin(runner)
        for number in range(1, count + 1):
            results.append(action(runner, number))
            print(f"{number:3} {results[-1]}", flush=True)
    return results


class ChaosRunner:
    """Runs cases one after another in one lab."""

    def __init__(self, lab: Settings, directory: Path) -> None:
        self.lab, self.directory = lab, directory
        directory.mkdir(parents=True)
        self.controller = Controller(lab, directory)
        self._saved: set[str] = set()
        self.members = lab.hosts
        """The hosts in the inventory."""
        self._current_run: PlaybookRun | None = None

    def case(self, case: Case) -> Row:
        """Run one case."""
        begin = time.monotonic()
        problems: list[str] = []
        ended, downtime = "?", None
        try:
            self.members = self.lab.hosts
            start = case.trigger.start
            self.start_from({"single": "single", "copied": "single", "staged": "staged"}.get(start, "cluster"))
            self.members = self.lab.hosts[:3] if start == "members" else self.lab.hosts
            if start == "wiped":
                fleet.replace(self.lab, self.lab.host("node-3"))
            if start == "led" and history.leaders(self.lab) != ["node-1"]:
                # The faults hit node-1's leadership transfer, but any member may be the leader after a reboot.
                self.play(f"{case.seed}-leader", "--tags", "lead", "-e", "evnode_leader=node-1")
            ended, downtime = self._run_case(case, problems)
        except Exception as error:
            # Report any failure of a case in its row of the table, and continue with the other cases.
            problems.append(f"{type(error).__name__}: {str(error).splitlines()[0]}")
        if problems:
            self.keep_logs(str(case.seed))
        return Row(case, ended, time.monotonic() - begin, downtime, problems)

    def abort(self) -> None:
        """Kill the running playbook, if there is one."""
        if self._current_run is not None:
            self._current_run.kill()

    # ---- starting states --------------------------------------------------------------------------------------------

    def start_from(self, name: str) -> None:
        """Restore the hosts to a starting state. On first use, create that state and save it."""
        if name not in self._saved:
            self._create_snapshot(name)
        try:
            self._restore(name)
        except LabError:
            # ev-node can hang if five members start at once: a member that is elected while it still waits for its
            # peers becomes the leader, but produces nothing and logs nothing. The run under test is not the cause.
            self._restore(name)

    def _restore(self, name: str) -> None:
        chain.restore(self.lab, name)
        unit = f"{self.lab.layout.unit}.service"
        hosts = self.lab.hosts[:1] if name == "single" else self.lab.hosts
        # Before the cutover, a follower does not start at boot.
        fleet.run_on_each(hosts, lambda host: machine.execute(host, ["systemctl", "start", unit]))
        history.wait_for_height(self.lab, 1, hosts)
        history.wait_for_height(self.lab, self._max_height() + 1, hosts)

    def save_snapshot(self, name: str) -> None:
        """Save the current state of the hosts as a starting state for later cases."""
        if name == "cluster":
            # During a clean shutdown the leader would produce one more block, which the next leader would sign again.
            history.wait_for_height(self.lab, self._max_height() + 1)
            fleet.run_on_each(self.lab.hosts, machine.power_cut)
        fleet.save(self.lab, name)
        fleet.power_on(self.lab, self.lab.hosts)
        self._saved.add(name)

    def _create_snapshot(self, name: str) -> None:
        if name == "single":
            fleet.down(self.lab)
            chain.up(self.lab)
        else:
            before, run = ("single", RUN["single"]) if name == "staged" else ("staged", RUN["staged"])
            self.start_from(before)
            known = self._journal_lengths()
            outcome = self.play(f"make-{name}", *run)
            if outcome.code != 0:
                raise LabError(f"no starting point {name}: {outcome.errors()}")
            self._check_triggers(before, known, outcome)
        self.save_snapshot(name)
        if name == "cluster":
            known = self._journal_lengths()
            outcome = self.play("undisturbed-rollback", *ROLLBACK)
            if outcome.code != 0:
                raise LabError(f"the rollback of an undisturbed cluster failed: {outcome.errors()}")
            self._check_triggers(name, known, outcome)

    def _journal_lengths(self) -> dict[str, int]:
        """Return the number of entries in each host's journal."""
        return {host.name: len(history.events(self.lab, host)) for host in self.lab.hosts}

    def _check_triggers(self, start: str, known: Mapping[str, int], outcome: Outcome) -> None:
        """Check that the events of an undisturbed run are exactly the triggers of the cases."""
        named = {trigger.event for trigger in TRIGGERS if (trigger.start, trigger.host) == (start, TASK)}
        missing = named - set(tasks(outcome.log.read_text(encoding="utf-8")))
        if missing:
            raise LabError(f"from {start}, a run has no task {sorted(missing)}")
        for name in ("node-1", "node-2"):
            events = set(history.events(self.lab, self.lab.host(name))[known[name] :])
            expected = {trigger.event for trigger in TRIGGERS if (trigger.start, trigger.host) == (start, name)}
            if events - OPTIONAL_EVENTS != expected - OPTIONAL_EVENTS:
                raise LabError(f"from {start}, {name} writes {sorted(events)}, but the triggers are {sorted(expected)}")

    # ---- a case -----------------------------------------------------------------------------------------------------

    def _run_case(self, case: Case, problems: list[str]) -> tuple[str, float | None]:
        before = self.all_blocks()
        faults.prepare(self.lab, case.fault, case.victims)
        known = 0 if case.trigger.host == TASK else len(history.events(self.lab, self.lab.host(case.trigger.host)))
        with self.start(f"{case.seed}-first", *RUN[case.trigger.start]) as run:
            injected = self._wait_for_trigger(case, run, known)
            if injected:
                time.sleep(case.delay_s)
                faults.inject(self.lab, case.fault, case.victims, run)
            if case.fault == CONTROLLER:
                first = self.play(f"{case.seed}-at-once", *RUN[case.trigger.start])
            else:
                run.has_exited(within=FAULT_DURATION_S)
                faults.repair(self.lab, case.fault, case.victims)
                first = run.wait()
        self._wait_until("the end of all handovers", self._handovers, HANDOVER_END_TIMEOUT_S)
        ended = self._check_end_state(before, first, problems)
        if not injected and case.trigger.event not in OPTIONAL_EVENTS:
            problems.append(f"{case.trigger.event} never came, so there was no fault")
        problems += find_misreports(case, first, ended)
        self._run_follow_up(case, before, problems)
        top, height = self._highest_store()
        first_known = before[-1].height
        downtime = history.max_block_gap_s(self.lab, top, first_known) if height > first_known else None
        return (ended if injected else f"{ended} (no fault: {case.trigger.event} never came)"), downtime

    def _wait_for_trigger(self, case: Case, run: PlaybookRun, known: int) -> bool:
        """Wait for the trigger. Return False if the run exits without it."""
        if case.trigger.host == TASK:
            events = cache_until_resized(run.log, run.tasks)
        else:
            host = self.lab.host(case.trigger.host)
            events = cache_until_resized(
                history.journal_file(self.lab, host), lambda: history.events(self.lab, host)[known:]
            )

        def missing() -> str | None:
            return None if has_occurred(case.trigger.event, events()) or run.has_exited() else f"{events()}"

        wait_for(f"{case.trigger.event} of {case.trigger.host}", missing, timeout=EVENT_TIMEOUT_S, interval=0.01)
        return has_occurred(case.trigger.event, events())

    def _handovers(self) -> str | None:
        """Describe the hosts that do not know the outcome of a handover yet."""
        return "; ".join(history.handovers(self.lab)) or None

    def _check_end_state(self, before: Sequence[Block], first: Outcome, problems: list[str]) -> str:
        """Wait until blocks are produced, check the end state, and return it."""
        start = max(self._max_height(), before[-1].height)

        def no_progress() -> str | None:
            return (
                None if self._max_height() > start + 1 else f"highest block {self._max_height()}, modes {self._modes()}"
            )

        try:
            self._wait_until("a block", no_progress, PRODUCE_TIMEOUT_S)
        except LabError as error:
            problems.append(f"no node produces blocks: {error}")
        problems += history.find_double_signing(self.lab) + history.find_blocked_intake(self.lab)
        problems += self._changed_blocks(before)
        members = [name for name, mode in self._modes().items() if mode == "raft"]
        if "node-1" not in members:
            # A member that was removed while its disk was failing keeps its old mode. It gets no votes, and the run
            # reports it.
            named = {name for names in _UNFENCED.findall(first.text) for name in names.split(", ")}
            problems += [f"{name} is a member beside the single sequencer" for name in members if name not in named]
            return "single"
        return "cluster"

    def _run_follow_up(self, case: Case, before: Sequence[Block], problems: list[str]) -> None:
        """Check that a second run finishes the job or rolls it back, and keeps every block."""
        blocks = self.all_blocks() or before
        forward = case.then == "migrate" or (case.then == "the same again" and case.trigger.start != "cluster")
        outcome = self.play(f"{case.seed}-then", *(FINISH[case.trigger.start] if forward else ROLLBACK))
        if outcome.code != 0:
            problems.append(f"the second run failed: {outcome.errors(6)}")
        elif forward:
            problems += history.cluster_problems(
                self.lab, blocks[-2].height, history.parent_hash(blocks[-1]), self.members
            )
            history.wait_for_height(self.lab, blocks[-1].height, self.members)
            problems += self._changed_blocks(blocks)
        else:
            problems += history.single_problems(self.lab, blocks, cluster=True)
        leftovers = checkpoint.leftovers(self.lab)
        if leftovers:
            problems.append(f"a copy has left {leftovers}")

    # ---- inspection -------------------------------------------------------------------------------------------------

    def all_blocks(self) -> list[Block]:
        """Return all blocks from the store with the greatest height."""
        host, height = self._highest_store()
        return history.blocks(self.lab, host, 1, height)

    def _highest_store(self) -> tuple[Host, int]:
        """Return the host with the highest store, and its height. The height is 0 if no node responds."""
        heights = {host: history.height(self.lab, host) or 0 for host in self.lab.hosts}
        host: Host = max(heights, key=lambda host: heights[host])
        return host, heights[host]

    def _max_height(self) -> int:
        return self._highest_store()[1]

    def _modes(self) -> dict[str, str | None]:
        return {host.name: history.mode(self.lab, host) for host in self.lab.hosts}

    def _changed_blocks(self, before: Sequence[Block]) -> list[str]:
        """Describe the blocks of `before` that have changed on any host that responds."""
        words = []
        for host in self.lab.hosts:
            tip = history.height(self.lab, host)
            if tip is None:
                continue
            for old, now in zip(before, history.blocks(self.lab, host, 1, min(tip, before[-1].height)), strict=False):
                if old.header != now.header:
                    words.append(f"block {old.height} on {host.name} is not what it was")
                    break
        return words

    @staticmethod
    def _wait_until(what: str, missing: Callable[[], str | None], timeout: float) -> None:
        wait_for(what, missing, timeout=timeout, interval=0.5)

    # ---- playbook runs ----------------------------------------------------------------------------------------------

    def start(self, name: str, *arguments: str) -> PlaybookRun:
        """Start a run."""
        variables = {**TIMEOUTS, "evnode_intake_ports": [self.lab.layout.ports["app"]]}
        inventory = self.directory / "inventory.yml"
        inventory.write_text(yaml.safe_dump(fleet.inventory(self.lab, self.members)), encoding="utf-8")
        self._current_run = self.controller.start(name, ["-e", json.dumps(variables), *arguments], inventory=inventory)
        return self._current_run

    def play(self, name: str, *arguments: str) -> Outcome:
        """Start a run and wait for its result."""
        return self.start(name, *arguments).wait()

    def keep_logs(self, name: str) -> None:
        """Save the hosts' journals before the hosts are restored."""
        for host in self.lab.hosts:
            if machine.is_on(host):
                text = machine.execute(host, ["journalctl", "--no-pager", "--lines=3000"], check=False).stdout
                (self.directory / f"{name}-{host.name}.journal").write_text(text, encoding="utf-8")


def has_occurred(trigger: str, events: Sequence[str]) -> bool:
    """Return whether all events of a trigger have occurred, in order."""
    remaining = iter(events)
    return all(event in remaining for event in trigger.split(" > "))


def find_misreports(case: Case, first: Outcome, ended: str) -> list[str]:
    """Describe how the output of a run that was hit by a fault, and exited by itself, contradicts the end state."""
    if first.code == 0:
        words = f"the run said that all was well and left a chain that is {ended}: {first.log.name}"
        return [] if ended == _STATE_AFTER_SUCCESS[case.trigger.start] else [words]
    if not _REPORTS_STATE.search(first.text):
        return [f"the run did not say how it left the chain: {first.log.name}"]
    claimed = {state for words, state in _CLAIMED_STATES.items() if words in first.text}
    return (
        []
        if claimed <= {ended}
        else [f"the run said {', '.join(sorted(claimed))}, and it was {ended}: {first.log.name}"]
    )
