# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole migration, with transactions coming in all the time: what it changes, what it does not, what it tells."""

from __future__ import annotations

import base64
import contextlib
import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import pytest
import yaml

from lab import chain, fleet, machine, traffic
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import fence, history, leaks
from lab.testkit.disk import Baseline
from lab.testkit.playbook import Controller, Outcome

HOSTS = 3
# One scenario pays for every fsync, as a production host does.
VOLATILE = False
# ev-node's own test application writes all of its state into every block, so more makes stores of gigabytes.
RATE = 5.0
# What the operator of this chain has set, beside what its node needs.
OPERATORS_OWN: dict[str, dict[str, Any]] = {"instrumentation": {"max_open_connections": 7}, "log": {"level": "debug"}}
COORDINATORS_STORY = ("sealed", "handover_open", "armed", "frozen", "committed", "handover_closed")
JOINERS_STORY = ("sealed", "handover_open", "holding", "committed", "handover_closed", "settled")


@dataclass(frozen=True)
class Migration:
    """The run that this scenario is about, and what was watched meanwhile."""

    outcome: Outcome
    first: int
    """Height when the sender of transactions had started."""
    needles: leaks.SecretScanner
    sampler: leaks.Sampler
    frozen_at: float
    n: int
    hash: str


@pytest.fixture(scope="module")
def sending(lab: Settings) -> Iterator[int]:
    """Transactions to node-1 from now on; the height at which that began."""
    host = lab.hosts[0]
    config = machine.root(host) / lab.layout.home.lstrip("/") / "config" / "evnode.yaml"
    settings = {f"{section}.{key}": value for section, own in OPERATORS_OWN.items() for key, value in own.items()}
    config.write_text(chain.edit_yaml(config.read_text(encoding="utf-8"), settings), encoding="utf-8")
    before = history.height(lab, host) or 0
    machine.execute(host, ["systemctl", "restart", f"{lab.layout.unit}.service"])
    height = chain.wait_for_blocks(lab, host, above=before + 1)
    traffic.start(lab, host.name, RATE)
    yield height
    traffic.stop(lab)


@pytest.fixture(scope="module")
def rehearsed(lab: Settings, controller: Controller, sending: int) -> tuple[Outcome, list[str]]:
    """`--check --diff`, and what it changed."""
    before = Baseline(lab)
    outcome = controller.run("check", "--check", "--diff")
    return outcome, before.changes()


@pytest.fixture(scope="module")
def migration(lab: Settings, controller: Controller, sending: int, rehearsed: tuple[Outcome, list[str]]) -> Migration:
    """The migration, at the wordiest, with every process watched."""
    needles = leaks.SecretScanner(leaks.secrets_of(lab))
    with leaks.Sampler(needles, [controller.home, controller.tmp]) as sampler:
        outcome = controller.run("migrate", "-vvv")
    assert outcome.code == 0, outcome.errors()
    host = lab.hosts[0]
    receipt = history.receipt(lab, host)
    (frozen,) = [entry for entry in history.journal(lab, host, run=receipt["run"]) if entry["event"] == "frozen"]
    at = datetime.fromisoformat(frozen["at"]).timestamp()
    history.wait_for_height(lab, receipt["n"] + 3)
    return Migration(outcome, sending, needles, sampler, at, receipt["n"], receipt["hash"])


def test_a_rehearsal_changes_nothing_and_foretells(rehearsed: tuple[Outcome, list[str]]) -> None:
    outcome, changes = rehearsed
    assert outcome.code == 0, outcome.errors()
    assert changes == []
    assert "Cutover: stop" in outcome.text
    assert outcome.count("changed") > 0
    for foretold in ("raft_addr:", "AssertPathExists", "Add a systemd drop-in", "Rollback removes this file"):
        assert foretold in outcome.text


def test_all_members_go_on_at_the_next_block(lab: Settings, migration: Migration) -> None:
    assert history.cluster_problems(lab, migration.n, migration.hash) == []


def test_the_report_shows_the_handover(controller: Controller, migration: Migration) -> None:
    reports = {path: json.loads(path.read_text(encoding="utf-8")) for path in controller.reports.glob("*.json")}
    (path,) = [path for path, report in reports.items() if report["handovers"]]
    page = path.with_suffix(".html").read_text(encoding="utf-8")
    sections = re.findall(r'<section (?:id|class)="(\w+)', page)
    assert {"handover", "members", "stages", "trips", "plan", "next"} <= set(sections)
    # The page needs nothing from elsewhere.
    assert re.findall(r"(?:src=|url\(|@import|<link|<script)[^>]*", page) == []


def test_the_chain_did_not_pause_before_the_cutover(
    lab: Settings, migration: Migration, note: Callable[[str], None]
) -> None:
    blocks = history.blocks(lab, lab.hosts[0], migration.first, migration.n + 1)
    *before, pause = history.gaps_s(blocks)
    assert len(before) > 10
    # A block carries the time at which it was begun, so the stop right after block N does not count.
    assert history.count_stops(lab, lab.hosts[0], (blocks[0], blocks[-2])) == 0
    assert history.count_stops(lab, lab.hosts[0], (blocks[0], blocks[-1])) == 1
    assert f"Downtime: {pause:.1f} s" in migration.outcome.text
    note(f"block {migration.n} to {migration.n + 1}: {pause:.3f} s; longest before: {max(before):.3f} s")
    note(f"whole run at -vvv: {migration.outcome.seconds:.0f} s")


def test_the_journals_tell_the_story(lab: Settings, migration: Migration) -> None:
    for host in lab.hosts:
        wanted = COORDINATORS_STORY if host == lab.hosts[0] else JOINERS_STORY
        told = iter(history.events(lab, host))
        assert [event for event in wanted if event not in told] == [], f"{host.name}: {history.events(lab, host)}"
        for entry in history.journal(lab, host):
            if entry["event"] in ("frozen", "holding", "committed"):
                assert (entry["n"], entry["hash"]) == (migration.n, migration.hash), host.name


def test_the_services_of_members_raise_no_alarm(lab: Settings, migration: Migration) -> None:
    for host in lab.hosts:
        units = [f"--unit=evnode-{service}-{lab.layout.unit}.service" for service in ("guard", "watch")]
        said = machine.execute(host, ["journalctl", "--output=cat", "--no-pager", *units]).stdout
        assert "Started" in said, host.name
        assert "ALERT" not in said, f"{host.name}: {said}"


def test_units_start_at_boot(lab: Settings, migration: Migration, hosts: dict[str, Any]) -> None:
    layout = lab.layout
    keys = [f"{layout.home}/{name}" for name in ("passphrase", "config/signer.json", "config/node_key.json")]

    def check(own: Host) -> None:
        host = hosts[own.name]
        service = host.service(layout.unit)
        assert service.is_enabled and service.is_running, own.name
        shown = host.check_output(f"stat --format='%a %U %G' {' '.join(keys)}").splitlines()
        assert shown == [f"600 {layout.user} {layout.group}"] * len(keys), own.name

    fleet.run_on_each(lab.hosts, check)


def test_the_operators_settings_stay(lab: Settings, migration: Migration) -> None:
    state = machine.root(lab.hosts[0]) / f"var/lib/evnode-ha/{lab.layout.unit}"
    original = yaml.safe_load((state / "original" / "evnode.yaml").read_text(encoding="utf-8"))
    # What a cluster has to have its own way.
    theirs = {"raft", "p2p.peers", "node.aggregator", "db_path"}
    for host in lab.hosts:
        text = machine.execute(host, ["cat", f"{lab.layout.home}/config/evnode.yaml"]).stdout
        merged = yaml.safe_load(text)
        for section, values in original.items():
            if section in theirs:
                continue
            if not isinstance(values, dict):
                assert merged[section] == values, f"{host.name}: {section}"
                continue
            for key, value in values.items():
                if not {section, f"{section}.{key}"} & theirs:
                    assert merged[section][key] == value, f"{host.name}: {section}.{key}"
        assert merged["instrumentation"]["max_open_connections"] == 7
        number = lab.hosts.index(host) + 1
        assert merged["raft"]["raft_addr"] == f"{host.address}:{lab.layout.ports['raft']}"
        assert merged["raft"]["node_id"] == f"node-{number}"
        assert len(merged["p2p"]["peers"].split(",")) == len(lab.hosts) - 1


def test_every_transaction_is_there_once(lab: Settings, migration: Migration, note: Callable[[str], None]) -> None:
    traffic.stop(lab)
    verdict = traffic.check(lab, "node-1")
    first_block = history.blocks(lab, lab.hosts[0], migration.n + 1, migration.n + 1)[0].time_ns / 1e9
    assert verdict.accepted > 100
    assert verdict.duplicate == []
    # What a node has accepted and not yet asked its application for is lost when it stops: ev-node's own limit.
    scrape_interval, block_time = 1.0, 1.0
    earliest = migration.frozen_at - scrape_interval - 2 * block_time
    stray = [attempt for attempt in verdict.missing if not earliest <= attempt.at <= first_block]
    assert stray == []
    note(
        f"transactions: {verdict.accepted} accepted, {verdict.once} in the chain once, {len(verdict.missing)} accepted "
        f"in the last moments before the stop and lost, {verdict.refused} refused, {verdict.unknown} without an answer"
    )


def test_the_plain_command_replaces_an_earlier_drop_in_and_starts_a_member_that_is_down(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    """No other member is restarted."""
    unit, down = f"{lab.layout.unit}.service", lab.hosts[-1]
    path = machine.root(lab.hosts[0]) / f"etc/systemd/system/{unit}.d/zz-evnode-ha.conf"
    today = path.read_text(encoding="utf-8")
    # Version 1.0.0 ran a shell as root there.
    path.write_text(re.sub("^ExecStartPre=/bin/sh", "ExecStartPre=+/bin/sh", today, flags=re.M), encoding="utf-8")
    assert path.read_text(encoding="utf-8") != today

    def starts() -> list[str]:
        asked = ["systemctl", "show", "--property=InvocationID", unit]
        return [machine.execute(host, asked).stdout for host in lab.hosts if host != down]

    machine.execute(lab.hosts[0], ["systemctl", "daemon-reload"])
    machine.execute(down, ["systemctl", "stop", unit])
    before = starts()
    outcome = controller.run("plain")
    assert outcome.code == 0, outcome.errors()
    assert path.read_text(encoding="utf-8") == today
    assert starts() == before
    assert leftovers(lab) == ""
    history.wait_for_height(lab, (history.height(lab, lab.hosts[1]) or 0) + 2)


def test_a_second_run_changes_nothing(lab: Settings, controller: Controller, migration: Migration) -> None:
    before = Baseline(lab, stores=[host.name for host in lab.hosts], ignore=[f"{lab.layout.home.lstrip('/')}/raft/*"])
    outcome = controller.run("again")
    assert outcome.code == 0, outcome.errors()
    assert outcome.count("changed") == 0
    assert "Already migrated" in outcome.text
    assert before.changes() == []


@pytest.mark.parametrize("way", fence.COMEBACKS, ids=lambda way: way.name)
def test_the_old_sequencer_comes_back_as_a_member_or_not_at_all(
    lab: Settings, migration: Migration, way: fence.Comeback, note: Callable[[str], None]
) -> None:
    note(f"{way.name}: {fence.attempt(lab, lab.hosts[0], way)}")


def test_after_all_that_there_is_one_history(lab: Settings, migration: Migration) -> None:
    tip = max(height for peer in lab.hosts[1:] if (height := history.height(lab, peer)) is not None)
    history.wait_for_height(lab, tip + 3, timeout=60)
    assert history.disagreements(lab, migration.n, tip + 3) == []
    assert history.find_double_signing(lab) == []
    assert leftovers(lab) == ""


def leftovers(lab: Settings) -> str:
    """What systemd says of changes that were not taken back."""
    unit = f"{lab.layout.unit}.service"
    asked = ["systemctl", "show", "--property=DropInPaths,NeedDaemonReload,UnitFileState", unit]
    shown = machine.execute(lab.hosts[0], asked).stdout
    wanted = {
        f"DropInPaths=/etc/systemd/system/{unit}.d/zz-evnode-ha.conf",
        "NeedDaemonReload=no",
        "UnitFileState=enabled",
    }
    return "" if set(shown.split("\n")) >= wanted else shown


def test_a_writer_beside_the_unit_is_named(lab: Settings, controller: Controller, migration: Migration) -> None:
    """No file keeps root from starting the program with a home of its own: what cannot be prevented is seen."""
    with fence.run_second_sequencer(lab, lab.hosts[0]):
        shown = controller.run("status", "--tags", "status")
        judged = controller.run("verify", "--tags", "verify")
    for words in ("node-1: SPLIT BRAIN: a sequencer", "Health: down.", "by-hand.service", "home /run/copy"):
        assert words in shown.text
    for host in lab.hosts:
        assert re.search(rf"{host.name} +(leader|follower) +[0-9]+", shown.text), shown.text
    assert (shown.code, shown.count("changed"), judged.count("changed")) == (2, 0, 0)
    assert judged.code != 0 and "second-node" in judged.text


@contextlib.contextmanager
def without_ssh(host: Host) -> Iterator[None]:
    """A member that nobody can log in to."""
    machine.execute(host, ["systemctl", "stop", "ssh.service"])
    machine.execute(host, ["pkill", "sshd"], check=False)
    try:
        yield
    finally:
        machine.execute(host, ["systemctl", "start", "ssh.service"])


def test_status_shows_the_others_while_the_host_of_old_is_away(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    with without_ssh(lab.hosts[0]):
        shown = controller.run("away", "--tags", "status")
        refused = controller.run("away-back", "--tags", "rollback")
    assert refused.code != 0
    said = "node-1 is not known to run as the sequencer.*was unreachable.*Nothing was changed"
    assert re.search(said, refused.text), refused.tail()
    assert (shown.code, shown.count("changed")) == (0, 0), shown.tail()
    assert "node-1 could not be queried: ssh: connect to host" in shown.text and "Health: degraded." in shown.text
    for host in lab.hosts[1:]:
        assert re.search(rf"{host.name} +(leader|follower) +[0-9]+", shown.text), shown.text


def test_a_way_back_is_refused_while_a_member_may_hold_blocks_that_no_other_has(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    raft = f"{lab.layout.home.lstrip('/')}/raft/*"
    with without_ssh(lab.hosts[-1]):
        before = Baseline(lab, stores=[host.name for host in lab.hosts], ignore=[raft])
        outcome = controller.run("refused", "--tags", "rollback")
        assert before.changes() == []
    assert outcome.code != 0
    reason = f"may have blocks that no other member has: {lab.hosts[-1].name}.*evnode_rollback_trust"
    assert re.search(f"Cannot roll back.*{reason}.*Nothing was changed", outcome.text, re.DOTALL), outcome.tail()
    history.wait_for_height(lab, (history.height(lab, lab.hosts[1]) or 0) + 2)


def test_the_way_back_keeps_every_block(
    lab: Settings, controller: Controller, migration: Migration, note: Callable[[str], None]
) -> None:
    before = Baseline(lab, stores=[host.name for host in lab.hosts], ignore=[f"{lab.layout.home.lstrip('/')}/raft/*"])
    foretold = controller.run("back-foretold", "--tags", "rollback", "--check")
    assert foretold.code == 0, foretold.errors()
    assert "node-1 will continue as the single sequencer. Expected downtime:" in foretold.text
    assert before.changes() == []
    tip = history.height(lab, lab.hosts[0])
    assert tip and tip > migration.n
    history.wait_for_height(lab, tip)
    made = history.blocks(lab, lab.hosts[0], 1, tip)
    outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert "The single sequencer is producing blocks on node-1." in outcome.text
    assert history.single_problems(lab, made, cluster=True) == []
    pause = history.max_block_gap_s(lab, lab.hosts[0], tip)
    note(f"rollback with blocks of the cluster: {pause:.3f} s without a block")


def test_the_search_for_secrets_finds(lab: Settings) -> None:
    decoy = "decoy-Jg4mXw81-not-a-secret"
    needles, host = leaks.SecretScanner({"decoy": decoy.encode()}), lab.hosts[2]
    encoded = base64.b64encode(f"in a longer text: {decoy}".encode()).decode()
    with leaks.Sampler(needles) as sampler:
        machine.execute(host, ["env", f"DECOY={encoded}", "sleep", "1"])
    assert {where for where, _name in sampler.found} == {"command line", "environment"}
    machine.execute(host, ["logger", "--journald"], stdin=f"MESSAGE={'x' * 4096}{decoy}\n")
    wait_for("the journal", lambda: None if needles.in_bytes(leaks.journal(host)) else "no entry", timeout=10)


def test_secrets_are_nowhere_else(
    lab: Settings, controller: Controller, migration: Migration, note: Callable[[str], None]
) -> None:
    """Late, so that the runs of this scenario are covered. What is allowed has to be found: the search itself works."""
    needles, sampler = migration.needles, migration.sampler
    home = lab.layout.home.lstrip("/")
    own = {lab.layout.passphrase_file.lstrip("/"), f"{home}/config/signer.json"}
    for host in lab.hosts:
        assert set(needles.in_directory(host.upper)) == own, host.name
        assert needles.in_directory(machine.root(host) / "run") == {}, host.name
        assert needles.in_directory(machine.root(host) / "tmp") == {}, host.name
        assert needles.in_bytes(leaks.journal(host)) == set(), host.name
    assert needles.in_directory(controller.directory) == {}
    assert dict(sampler.found) == {}
    assert sampler.rounds > 100 and sampler.processes > 300
    note(f"secrets: {sampler.processes} processes looked at in {sampler.rounds} rounds, {len(needles.patterns)} forms")


def test_what_the_joiners_were_given_can_be_taken_away(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    outcome = controller.run("removed", "--tags", "remove")
    assert outcome.code == 0, outcome.errors()
    for host in lab.hosts[1:]:
        assert migration.needles.in_directory(host.upper) == {}, host.name
        unit = f"{lab.layout.unit}.service"
        shown = machine.execute(host, ["systemctl", "show", "--property=LoadState,ActiveState", unit]).stdout
        assert shown.split() == ["LoadState=not-found", "ActiveState=inactive"], host.name
    tip = history.height(lab, lab.hosts[0])
    assert tip
    history.wait_for_height(lab, tip + 2, lab.hosts[:1])
    assert controller.run("nothing-left", "--tags", "remove").count("changed") == 0
