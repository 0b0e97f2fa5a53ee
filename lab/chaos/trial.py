# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One lab in which one case after the other is tried, each from a saved state of all hosts.

A case is: a run, a fault at an event of some member's journal, everything mended after a while, every host told how it
ended, an end state judged, and a second run, which has to finish the job or to take it back. Where it was the
controller that died, the same command is given again at once, in the middle of what the first run has left.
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
from typing import TypeVar

import yaml

from lab import chain, fleet, machine
from lab.chaos import faults
from lab.chaos.cases import CONTROLLER, MAYBE, PLACES, TASK, Case, Row
from lab.errors import LabError
from lab.rpc import Block
from lab.settings import Host, Settings, from_environment
from lab.shell import end_on_sigterm, on_change, wait_for
from lab.trial import checkpoint, history
from lab.trial.play import Controller, Outcome, Running, tasks

_T = TypeVar("_T")

# What a fault keeps away is waited for as long as these say; the defaults suit hosts that are only slow.
LIMITS = {"evnode_health_timeout": 30, "evnode_follow_timeout": 30}
ROLLBACK = ("--tags", "rollback")
# What leads on from a starting point, and what finishes the job after it was hit: the stages that are not done yet.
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
    # Preflight too: what a run that was hit has left on the hosts may not stand in the way of the next one.
    "single": ("--skip-tags", "plan,finalize"),
    "copied": ("--skip-tags", "plan,finalize", "-e", "evnode_seed=copy"),
    "staged": ("--tags", "sync,cutover,verify"),
    "cluster": ("--tags", "sync,cutover,verify"),
    "members": ("--skip-tags", "plan,finalize"),
    **dict.fromkeys(("restarted", "led"), ("--skip-tags", "plan")),
    "wiped": ("--skip-tags", "plan", "-e", "evnode_wiped=node-3"),
}
EVENT_LIMIT_S = 240.0
# Longer than the others wait for a member before the commit.
FAULT_S = 40.0
# Once everything is mended: a handover that was to wait for all members, and then for a block.
END_LIMIT_S = 150.0
# A stopped cluster starts again by itself, then has to elect a leader.
PRODUCE_LIMIT_S = 90.0
# A run that fails has to say how it left the chain, or that it could not even begin.
_SAYS = re.compile(
    r"(The|and the) single sequencer (produces|is producing)| (leads|is the leader)\.|as before|not touched"
    r"|[Nn]othing was changed|Health: (healthy|degraded|down)\."
    r"|[Rr]un ([a-z -]+ )?again"
)
_UNFENCED = re.compile(r"([\w-]+(?:, [\w-]+)*) (?:was|were) removed from the cluster")
# What a run that has done its job leaves, and what one that failed may say: then it has to be so.
_LEFT = {
    **dict.fromkeys(("single", "copied", "cluster"), "single"),
    **dict.fromkeys(("staged", "members", "restarted", "led", "wiped"), "cluster"),
}
_SAID = {
    "The single sequencer produces": "single",
    "The single sequencer is producing": "single",
    "and the single sequencer is producing": "single",
    "The members rejoined the cluster": "cluster",
    " leads.": "cluster",
    " is the leader.": "cluster",
}


_own: Trial | None = None


def begin(free: multiprocessing.SimpleQueue[tuple[Settings, Path]]) -> None:
    """Take one of the free labs for this process."""
    global _own
    _own = own = Trial(*free.get())

    def end(*_what: object) -> None:
        try:
            own.abandon()
        finally:
            # An exception would end the case only, and the pool would go on with the next one.
            os._exit(1)

    signal.signal(signal.SIGTERM, end)


def run(case: Case) -> Row:
    """Run a case in the lab of this process."""
    if _own is None:
        raise RuntimeError("this process has taken no lab")
    return _own.case(case)


def repeat(folder: Path, begin: Callable[[Trial], None], count: int, do: Callable[[Trial, int], _T]) -> list[_T]:
    """Do something again and again on one chain, in a lab that is taken down afterwards, and print each result."""
    lab, results = from_environment(), []
    shutil.rmtree(folder, ignore_errors=True)
    end_on_sigterm()
    try:
        trial = Trial(lab, folder)
        begin(trial)
        for number in range(1, count + 1):
            results.append(do(trial, number))
            print(f"{number:3} {results[-1]}", flush=True)
    finally:
        fleet.down(lab)
    return results


class Trial:
    """Cases, one after the other, in one lab."""

    def __init__(self, lab: Settings, folder: Path) -> None:
        self.lab, self.folder = lab, folder
        folder.mkdir(parents=True)
        self.controller = Controller(lab, folder)
        self._saved: set[str] = set()
        self.members = lab.hosts
        """Those that the inventory names."""
        self._now: Running | None = None

    def case(self, case: Case) -> Row:
        """Run one."""
        begin = time.monotonic()
        wrong: list[str] = []
        ended, pause = "?", None
        try:
            self.members = self.lab.hosts
            start = case.place.start
            self.start_from({"single": "single", "copied": "single", "staged": "staged"}.get(start, "cluster"))
            self.members = self.lab.hosts[:3] if start == "members" else self.lab.hosts
            if start == "wiped":
                fleet.replace(self.lab, self.lab.host("node-3"))
            if start == "led" and history.leaders(self.lab) != ["node-1"]:
                # The faults come while node-1 hands the leadership on, and any member may lead after a boot.
                self.play(f"{case.seed}-leader", "--tags", "lead", "-e", "evnode_leader=node-1")
            ended, pause = self._case(case, wrong)
        except Exception as error:
            # One case that goes astray, in whatever way, is one row of the table and not the end of all.
            wrong.append(f"{type(error).__name__}: {str(error).splitlines()[0]}")
        if wrong:
            self.keep_logs(str(case.seed))
        return Row(case, ended, time.monotonic() - begin, pause, wrong)

    def abandon(self) -> None:
        """End the playbook that runs, if one does."""
        if self._now is not None:
            self._now.kill()

    # ---- starting points --------------------------------------------------------------------------------------------

    def start_from(self, name: str) -> None:
        """Put the hosts where a case starts from; the first time, go there and save it."""
        if name not in self._saved:
            self._make(name)
        try:
            self._restore(name)
        except LabError:
            # ev-node can wedge where five members start at once: a member that is elected while it still waits for its
            # peers leads and makes nothing, without a word. That is no fault of the run that is about to be tried.
            self._restore(name)

    def _restore(self, name: str) -> None:
        chain.restore(self.lab, name)
        unit = f"{self.lab.layout.unit}.service"
        hosts = self.lab.hosts[:1] if name == "single" else self.lab.hosts
        # Before the cutover a follower is not started by a boot.
        fleet.each(hosts, lambda host: machine.execute(host, ["systemctl", "start", unit]))
        history.wait_for_height(self.lab, 1, hosts)
        history.wait_for_height(self.lab, self._highest() + 1, hosts)

    def keep(self, name: str) -> None:
        """Let later cases start from the hosts as they are."""
        if name == "cluster":
            # A shutdown takes so long that the leader makes one more block, which the next leader would sign again.
            history.wait_for_height(self.lab, self._highest() + 1)
            fleet.each(self.lab.hosts, machine.power_cut)
        fleet.save(self.lab, name)
        fleet.power_on(self.lab, self.lab.hosts)
        self._saved.add(name)

    def _make(self, name: str) -> None:
        if name == "single":
            fleet.down(self.lab)
            chain.up(self.lab)
        else:
            before, run = ("single", RUN["single"]) if name == "staged" else ("staged", RUN["staged"])
            self.start_from(before)
            known = self._told()
            outcome = self.play(f"make-{name}", *run)
            if outcome.code != 0:
                raise LabError(f"no starting point {name}: {outcome.errors()}")
            self._check_places(before, known, outcome)
        self.keep(name)
        if name == "cluster":
            known = self._told()
            outcome = self.play("undisturbed-rollback", *ROLLBACK)
            if outcome.code != 0:
                raise LabError(f"no way back from an undisturbed cluster: {outcome.errors()}")
            self._check_places(name, known, outcome)

    def _told(self) -> dict[str, int]:
        """How much each host has written into its journal."""
        return {host.name: len(history.events(self.lab, host)) for host in self.lab.hosts}

    def _check_places(self, start: str, known: Mapping[str, int], outcome: Outcome) -> None:
        """Every event of an undisturbed run is a place of a case, and the other way round."""
        named = {place.event for place in PLACES if (place.start, place.host) == (start, TASK)}
        missing = named - set(tasks(outcome.log.read_text(encoding="utf-8")))
        if missing:
            raise LabError(f"from {start}, a run has no task {sorted(missing)}")
        for name in ("node-1", "node-2"):
            told = set(history.events(self.lab, self.lab.host(name))[known[name] :])
            places = {place.event for place in PLACES if (place.start, place.host) == (start, name)}
            if told - MAYBE != places - MAYBE:
                raise LabError(f"from {start}, {name} writes {sorted(told)}, the places of cases are {sorted(places)}")

    # ---- a case -----------------------------------------------------------------------------------------------------

    def _case(self, case: Case, wrong: list[str]) -> tuple[str, float | None]:
        before = self.so_far()
        faults.arrange(self.lab, case.fault, case.victims)
        known = 0 if case.place.host == TASK else len(history.events(self.lab, self.lab.host(case.place.host)))
        with self.start(f"{case.seed}-first", *RUN[case.place.start]) as run:
            struck = self._await(case, run, known)
            if struck:
                time.sleep(case.delay_s)
                faults.strike(self.lab, case.fault, case.victims, run)
            if case.fault == CONTROLLER:
                first = self.play(f"{case.seed}-at-once", *RUN[case.place.start])
            else:
                run.ended(within=FAULT_S)
                faults.mend(self.lab, case.fault, case.victims)
                first = run.wait()
        self._until("the end of all handovers", self._handovers, END_LIMIT_S)
        ended = self._end(before, first, wrong)
        if not struck and case.place.event not in MAYBE:
            wrong.append(f"{case.place.event} never came, so there was no fault")
        wrong += untrue(case, first, ended)
        self._then(case, before, wrong)
        top, height = self._top()
        first_known = before[-1].height
        pause = history.longest_pause_s(self.lab, top, first_known) if height > first_known else None
        return (ended if struck else f"{ended} (no fault: {case.place.event} never came)"), pause

    def _await(self, case: Case, run: Running, known: int) -> bool:
        """Wait for the event; False when the run ended without it."""
        if case.place.host == TASK:
            told = on_change(run.log, run.tasks)
        else:
            host = self.lab.host(case.place.host)
            told = on_change(history.journal_file(self.lab, host), lambda: history.events(self.lab, host)[known:])

        def missing() -> str | None:
            return None if came(case.place.event, told()) or run.ended() else f"{told()}"

        wait_for(f"{case.place.event} of {case.place.host}", missing, timeout=EVENT_LIMIT_S, interval=0.01)
        return came(case.place.event, told())

    def _handovers(self) -> str | None:
        """Who has not heard yet how a handover ended, in words."""
        return "; ".join(history.handovers(self.lab)) or None

    def _end(self, before: Sequence[Block], first: Outcome, wrong: list[str]) -> str:
        """Wait until somebody produces, and judge it."""
        start = max(self._highest(), before[-1].height)

        def nobody() -> str | None:
            return None if self._highest() > start + 1 else f"highest block {self._highest()}, modes {self._modes()}"

        try:
            self._until("a block", nobody, PRODUCE_LIMIT_S)
        except LabError as error:
            wrong.append(f"nobody produces: {error}")
        wrong += history.second_writers(self.lab) + history.shut_out(self.lab)
        wrong += self._lost(before)
        members = [name for name, mode in self._modes().items() if mode == "raft"]
        if "node-1" not in members:
            # One that was taken out while its disk failed keeps its old mode, finds no votes, and is named.
            named = {name for names in _UNFENCED.findall(first.text) for name in names.split(", ")}
            wrong += [f"{name} is a member beside the single sequencer" for name in members if name not in named]
            return "single"
        return "cluster"

    def _then(self, case: Case, before: Sequence[Block], wrong: list[str]) -> None:
        """The second run has to finish the job, or to take it back, and to keep every block."""
        made = self.so_far() or before
        onwards = case.then == "migrate" or (case.then == "the same again" and case.place.start != "cluster")
        outcome = self.play(f"{case.seed}-then", *(FINISH[case.place.start] if onwards else ROLLBACK))
        if outcome.code != 0:
            wrong.append(f"the second run failed: {outcome.errors(6)}")
        elif onwards:
            wrong += history.cluster_problems(self.lab, made[-2].height, history.parent_hash(made[-1]), self.members)
            history.wait_for_height(self.lab, made[-1].height, self.members)
            wrong += self._lost(made)
        else:
            wrong += history.single_problems(self.lab, made, cluster=True)
        leftovers = checkpoint.leftovers(self.lab)
        if leftovers:
            wrong.append(f"a copy has left {leftovers}")

    # ---- looking ----------------------------------------------------------------------------------------------------

    def so_far(self) -> list[Block]:
        """All blocks, out of the store that has most."""
        host, height = self._top()
        return history.blocks(self.lab, host, 1, height)

    def _top(self) -> tuple[Host, int]:
        """The host whose store has most, and its height; 0 where nobody answers."""
        heights = {host: history.height(self.lab, host) or 0 for host in self.lab.hosts}
        host: Host = max(heights, key=lambda host: heights[host])
        return host, heights[host]

    def _highest(self) -> int:
        return self._top()[1]

    def _modes(self) -> dict[str, str | None]:
        return {host.name: history.mode(self.lab, host) for host in self.lab.hosts}

    def _lost(self, before: Sequence[Block]) -> list[str]:
        """Blocks of before that are not what they were, on any host that answers."""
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
    def _until(what: str, missing: Callable[[], str | None], limit: float) -> None:
        wait_for(what, missing, timeout=limit, interval=0.5)

    # ---- running ----------------------------------------------------------------------------------------------------

    def start(self, name: str, *more: str) -> Running:
        """Start stages."""
        chosen = {**LIMITS, "evnode_intake_ports": [self.lab.layout.ports["app"]]}
        inventory = self.folder / "inventory.yml"
        inventory.write_text(yaml.safe_dump(fleet.inventory(self.lab, self.members)), encoding="utf-8")
        self._now = self.controller.start(name, ["-e", json.dumps(chosen), *more], inventory=inventory)
        return self._now

    def play(self, name: str, *more: str) -> Outcome:
        """Run stages to their end."""
        return self.start(name, *more).wait()

    def keep_logs(self, name: str) -> None:
        """What the hosts wrote, before they are put back."""
        for host in self.lab.hosts:
            if machine.is_on(host):
                text = machine.execute(host, ["journalctl", "--no-pager", "--lines=3000"], check=False).stdout
                (self.folder / f"{name}-{host.name}.journal").write_text(text, encoding="utf-8")


def came(place: str, told: Sequence[str]) -> bool:
    """Whether all events of a place have come, in this order."""
    left = iter(told)
    return all(event in left for event in place.split(" > "))


def untrue(case: Case, first: Outcome, ended: str) -> list[str]:
    """What a run that was hit, and ended by itself, told otherwise than it was."""
    if first.code == 0:
        words = f"the run said that all was well and left a chain that is {ended}: {first.log.name}"
        return [] if ended == _LEFT[case.place.start] else [words]
    if not _SAYS.search(first.text):
        return [f"the run did not say how it left the chain: {first.log.name}"]
    said = {meant for words, meant in _SAID.items() if words in first.text}
    return [] if said <= {ended} else [f"the run said {', '.join(sorted(said))}, and it was {ended}: {first.log.name}"]
