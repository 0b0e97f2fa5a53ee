# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.chaos.stalls`: freeze each member's node briefly, soon after the commit of a cutover.

All stages before the handover run once. Each case starts from a snapshot of that state, and runs the handover role with
the facts and decisions of that run.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from itertools import product
from typing import NamedTuple

import yaml

from lab import chain, fleet
from lab.chaos.faults import freeze_node
from lab.chaos.runner import RUN, ChaosRunner, repeat
from lab.errors import LabError
from lab.settings import CHECKOUT, from_environment
from lab.shell import wait_for
from lab.testkit import history
from lab.testkit.playbook import Controller

OUTPUT_DIR = CHECKOUT / "build" / "stalls"
STALLS_S = (0.4, 1.0)
DELAYS_S = (0.2, 0.6, 1.1, 2.0, 4.0)
"""Seconds after the commit, when a member starts, votes, follows, applies the first block, and runs normally."""
KEEP_LOGS_ABOVE_S = 5.0
"""Logs are kept if the downtime is longer than this."""
READY = "ready"
"""The snapshot of the hosts right before the handover."""
_ROLE = "evnode.sequencer_ha.raft_bootstrap"
_DECIDED = ("discovery_chain", "discovery_run_key", "discovery_handover_key")


class Stall(NamedTuple):
    """A cutover in which one member's node was frozen, its downtime, and any problems."""

    victim: str
    stall_s: float
    after_s: float
    downtime_s: float
    seconds: float
    problems: Sequence[str]

    def __str__(self) -> str:
        what = f"{self.victim} still for {self.stall_s:.1f} s, {self.after_s:.1f} s after the commit"
        return f"{what}: downtime {self.downtime_s:5.2f} s, {self.seconds:.0f} s, {'; '.join(self.problems) or 'ok'}"


def _controller_for(runner: ChaosRunner, name: str, *plays: object) -> Controller:
    """Return a controller whose playbook consists of these plays."""
    playbook = runner.directory / f"{name}.yml"
    playbook.write_text(yaml.safe_dump(list(plays), sort_keys=False), encoding="utf-8")
    return Controller(runner.lab, runner.directory / name, playbook=str(playbook))


def _play_with(*tasks: object) -> dict[str, object]:
    return {"hosts": "evnode_members", "gather_facts": False, "become": True, "tasks": tasks}


def prepare(runner: ChaosRunner) -> None:
    """Create a chain, run all stages before the handover, and save the hosts and the run's decisions."""
    fleet.down(runner.lab)
    chain.up(runner.lab)
    save = {
        "copy": {"content": "{{ decided | to_json }}", "dest": str(runner.directory / "decided.json")},
        "vars": {"decided": {name: f"{{{{ {name} }}}}" for name in _DECIDED}},
        "delegate_to": "localhost",
        "run_once": True,
        "become": False,
    }
    controller = _controller_for(
        runner,
        "prepare",
        {"import_playbook": str(runner.lab.checkout / "migrate.yml")},
        _play_with({"include_role": {"name": _ROLE, "tasks_from": "prepare"}}, save),
    )
    outcome = controller.run("prepare", *RUN["single"])
    if outcome.code != 0:
        raise LabError(f"the hosts could not be made ready: {outcome.errors()}")
    runner.save_snapshot(READY)


@contextlib.contextmanager
def cpu_load(loops: int) -> Iterator[None]:
    """Load the lab machine's CPUs. Each loop has its own session, and so gets the same CPU share as a service."""
    workers = [subprocess.Popen(["sh", "-c", "while :; do :; done"], start_new_session=True) for _loop in range(loops)]
    try:
        yield
    finally:
        for process in workers:
            process.kill()
        for process in workers:
            process.wait()


def cut_over(runner: ChaosRunner, number: int, victim: str, stall_s: float, after_s: float, loops: int = 0) -> Stall:
    """Cut over from the prepared hosts, with one stall. A duration of 0 s means no stall."""
    begin = time.monotonic()
    lab, problems = runner.lab, []
    runner.start_from(READY)
    before = runner.all_blocks()[-1].height
    first, host = lab.hosts[0], lab.host(victim)
    controller = _controller_for(runner, "cutover", _play_with({"include_role": {"name": _ROLE}}))
    options = {"ansible_python_interpreter": "/usr/bin/python3", "evnode_intake_ports": [lab.layout.ports["app"]]}
    arguments = ("-e", json.dumps(options), "-e", f"@{runner.directory / 'decided.json'}")
    name = f"{number}-{victim}-{stall_s}-{after_s}"
    with cpu_load(loops), controller.start(name, arguments) as run:

        def uncommitted() -> str | None:
            return None if history.mode(lab, first) == "raft" or run.has_exited() else "no commit"

        wait_for("the commit", uncommitted, timeout=120, interval=0.002)
        time.sleep(after_s)
        if stall_s:
            freeze_node(lab, host, stall_s)
        outcome = run.wait()
        if outcome.code != 0:
            problems.append(outcome.errors(6))
        else:
            receipt = history.receipt(lab, first)
            before = receipt["n"]  # excludes the downtime of the restore
            problems += history.cluster_problems(lab, before, receipt["hash"])
    problems += history.find_double_signing(lab)
    downtime = history.max_block_gap_s(lab, lab.hosts[1], before)
    if problems or downtime > KEEP_LOGS_ABOVE_S:
        runner.keep_logs(name)
    return Stall(victim, stall_s, after_s, downtime, time.monotonic() - begin, problems)


def _balanced(
    victims: Sequence[str], stalls: Sequence[float], delays: Sequence[float]
) -> Iterator[tuple[str, float, float]]:
    """Yield all cases, ordered so that both halves have every victim, duration and delay equally often if possible."""
    combinations = list(product(range(len(delays)), range(len(victims)), range(len(stalls))))
    for half in (0, 1):
        for delay, victim, stall in combinations:
            if (delay + victim + stall) % 2 == half:
                yield victims[victim], stalls[stall], delays[delay]


def main(argv: Sequence[str] | None = None) -> int:
    """Stall every member at every delay, and return 0 if every cutover ended in one healthy cluster."""
    parser = argparse.ArgumentParser(prog="python -m lab.chaos.stalls", description=__doc__)
    parser.add_argument("--victims", default="", help="hosts, default: all")
    parser.add_argument("--stalls", default=",".join(map(str, STALLS_S)), help="seconds; 0 for none")
    parser.add_argument("--moments", default=",".join(map(str, DELAYS_S)), help="seconds after the commit")
    parser.add_argument("--loops", type=int, default=0, help="busy loops on the lab machine during each cutover")
    parser.add_argument("--skip", type=int, default=0, help="number of initial cases to move to the end")
    options = parser.parse_args(argv)
    victims = options.victims.split(",") if options.victims else [host.name for host in from_environment().hosts]
    stalls, delays = ([float(word) for word in words.split(",")] for words in (options.stalls, options.moments))
    cases = [*_balanced(victims, stalls, delays)]
    cases = cases[options.skip :] + cases[: options.skip]

    def case(runner: ChaosRunner, number: int) -> Stall:
        return cut_over(runner, number, *cases[number - 1], options.loops)

    results = repeat(OUTPUT_DIR, prepare, len(cases), case)
    failed = sum(1 for stall in results if stall.problems)
    longest = max(stall.downtime_s for stall in results)
    print(f"{len(results)} cutovers with a stall, {failed} not ok; longest pause {longest:.2f} s")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
