# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.soak`: migrate under traffic, inject a fault every few minutes, and roll back."""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import json
import math
import os
import random
import shutil
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from lab import chain, delay, execution, fleet
from lab.errors import LabError
from lab.settings import CHECKOUT, Host, from_environment
from lab.shell import exit_on_sigterm
from lab.soak import checks, picture, summary
from lab.soak.cluster import Cluster
from lab.soak.faults import FAULTS, Target, build_event, shuffle_forever
from lab.soak.observer import Observer
from lab.soak.record import Event, Record
from lab.testkit import alerts, front_ends, history, partial_faults, power
from lab.testkit.clients import Client
from lab.testkit.wallet import Wallet

_SETTLE_S = 15.0


class Soak:
    def __init__(self, cluster: Cluster, record: Record, options: argparse.Namespace) -> None:
        self._cluster, self._record, self._options, self._lab = cluster, record, options, cluster.lab
        self._client: Client | Wallet
        sequencer, tls_port = self._lab.hosts[0], front_ends.HOST_PORT
        if record.is_evm:
            self._client = Wallet(self._lab, sequencer, options.rate, tls_port=tls_port)
        else:
            # Each block that changes the state of testapp makes all later headers longer, by gigabytes an hour.
            self._client = Client(self._lab, sequencer, options.rate, tls_port=tls_port, changes_state=False)
        self._observer = Observer(self._lab, record, self._client)
        purposes, rng = options.ports or list(partial_faults.member_ports(self._lab)), random.Random(options.seed)
        self._purposes = {kind: shuffle_forever(purposes, rng) for kind, fault in FAULTS.items() if fault.closes_port}

    def run(self, directory: Path) -> None:
        cluster, observer, sequencer = self._cluster, self._observer, self._lab.hosts[0]
        with delay.between_hosts(self._lab, self._options.rtt_ms / 2000), observer.running():
            with self._sending():
                migration = self._run_playbook("migration")
                if isinstance(self._client, Wallet):
                    cluster.route_nginx_through_proxy()
                    self._client.wait_for_delivery()
                cluster.start_full_node()
                with alerts.run_prometheus(self._lab, directory, cluster.write_prometheus_config()) as prometheus:
                    observer.prometheus = prometheus
                    try:
                        self._recover(migration)
                        self._inject_faults()
                    finally:
                        observer.prometheus = None
                self._record.problems += [f"{name} does not prune" for name in cluster.list_unpruned()]
                cluster.run("verify", "--tags", "verify")
                self._move_client(sequencer)
                print(self._run_playbook("rollback", "--tags", "rollback"), flush=True)
            # If a served block was lost, its height has been signed again by then.
            history.wait_for_height(self._lab, max(observer.ledger.published) + 1, [sequencer, self._lab.hosts[3]])

    @contextlib.contextmanager
    def _sending(self) -> Iterator[None]:
        try:
            with self._client:
                yield
                if isinstance(self._client, Wallet):
                    self._client.wait_for_delivery()
                    self._client.stop_sending()
                    time.sleep(_SETTLE_S)  # its filter and its subscription keep running
        finally:
            time.sleep(_SETTLE_S)  # also after an error, or the last transactions would count as lost

    def _move_client(self, host: Host) -> None:
        """Act as a load balancer. A wallet stays with its member."""
        if not isinstance(self._client, Wallet):
            self._client.move_to(host)

    def _run_playbook(self, name: str, *arguments: str) -> Event:
        event = Event(name, time.time())
        self._record.events.append(event)
        try:
            self._cluster.run(name, *arguments)
        finally:
            event.ended_at = time.time()
        return event

    def _inject_faults(self) -> None:
        options, rng = self._options, random.Random(self._options.seed)
        began_at = time.time()
        end = math.inf if options.once else began_at + 60 * options.minutes
        for kind in options.faults if options.once else shuffle_forever(options.faults, rng):
            time.sleep(max(min(began_at + options.interval, end) - time.time(), 0))
            if (began_at := time.time()) >= end:
                return
            self._recover(self._inject(kind, rng))

    def _inject(self, kind: str, rng: random.Random) -> Event:
        fault, members = FAULTS[kind], self._cluster.members
        leader = power.wait_for_leader(members)
        wallet_host = self._lab.hosts[0] if self._record.is_evm else None
        followers = [host for host in members.hosts if host != leader]
        # A wallet hardly notices a fault of another follower.
        follower = wallet_host if wallet_host in followers else rng.choice(followers)
        is_at_leader = fault.is_partial or rng.random() < self._options.leader_share
        victim, other = (leader, follower) if is_at_leader else (follower, leader)
        purpose = next(self._purposes[kind]) if fault.closes_port else None
        target = Target(self._lab, members.hosts, leader, victim, other, purpose)
        self._move_client(victim if fault.is_harmless else other)
        time.sleep(1 + rng.random())
        event = build_event(kind, target, time.time(), wallet_host)
        self._record.events.append(event)
        with fault.inject(target):
            time.sleep(rng.choice(fault.durations_s))
            if fault.is_harmless and power.wait_for_leader(members) != leader:
                self._record.problems.append(f"the leader changed during a {kind}")
            if fault.remedied_reason:
                self._cluster.follow_remedy(fault.remedied_reason, victim)
        event.ended_at = time.time()
        return event

    def _recover(self, event: Event) -> None:
        try:
            self._cluster.wait_until_healthy(event)
        finally:
            print(f"{time.strftime('%T', time.localtime(event.began_at))} {event}", flush=True)
        self._observer.ledger.read_logs(self._cluster.members.hosts)


def _parse(argv: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m lab.soak", description=__doc__)
    parser.add_argument("--minutes", type=float, default=60, help="how long to inject faults (MINUTES)")
    parser.add_argument("--interval", type=float, default=180, help="min seconds from one fault to the next")
    is_evm = execution.IS_RETH or execution.is_enabled()
    faults = [kind for kind, fault in FAULTS.items() if is_evm or not fault.kills_client]
    parser.add_argument("--faults", nargs="+", choices=faults, default=faults)
    parser.add_argument("--once", action="store_true", help="inject --faults in their order, and ignore --minutes")
    ports = ["raft", "p2p", "watch", "client", *(["execution"] if is_evm else [])]
    parser.add_argument("--ports", nargs="+", choices=ports, help="the ports to close, in turn; default: all")
    parser.add_argument("--leader-share", type=float, default=0.7, help="the share of faults that hit the leader")
    parser.add_argument("--block-ms", type=int, default=250, help="the chain's block time (BLOCK_MS)")
    parser.add_argument("--rtt-ms", type=float, default=10)
    parser.add_argument("--rate", type=float, default=5, help="transactions per second; a wallet waits for each")
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args(argv)
    if not os.environ.get("EVNODE_BINARY") or not os.environ.get("DA_COMMAND"):
        parser.error("set EVNODE_BINARY and DA_COMMAND, because the stand-ins neither prune nor publish blocks")
    return options


def main(argv: Sequence[str] | None = None) -> int:
    """Return 0 if the checks have found no problem."""
    options = _parse(argv)
    os.environ.update(LAB_HOSTS="5", LAB_DISK="loop", LAB_PACKAGES="nginx-light")
    if execution.IS_RETH:
        os.environ.setdefault("LAB_EXECUTION", "geth on node-1")
    lab, record = from_environment(), Record(execution.is_enabled())
    directory = CHECKOUT / "build" / "soak" / lab.name
    shutil.rmtree(directory, ignore_errors=True)
    exit_on_sigterm()
    sys.setswitchinterval(0.001)  # a thread of this process forwards the delayed packets
    with fleet.temporary(lab):
        cluster = Cluster(lab, directory, options.block_ms)
        try:
            Soak(cluster, record, options).run(directory)
        except LabError as error:
            record.problems.append(str(error))
        finally:
            (directory / "record.json").write_text(json.dumps(dataclasses.asdict(record)), encoding="utf-8")
            cluster.save_journals()
    conditions = f"{options.block_ms} ms blocks, {options.rtt_ms:g} ms RTT, {options.rate:g} transactions a second"
    picture.draw(record, f"{chain.binary(lab).name}: {conditions}", directory / "soak.png")
    failed, lost = sum(bool(each.error) for each in record.requests), sum(each.is_lost for each in record.requests)
    print(f"{len(record.block_times)} blocks; {len(record.requests)} requests, {failed} failed, {lost} lost")
    print(summary.format_table(record))
    problems = checks.find_problems(record)
    print(*(f"PROBLEM: {problem}" for problem in problems), f"The picture and the logs are in {directory}", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
