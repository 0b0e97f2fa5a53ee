# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole migration under constant traffic: what it changes, what it leaves alone, and what it reports."""

from __future__ import annotations

import base64
import contextlib
import json
import os
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import pytest
import yaml

from lab import chain, fleet, machine
from lab.rpc import Block
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import archive, fence, history, leaks, power
from lab.testkit.clients import Client
from lab.testkit.disk import Baseline
from lab.testkit.playbook import Controller, Outcome

HOSTS = 3
BYTECODE = not os.environ.get("LAB_EXTENDED")  # an extended run loads the modules as a real host does
# In CI, installations and unit tests write to the same disk, so preflight would at times refuse it as too slow.
VOLATILE = not os.environ.get("LAB_EXTENDED")
# ev-node's test application writes its whole state into every block, so a higher rate creates gigabytes of data.
RATE = 5.0
# Settings of the operator, in addition to those that the node needs.
OPERATOR_SETTINGS: dict[str, dict[str, Any]] = {
    "instrumentation": {"max_open_connections": 7},
    "log": {"level": "debug"},
}
COORDINATOR_EVENTS = ("sealed", "handover_open", "armed", "frozen", "committed", "handover_closed")
JOINER_EVENTS = ("sealed", "handover_open", "holding", "committed", "handover_closed", "settled")


@dataclass(frozen=True)
class Migration:
    """The migration run of this scenario, and what was observed during it."""

    outcome: Outcome
    first: int
    """The height at which the traffic started."""
    scanner: leaks.SecretScanner
    sampler: leaks.Sampler
    frozen_at: float
    n: int
    hash: str


@dataclass(frozen=True)
class Rollback:
    """The rollback run, and the cluster's leader and blocks before it."""

    outcome: Outcome
    leader: Host
    blocks: list[Block]


@pytest.fixture(scope="module")
def client(lab: Settings) -> Client:
    return Client(lab, lab.hosts[0], RATE)


@pytest.fixture(scope="module")
def traffic_start(lab: Settings, client: Client) -> Iterator[int]:
    """Start sending transactions to node-1, and yield the height at which that began."""
    host = lab.hosts[0]
    config = machine.root(host) / lab.layout.home.lstrip("/") / "config" / "evnode.yaml"
    settings = {f"{section}.{key}": value for section, own in OPERATOR_SETTINGS.items() for key, value in own.items()}
    config.write_text(chain.edit_yaml(config.read_text(encoding="utf-8"), settings), encoding="utf-8")
    before = history.height(lab, host) or 0
    machine.execute(host, ["systemctl", "restart", f"{lab.layout.unit}.service"])
    height = chain.wait_for_blocks(lab, host, above=before + 1)
    with client:
        yield height


@pytest.fixture(scope="module")
def check_run(lab: Settings, controller: Controller, traffic_start: int) -> tuple[Outcome, list[str]]:
    """A run with `--check --diff`, and what it changed. Its test must come before the migration."""
    before = Baseline(lab)
    outcome = controller.run("check", "--check", "--diff")
    return outcome, before.changes()


@pytest.fixture(scope="module")
def migration(lab: Settings, controller: Controller, traffic_start: int) -> Migration:
    """The migration at maximum verbosity, with every process scanned for secrets."""
    scanner = leaks.SecretScanner(leaks.secrets_of(lab))
    with leaks.Sampler(scanner, [controller.home, controller.tmp]) as sampler:
        outcome = controller.run("migrate", "-vvv")
    assert outcome.code == 0, outcome.errors()
    host = lab.hosts[0]
    receipt = history.receipt(lab, host)
    (frozen,) = [entry for entry in history.journal(lab, host, run=receipt["run"]) if entry["event"] == "frozen"]
    at = datetime.fromisoformat(frozen["at"]).timestamp()
    history.wait_for_height(lab, receipt["n"] + 3)
    return Migration(outcome, traffic_start, scanner, sampler, at, receipt["n"], receipt["hash"])


def test_check_mode_changes_nothing_and_predicts_the_changes(check_run: tuple[Outcome, list[str]]) -> None:
    outcome, changes = check_run
    assert outcome.code == 0, outcome.errors()
    assert changes == []
    assert "Cutover: stop" in outcome.text
    assert outcome.count("changed") > 0
    for predicted in ("raft_addr:", "AssertPathExists", "Add a systemd drop-in", "Rollback removes this file"):
        assert predicted in outcome.text


@pytest.mark.quick
def test_cluster_continues_at_the_next_block(lab: Settings, migration: Migration) -> None:
    assert history.cluster_problems(lab, migration.n, migration.hash) == []


def test_an_existing_backup_job_still_saves_the_blocks(lab: Settings, migration: Migration) -> None:
    for host in lab.hosts:
        assert archive.missing_from_home(lab, host) == []
        # unsafe-clean stops at this file, also as root.
        first = f'cd {lab.layout.home}/data; rm -r "$(LC_ALL=C ls -A | head -n 1)"'
        assert "not permitted" in machine.execute(host, ["sh", "-c", first], check=False).stderr


def test_a_migration_ends_with_the_next_steps(migration: Migration) -> None:
    steps = migration.outcome.text.rpartition("Next steps:")[2]
    assert "backup jobs" not in steps
    assert "2. Protect node-2, node-3" in steps


def test_a_migration_and_status_need_few_module_calls(
    controller: Controller, migration: Migration, note: Callable[[str], None]
) -> None:
    """Run time follows the number of calls, which does not depend on the machine's load."""
    status = controller.run("healthy", "--tags", "status", "-vvv")
    assert status.code == 0, status.errors()
    assert len(status.module_calls()) == 3
    calls = migration.outcome.module_calls()
    # Both followers restart once. On a busy machine, one may also have missed the cutover, and is started for that.
    late_starts = max(calls.count("Start the member and wait for the sync") - 2, 0)
    assert 0 < len(calls) - late_starts <= 106
    note(f"module calls of the migration: {len(calls)}")


def test_the_report_shows_the_handover(controller: Controller, migration: Migration) -> None:
    reports = {path: json.loads(path.read_text(encoding="utf-8")) for path in controller.reports.glob("*.json")}
    (path,) = [path for path, report in reports.items() if report["handovers"]]
    page = path.with_suffix(".html").read_text(encoding="utf-8")
    sections = re.findall(r'<section (?:id|class)="(\w+)', page)
    assert {"handover", "members", "stages", "trips", "plan", "next"} <= set(sections)
    # The page loads no external resources.
    assert re.findall(r"(?:src=|url\(|@import|<link|<script)[^>]*", page) == []


def test_no_downtime_before_the_cutover(lab: Settings, migration: Migration, note: Callable[[str], None]) -> None:
    blocks = history.blocks(lab, lab.hosts[0], migration.first, migration.n + 1)
    *before, downtime = history.gaps_s(blocks)
    assert len(before) > 10
    # A block's timestamp is the time at which it was started, so the stop right after block N is not counted.
    assert history.count_stops(lab, lab.hosts[0], (blocks[0], blocks[-2])) == 0
    assert history.count_stops(lab, lab.hosts[0], (blocks[0], blocks[-1])) == 1
    assert f"Downtime: {downtime:.1f} s" in migration.outcome.text
    note(f"block {migration.n} to {migration.n + 1}: {downtime:.3f} s; longest before: {max(before):.3f} s")
    note(f"whole run at -vvv: {migration.outcome.seconds:.0f} s")


def test_journals_record_the_handover_in_order(lab: Settings, migration: Migration) -> None:
    for host in lab.hosts:
        expected = COORDINATOR_EVENTS if host == lab.hosts[0] else JOINER_EVENTS
        events = iter(history.events(lab, host))
        assert [event for event in expected if event not in events] == [], f"{host.name}: {history.events(lab, host)}"
        for entry in history.journal(lab, host):
            if entry["event"] in ("frozen", "holding", "committed"):
                assert (entry["n"], entry["hash"]) == (migration.n, migration.hash), host.name


def test_guard_and_watch_raise_no_alert(lab: Settings, migration: Migration) -> None:
    for host in lab.hosts:
        units = [f"--unit=evnode-{service}-{lab.layout.unit}.service" for service in ("guard", "watch")]
        log = machine.execute(host, ["journalctl", "--output=cat", "--no-pager", *units]).stdout
        assert "Started" in log, host.name
        assert "ALERT" not in log, f"{host.name}: {log}"


def test_units_start_at_boot(lab: Settings, migration: Migration, hosts: dict[str, Any]) -> None:
    layout = lab.layout
    keys = [f"{layout.home}/{name}" for name in ("passphrase", "config/signer.json", "config/node_key.json")]

    def check(own: Host) -> None:
        host = hosts[own.name]
        service = host.service(layout.unit)
        assert service.is_enabled and service.is_running, own.name
        output = host.check_output(f"stat --format='%a %U %G' {' '.join(keys)}").splitlines()
        assert output == [f"600 {layout.user} {layout.group}"] * len(keys), own.name

    fleet.run_on_each(lab.hosts, check)


def test_operator_settings_are_kept(lab: Settings, migration: Migration) -> None:
    state = machine.root(lab.hosts[0]) / f"var/lib/evnode-ha/{lab.layout.unit}"
    original = yaml.safe_load((state / "original" / "evnode.yaml").read_text(encoding="utf-8"))
    # The settings that the collection must control in a cluster.
    managed_keys = {"raft", "p2p.peers", "node.aggregator", "db_path"}
    for host in lab.hosts:
        text = machine.execute(host, ["cat", f"{lab.layout.home}/config/evnode.yaml"]).stdout
        merged = yaml.safe_load(text)
        merged["da"]["address"] = merged["da"]["address"].replace("//evnode-poll@", "//")
        for section, values in original.items():
            if section in managed_keys:
                continue
            if not isinstance(values, dict):
                assert merged[section] == values, f"{host.name}: {section}"
                continue
            for key, value in values.items():
                if not {section, f"{section}.{key}"} & managed_keys:
                    assert merged[section][key] == value, f"{host.name}: {section}.{key}"
        assert merged["instrumentation"]["max_open_connections"] == 7
        number = lab.hosts.index(host) + 1
        assert merged["raft"]["raft_addr"] == f"{host.address}:{lab.layout.ports['raft']}"
        assert merged["raft"]["node_id"] == f"node-{number}"
        assert len(merged["p2p"]["peers"].split(",")) == len(lab.hosts) - 1


def test_every_transaction_is_included_once(
    lab: Settings, client: Client, migration: Migration, note: Callable[[str], None]
) -> None:
    client.stop()
    count = client.count()
    first_block = history.blocks(lab, lab.hosts[0], migration.n + 1, migration.n + 1)[0].time_ns / 1e9
    assert count.accepted > 100
    assert count.twice == []
    # A limit of ev-node: transactions that it has accepted but not yet fetched from its application are lost at a stop.
    scrape_interval, block_time = 1.0, 1.0
    earliest = migration.frozen_at - scrape_interval - 2 * block_time
    stray = [sent for sent in count.lost if sent.at + sent.seconds < earliest or sent.at > first_block]
    assert stray == []
    note(f"transactions: {count}")


@pytest.mark.extended
def test_run_without_tags_updates_old_drop_in_and_starts_stopped_member(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    """No other member is restarted."""
    unit, down = f"{lab.layout.unit}.service", lab.hosts[-1]
    path = machine.root(lab.hosts[0]) / f"etc/systemd/system/{unit}.d/zz-evnode-ha.conf"
    current = path.read_text(encoding="utf-8")
    # Version 1.0.0 ran this shell as root.
    path.write_text(re.sub("^ExecStartPre=/bin/sh", "ExecStartPre=+/bin/sh", current, flags=re.M), encoding="utf-8")
    assert path.read_text(encoding="utf-8") != current

    def starts() -> list[str]:
        command = ["systemctl", "show", "--property=InvocationID", unit]
        return [machine.execute(host, command).stdout for host in lab.hosts if host != down]

    machine.execute(lab.hosts[0], ["systemctl", "daemon-reload"])
    machine.execute(down, ["systemctl", "stop", unit])
    before = starts()
    outcome = controller.run("plain")
    assert outcome.code == 0, outcome.errors()
    assert path.read_text(encoding="utf-8") == current
    assert starts() == before
    assert leftovers(lab) == ""
    history.wait_for_height(lab, (history.height(lab, lab.hosts[1]) or 0) + 2)


def test_a_second_run_changes_nothing(lab: Settings, controller: Controller, migration: Migration) -> None:
    before = Baseline(lab, stores=[host.name for host in lab.hosts], ignore=[f"{lab.layout.home.lstrip('/')}/raft/*"])
    outcome = controller.run("again", "-vvv")
    assert outcome.code == 0, outcome.errors()
    assert outcome.count("changed") == 0
    assert "Already migrated" in outcome.text
    assert 0 < len(outcome.module_calls()) <= 19
    assert before.changes() == []


@pytest.mark.parametrize("comeback", fence.COMEBACKS, ids=lambda comeback: comeback.name)
def test_old_sequencer_comes_back_as_a_member_or_not_at_all(
    lab: Settings, migration: Migration, comeback: fence.Comeback, note: Callable[[str], None]
) -> None:
    note(f"{comeback.name}: {fence.attempt(lab, lab.hosts[0], comeback)}")


def test_chain_has_not_forked_after_all_comebacks(lab: Settings, migration: Migration) -> None:
    tip = max(height for peer in lab.hosts[1:] if (height := history.height(lab, peer)) is not None)
    history.wait_for_height(lab, tip + 3, timeout=60)
    assert history.disagreements(lab, migration.n, tip + 3) == []
    assert history.find_double_signing(lab) == []
    assert leftovers(lab) == ""


def leftovers(lab: Settings) -> str:
    """Return the unit's properties if they show changes that were not undone."""
    unit = f"{lab.layout.unit}.service"
    command = ["systemctl", "show", "--property=DropInPaths,NeedDaemonReload,UnitFileState", unit]
    output = machine.execute(lab.hosts[0], command).stdout
    expected = {
        f"DropInPaths=/usr/local/lib/systemd/system/{unit}.d/evnode-mounts.conf "
        f"/etc/systemd/system/{unit}.d/zz-evnode-ha.conf",
        "NeedDaemonReload=no",
        "UnitFileState=enabled",
    }
    return "" if set(output.split("\n")) >= expected else output


def test_second_sequencer_outside_the_unit_is_reported(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    """No file can stop root from starting the binary with another home, so this must be detected instead."""
    with fence.run_second_sequencer(lab, lab.hosts[0]):
        status = controller.run_status()
        verified = controller.run("verify", "--tags", "verify")
    assert status.health["state"] == "down"
    message = status.reasons()["split-brain", "node-1"]
    assert "by-hand.service" in message and "/run/copy" in message
    assert status.responding() == [host.name for host in lab.hosts]
    assert (status.outcome.code, status.outcome.count("changed"), verified.count("changed")) == (2, 0, 0)
    assert verified.code != 0 and "second-node" in verified.text


@contextlib.contextmanager
def without_ssh(host: Host) -> Iterator[None]:
    """Make a member unreachable over SSH."""
    machine.execute(host, ["systemctl", "stop", "ssh.service"])
    machine.execute(host, ["pkill", "sshd"], check=False)
    try:
        yield
    finally:
        machine.execute(host, ["systemctl", "start", "ssh.service"])


def test_status_shows_the_others_while_the_former_sequencer_is_unreachable(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    with without_ssh(lab.hosts[0]):
        status = controller.run_status()
        refused = controller.run("away-back", "--tags", "rollback")
    assert refused.code != 0
    log = "the target is down: node-1 was unreachable.*Nothing was changed.*evnode_rollback_lost=node-1"
    assert re.search(log, refused.text), refused.tail()
    assert (status.outcome.code, status.outcome.count("changed")) == (0, 0), status.outcome.tail()
    assert status.health["state"] == "degraded"
    assert "ssh: connect to host" in status.reasons()["unreachable", "node-1"]
    assert status.responding() == [host.name for host in lab.hosts[1:]]


def test_rollback_is_refused_while_an_unreachable_member_may_be_ahead(
    lab: Settings, controller: Controller, migration: Migration
) -> None:
    raft = f"{lab.layout.home.lstrip('/')}/raft/*"
    with without_ssh(lab.hosts[-1]):
        before = Baseline(lab, stores=[host.name for host in lab.hosts], ignore=[raft])
        outcome = controller.run("refused", "--tags", "rollback")
        assert before.changes() == []
    assert outcome.code != 0
    reason = f"may have blocks that no other has: {lab.hosts[-1].name}.*Nothing was changed"
    assert re.search(
        f"Cannot roll back.*{reason}.*evnode_rollback_lost={lab.hosts[-1].name}", outcome.text, re.DOTALL
    ), outcome.tail()
    history.wait_for_height(lab, (history.height(lab, lab.hosts[1]) or 0) + 2)


@pytest.mark.extended
def test_rollback_in_check_mode_changes_nothing(lab: Settings, controller: Controller, migration: Migration) -> None:
    before = Baseline(lab, stores=[host.name for host in lab.hosts], ignore=[f"{lab.layout.home.lstrip('/')}/raft/*"])
    predicted = controller.run("back-foretold", "--tags", "rollback", "--check")
    assert predicted.code == 0, predicted.errors()
    assert "node-1 will continue as the single sequencer. Expected downtime:" in predicted.text
    assert before.changes() == []


@pytest.fixture(scope="module")
def rollback(lab: Settings, controller: Controller, migration: Migration) -> Rollback:
    leader = power.wait_for_leader(lab)
    tip = history.height(lab, lab.hosts[0])
    assert tip and tip > migration.n
    history.wait_for_height(lab, tip)
    blocks = history.blocks(lab, lab.hosts[0], 1, tip)
    outcome = controller.run("rollback", "--tags", "rollback", "-vvv")
    assert outcome.code == 0, outcome.errors()
    return Rollback(outcome, leader, blocks)


@pytest.mark.quick
def test_rollback_keeps_every_block(lab: Settings, rollback: Rollback, note: Callable[[str], None]) -> None:
    assert "The single sequencer is producing blocks on node-1." in rollback.outcome.text
    assert history.single_problems(lab, rollback.blocks, cluster=True) == []
    downtime = history.max_block_gap_s(lab, lab.hosts[0], rollback.blocks[-1].height)
    note(f"rollback with blocks of the cluster: {downtime:.3f} s without a block")


def test_a_rollback_needs_few_module_calls(lab: Settings, rollback: Rollback) -> None:
    transfer_calls = 0 if rollback.leader == lab.hosts[0] else 2 * HOSTS + 1  # two readings each, and the transfer
    assert 0 < len(rollback.outcome.module_calls()) <= 27 + transfer_calls


def test_secret_scanner_finds_a_decoy(lab: Settings) -> None:
    decoy = "decoy-Jg4mXw81-not-a-secret"
    scanner, host = leaks.SecretScanner({"decoy": decoy.encode()}), lab.hosts[2]
    encoded = base64.b64encode(f"in a longer text: {decoy}".encode()).decode()
    with leaks.Sampler(scanner) as sampler:
        machine.execute(host, ["env", f"DECOY={encoded}", "sleep", "1"])
    assert {location for location, _name in sampler.found} == {"command line", "environment"}
    machine.execute(host, ["logger", "--journald"], stdin=f"MESSAGE={'x' * 4096}{decoy}\n")
    wait_for("the journal", lambda: None if scanner.in_bytes(leaks.journal(host)) else "no entry", timeout=10)


def test_secrets_do_not_leak(
    lab: Settings, controller: Controller, migration: Migration, note: Callable[[str], None]
) -> None:
    """Runs late, to cover the runs of this scenario.

    The allowed copies must be found, which proves the search works.
    """
    scanner, sampler = migration.scanner, migration.sampler
    home = lab.layout.home.lstrip("/")
    own = {lab.layout.passphrase_file.lstrip("/"), f"{home}/config/signer.json"}
    for host in lab.hosts:
        assert set(scanner.in_directory(host.upper)) == own, host.name
        assert scanner.in_directory(machine.root(host) / "run") == {}, host.name
        assert scanner.in_directory(machine.root(host) / "tmp") == {}, host.name
        assert scanner.in_bytes(leaks.journal(host)) == set(), host.name
    assert scanner.in_directory(controller.directory) == {}
    assert dict(sampler.found) == {}
    assert sampler.rounds > 100 and sampler.processes > 300
    note(f"secrets: {sampler.processes} processes looked at in {sampler.rounds} rounds, {len(scanner.patterns)} forms")


def test_remove_cleans_up_the_joiners(lab: Settings, controller: Controller, migration: Migration) -> None:
    outcome = controller.run("removed", "--tags", "remove")
    assert outcome.code == 0, outcome.errors()
    for host in lab.hosts[1:]:
        assert migration.scanner.in_directory(host.upper) == {}, host.name
        unit = f"{lab.layout.unit}.service"
        output = machine.execute(host, ["systemctl", "show", "--property=LoadState,ActiveState", unit]).stdout
        assert output.split() == ["LoadState=not-found", "ActiveState=inactive"], host.name
    tip = history.height(lab, lab.hosts[0])
    assert tip
    history.wait_for_height(lab, tip + 2, lab.hosts[:1])


@pytest.mark.extended
def test_a_second_remove_changes_nothing(controller: Controller, migration: Migration) -> None:
    assert controller.run("nothing-left", "--tags", "remove").count("changed") == 0
