# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.bench_recovery`: measure how long an operator waits for `status` and `repair` on a stopped chain.

Of three members, the leader's host is dead and drops all packets, and a follower's node is stopped.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from lab import bench, fleet, machine, network
from lab.errors import LabError
from lab.settings import Host, Settings, from_environment
from lab.testkit import history
from lab.testkit.playbook import Controller

OUTPUT_DIR = bench.OUTPUT_DIR / "recovery"
# An operator arrives after an alert, when the third member has long given up its search for a leader.
_ALERT_DELAY_S = 30


def measure_next_block(lab: Settings, controller: Controller, survivor: Host, height: int) -> dict[str, float]:
    """Run `repair`, and return the time until the first new block above `height`, and until the run has ended."""
    typed_ns = time.time_ns()
    outcome = controller.run("repair", "--tags", "repair")
    blocks = history.blocks(lab, survivor, height, history.height(lab, survivor) or 0)
    new = [block.time_ns for block in blocks if block.time_ns > typed_ns]
    if not new:
        raise LabError(f"there is no block after repair: {outcome.errors(6)}")
    return {"repair, next block": (new[0] - typed_ns) / 1e9, "repair": outcome.seconds}


def measure_outage(lab: Settings, controller: Controller) -> dict[str, float]:
    """Stop the chain, time both commands, and restore the cluster. Raise LabError if it is then inconsistent."""
    dead = lab.host(history.leaders(lab)[0])
    stopped, survivor = (host for host in lab.hosts if host != dead)
    height = history.height(lab, survivor) or 1
    with network.dropping_packets(lab, dead):
        machine.power_cut(dead)
        history.wait_for_height(lab, height + 5, [stopped, survivor])
        machine.execute(stopped, ["systemctl", "stop", lab.layout.unit], timeout=120)
        fleet.close_ssh(lab)
        time.sleep(_ALERT_DELAY_S)
        status = controller.run_status()
        if status.health["state"] != "down":
            raise LabError(f"status did not report the outage: {status.health['summary']}")
        seconds = {"status": status.outcome.seconds, **measure_next_block(lab, controller, survivor, height)}
    fleet.power_on(lab, [dead])
    history.wait_for_height(lab, (history.height(lab, survivor) or 0) + 15, timeout=180)
    receipt = history.receipt(lab, lab.hosts[0])
    if problems := history.cluster_problems(lab, receipt["n"], receipt["hash"]):
        raise LabError("; ".join(problems))
    return seconds


def measure(lab: Settings, name: str, source: Path, runs: int) -> list[dict[str, float]]:
    """Migrate a new chain with the collection in `source`, and measure one outage after another."""
    controller = bench.start_chain(lab, source, OUTPUT_DIR / name)
    migration = controller.run("migration")
    if migration.code:
        raise LabError(migration.errors(6))
    results = []
    for turn in range(1, runs + 1):
        results.append(measure_outage(lab, controller))
        print(f"{turn} {name}: {bench.format_run(results[-1])}", flush=True)
    return results


def main(argv: Sequence[str] | None = None) -> int:
    """Return 0 if the chain has resumed after every outage."""
    parser = argparse.ArgumentParser(prog="python -m lab.bench_recovery", description=__doc__)
    parser.add_argument("--runs", type=int, default=5, help="number of outages (N)")
    parser.add_argument("--against", default="", help="a commit to compare with (AGAINST)")
    options = parser.parse_args(argv)
    try:
        sources = bench.find_sources(options.against)
        lab = from_environment()
        with fleet.exclusive(lab), fleet.temporary(lab):
            runs = {name: measure(lab, name, source, options.runs) for name, source in sources.items()}
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 2
    print(f"\n{bench.table(runs)}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
