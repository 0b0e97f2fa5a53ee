# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""`python -m lab.bench_clients`: measure what a client of the proxy sees during each operation, and the proxy's cost.

On an EVM chain, a fourth host is a full node that also gets transactions.
"""

from __future__ import annotations

import argparse
import contextlib
import http.client
import itertools
import re
import shutil
import statistics
import sys
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor

import yaml

from lab import chain, execution, fleet, full_node, machine, network
from lab.errors import LabError
from lab.settings import CHECKOUT, Host, Settings, from_environment
from lab.testkit import history, power
from lab.testkit.clients import Client, client_port, cut_power, without_first_reset
from lab.testkit.playbook import Controller

OUTPUT_DIR = CHECKOUT / "build" / "bench" / "clients"
_LOAD_S, _CONNECTIONS = 3.0, 8
_LEADS_PER_RUN = 2  # the wait depends on the phase of the DA submissions, which changes with the leader


class Bench:
    def __init__(self, lab: Settings) -> None:
        self.lab, self.members, self.failed = lab, list(lab.hosts[:3]), 0
        self.waits: dict[str, list[float]] = defaultdict(list)
        self.controller = Controller(lab, OUTPUT_DIR)
        self.controller.inventory.write_text(yaml.safe_dump(fleet.inventory(lab, self.members)), encoding="utf-8")

    def run(self, name: str, *arguments: str) -> str:
        for _attempt in range(3):
            outcome = self.controller.run(name, *arguments)
            if "The rollback was not started" not in outcome.text:
                break
            print(f"{name}: the DA repair has to be repeated", flush=True)
        if outcome.code:
            raise LabError(f"{name}: {outcome.errors(12)}")
        return outcome.text

    def measure_planned(self, name: str, *arguments: str, calls_all: bool = False) -> None:
        """Send transactions during the whole run: to the sequencer's host, or to all members in turn."""
        host = self.members[0]
        before = history.height(self.lab, host) or 1
        targets = itertools.cycle(self.members if calls_all else [host])
        with Client(self.lab, host, choose_host=lambda: next(targets)) as client:
            health = re.findall(r"Health: (\w+)", self.run(name, *arguments))[-1]
        count = without_first_reset(client.count(), self.lab)
        self.failed += bool(count.errors or count.lost or count.twice)
        self.waits[name].append(count.longest_s)
        print(
            f"{name}: {count}, downtime {history.max_block_gap_s(self.lab, host, before):.1f} s, {health}", flush=True
        )

    def followers(self) -> list[Host]:
        leader = power.wait_for_leader(self.lab, self.members)
        return [host for host in self.members if host != leader]

    def measure_operations(self) -> None:
        for _lead in range(_LEADS_PER_RUN):
            successor = f"evnode_leader={self.followers()[0].name}"
            self.measure_planned("lead", "--tags", "lead", "-e", successor, calls_all=True)
        restart = ("--tags", "restart", "-e", "evnode_restart=all", "--skip-tags", "verify")
        self.measure_planned("restart", *restart, calls_all=True)
        for host in self.members:  # as if another version of the collection had written them
            root = machine.root(host)
            for path in (*root.glob("etc/systemd/system/evnode-[wg]*.service"), *root.glob("etc/evnode-proxy/*/*.cfg")):
                path.write_bytes(path.read_bytes() + b"\n")
        self.measure_planned("upgrade", "--skip-tags", "verify", calls_all=True)

    def print_waits(self) -> None:
        for name, waits in self.waits.items():
            median_s = statistics.median(waits)
            print(f"{name}: longest wait in {len(waits)} runs: median {median_s:.1f} s, max {max(waits):.1f} s")

    def measure_power_loss(self, outside: Host | None = None) -> None:
        others = self.followers()
        (leader,) = (host for host in self.members if host not in others)
        with Client(self.lab, outside or others[0]) as client:
            time.sleep(5)
            failed_at = time.time()
            with cut_power(self.lab, leader):
                power.wait_for_leader(self.lab, others)
        count = client.count(others[0])
        ages = [failed_at - each.at for each in (*count.errors, *count.lost)] or [0.0]
        print(f"power loss, client on {(outside or others[0]).name}: {count}", flush=True)
        print(f"  these were sent {min(ages):.1f} to {max(ages):.1f} s before the failure", flush=True)
        for _round in range(4):  # the chain grows while the member catches up
            history.wait_for_height(self.lab, history.height(self.lab, others[0]) or 1, [leader], timeout=900)
        self.run("lead-again", "--tags", "lead", "-e", f"evnode_leader={leader.name}")
        print(f"  after {leader.name} has led again: {client.count(leader)}", flush=True)

    def measure_full_node(self, host: Host) -> None:
        enodes = re.findall(r"enode://[\w@.:]+", self.run("status", "--tags", "status"))
        execution.install_with_peers(self.lab, host, enodes)
        full_node.start(self.lab, host, self.controller)
        history.wait_for_height(self.lab, history.height(self.lab, self.members[0]) or 1, [host], timeout=900)
        self.measure_power_loss(host)

    def measure_cost(self) -> None:
        """Members are exempt from the proxy, so a connection from a follower's network is a direct one."""
        leader, follower = power.wait_for_leader(self.lab, self.members), self.followers()[0]
        for name, source in (("direct", follower), ("proxy", None)):
            latency_ms = 1000 * statistics.median(self._time_requests(leader, source))
            with ThreadPoolExecutor(_CONNECTIONS) as pool:
                loads = [pool.submit(self._time_requests, leader, source) for _ in range(_CONNECTIONS)]
            rate = sum(len(load.result()) for load in loads) / _LOAD_S
            print(
                f"{name}: median {latency_ms:.2f} ms, {rate:.0f} requests/s on {_CONNECTIONS} connections", flush=True
            )

    def _time_requests(self, host: Host, source: Host | None) -> list[float]:
        seconds, end = [], time.monotonic() + _LOAD_S
        with (
            network.inside(source.netns_path) if source else contextlib.nullcontext(),
            contextlib.closing(http.client.HTTPConnection(host.address, client_port(self.lab), 30)) as connection,
        ):
            while (began := time.monotonic()) < end:
                connection.request("GET", "/")
                connection.getresponse().read()
                seconds.append(time.monotonic() - began)
        return seconds


def main() -> int:
    """Return 0 if no planned operation caused an error, or lost or repeated a transaction."""
    parser = argparse.ArgumentParser(prog="python -m lab.bench_clients", description=__doc__)
    parser.add_argument("--runs", type=int, default=5, help="how often to run each planned operation (N)")
    runs, lab = parser.parse_args().runs, from_environment()
    shutil.rmtree(OUTPUT_DIR, ignore_errors=True)
    with fleet.exclusive(lab), fleet.temporary(lab):
        try:
            fleet.down(lab)
            chain.up(lab)
            bench = Bench(lab)
            for turn in range(runs):
                bench.measure_planned("migration", "--skip-tags", "preflight,plan,verify")
                if turn == 0:  # while the chain is short, because geth replays it after a power loss
                    bench.measure_cost()
                    bench.measure_power_loss()
                    for host in lab.hosts[3:4] if execution.is_enabled() else ():
                        bench.measure_full_node(host)
                        machine.shutdown(host)
                bench.measure_operations()
                bench.measure_planned("rollback", "--tags", "rollback", "-e", "evnode_repair_da=true")
            bench.print_waits()
            return int(bench.failed > 0)
        except LabError as error:
            print(f"bench: {error}", file=sys.stderr)
            return 2


if __name__ == "__main__":
    sys.exit(main())
