# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters made with code and inventory of each released commit: today's collection runs them, and goes back."""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import json
import os
import re
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import pytest
import yaml

from lab import chain, fleet, machine
from lab.bench import export_tree
from lab.image import Spec
from lab.releases import RELEASES
from lab.retries import count_attempts
from lab.settings import CHECKOUT, Host, Settings
from lab.testkit import archive, halt, history, power, raft_access, recovery, released, released_files
from lab.testkit.clients import Client
from lab.testkit.playbook import Controller, Outcome
from lab.testkit.stream import Stream

HOSTS = 3
# Releases before data format 5 cannot migrate a host with systemd 255 or later.
OLDER_IMAGE = Spec("12")
EXTENDED = bool(os.environ.get("LAB_EXTENDED"))
OLDEST, NEWEST = "cc0d223", "c77c4af"
WITH_HALT = ("e5f46b8", "e0aeada", "dbba0b4", NEWEST)
WITH_PROXY = ("2d1b2e4", *WITH_HALT)
# The commits that can write a backup.
WITH_BACKUP = ("06dca0a", *WITH_PROXY)
# The last commit that did not record the original configuration. Its cluster has a case of its own.
UNRECORDED = "0b49b61"
# The settings that the collection generates differently than a released commit did.
REGENERATED = re.compile(r"db_path|raft\.(\w+_timeout|snap_count|snapshot_threshold|trailing_logs)")


class Cluster(NamedTuple):
    """A cluster that a released commit has created."""

    release: str
    today: Controller
    """Runs today's collection with the inventory of that commit."""
    units: dict[str, str]
    """What `units` returned while the chain had a single sequencer."""
    old: Controller
    """Runs the collection of that commit."""


def units(lab: Settings) -> dict[str, str]:
    """Return the unit files and links of all hosts, and on joiners also the collection's configuration."""
    found = {}
    for host in lab.hosts:
        root = machine.root(host)
        directories = ["etc/systemd/system"] if host == lab.hosts[0] else ["etc/systemd/system", "etc/evnode-ha"]
        for path in (path for directory in directories for path in (root / directory).rglob("*")):
            if path.is_symlink():
                found[f"{host.name}: {path.relative_to(root)}"] = str(path.readlink())
            elif path.is_file():
                found[f"{host.name}: {path.relative_to(root)}"] = path.read_text(encoding="utf-8")
    return found


@pytest.fixture(
    scope="module",
    params=[
        NEWEST,
        *(pytest.param(name, marks=pytest.mark.extended) for name in RELEASES if name not in (NEWEST, UNRECORDED)),
    ],
)
def cluster(request: pytest.FixtureRequest, lab: Settings, directory: Path) -> Cluster:
    release = request.param
    cluster = prepare_chain(release, lab, directory / release, is_new_lab=release == NEWEST)
    if EXTENDED and release == NEWEST:
        check_approval(cluster)
    migrate(cluster)
    if release in WITH_BACKUP and (EXTENDED or release == NEWEST):
        save_backup(lab, cluster)
    return cluster


def prepare_chain(release: str, lab: Settings, directory: Path, *, is_new_lab: bool) -> Cluster:
    if not is_new_lab:
        fleet.down(lab)
        chain.up(lab if release in WITH_PROXY else dataclasses.replace(lab, image=OLDER_IMAGE))
    # As in the example inventory of that commit.
    features = {"evnode_client_proxy": WITH_PROXY, "evnode_self_repair": WITH_HALT}
    settings: dict[str, object] = {name: True for name, releases in features.items() if release in releases}
    if release == NEWEST:
        defaults = json.loads((CHECKOUT / f"tests/unit/released/{NEWEST}.json").read_text(encoding="utf-8"))["settings"]
        settings = {name: value for name, value in defaults.items() if "{{" not in str(value)} | settings
    before = units(lab)
    source = export_tree(release)
    old = Controller(lab, directory / "released", settings=settings, cwd=source, collections=source / "collections")
    today = Controller(lab, directory / "today", settings=settings)
    return Cluster(release, today, before, old)


def check_approval(cluster: Cluster) -> None:
    """A plan that was approved with the release stays approved."""
    plan = ("plan", "--tags", "plan", "--skip-tags", "preflight")
    (approval,) = set(re.findall(r"evnode_approved_plan=\w+", cluster.old.run(*plan).text))
    approved = cluster.today.run(*plan, "-e", approval)
    assert approved.code == 0 and cluster.today.report()["plan"]["approved"], approved.errors()


def migrate(cluster: Cluster) -> None:
    for attempt in count_attempts(f"the migration with {cluster.release}", 3):
        # The read-only stages are skipped, because they take minutes on a busy machine. There, the old code may also
        # report a member as lagging, and ask for another run.
        outcome = cluster.old.run(f"migrate-{attempt}", "--skip-tags", "preflight,plan,verify")
        if outcome.code == 0:
            break
    assert outcome.code == 0, outcome.errors()
    check_saved_files(cluster, "running")


def check_saved_files(cluster: Cluster, part: str) -> None:
    """The unit tests convert the files that the release really writes."""
    files = released_files.read_host(machine.root(cluster.old.lab.hosts[0]))
    assert released_files.list_missing(cluster.release, part, files) == []


def save_backup(lab: Settings, cluster: Cluster) -> None:
    old, tar = cluster.old, cluster.old.directory / "backup.tar"
    power.wait_for_leader(lab)
    recovery.download_backup(lab, old.run_tags("backup"), tar)
    recovery.save_secrets(lab, old.directory / "secrets")
    assert released_files.list_missing(cluster.release, "backup", released_files.read_backup(tar)) == []


def problems(lab: Settings) -> list[str]:
    """Return why the members are not one healthy cluster with the same blocks from height 1 on."""
    tip = max(history.height(lab, host) or 0 for host in lab.hosts)
    history.wait_for_height(lab, tip + history.PROGRESS_BLOCKS)
    (second,) = history.blocks(lab, lab.hosts[0], 2, 2)
    return history.cluster_problems(lab, 1, history.parent_hash(second))


def test_status_shows_every_member(lab: Settings, cluster: Cluster) -> None:
    status = cluster.today.run_status()
    assert (status.outcome.code, status.outcome.count("changed")) == (0, 0), status.outcome.tail()
    assert status.responding() == [host.name for host in lab.hosts]
    assert [released.read_format(lab, host) for host in lab.hosts] == [None] * HOSTS


def flatten(document: Mapping[str, Any], prefix: str = "") -> dict[str, str]:
    settings = {}
    for key, value in document.items():
        if isinstance(value, dict):
            settings.update(flatten(value, f"{prefix}{key}."))
        else:
            settings[f"{prefix}{key}"] = str(value).lower() if isinstance(value, bool) else str(value)
    return settings


def effective_settings(lab: Settings, host: Host) -> dict[str, str]:
    """Return the settings that a member would start with. A flag wins over evnode.yaml."""
    directory = machine.root(host) / "etc/evnode-ha" / lab.layout.unit / "raft"
    flags = re.findall(r"""--evnode\.([\w.]+)=([^\s"']*)""", (directory / "args.env").read_text(encoding="utf-8"))
    return {**flatten(yaml.safe_load((directory / "evnode.yaml").read_text(encoding="utf-8"))), **dict(flags)}


def changed_keys(before: Mapping[str, str], after: Mapping[str, str]) -> list[str]:
    return sorted(key for key in {*before, *after} if before.get(key) != after.get(key))


def node_pids(lab: Settings) -> dict[str, set[int]]:
    return {host.name: machine.pids(host, f"{lab.layout.unit}.service") for host in lab.hosts}


@contextlib.contextmanager
def _losing_no_transaction(lab: Settings) -> Iterator[None]:
    """Send transactions to every member while the proxies are upgraded, and many to a follower."""
    leader = power.wait_for_leader(lab)
    follower = next(host for host in lab.hosts if host != leader)
    with Stream(lab), Client(lab, follower, keep_alive=False) as client:
        yield
    count = client.count()
    assert (count.errors, count.lost, count.twice) == ([], [], [])
    machine.execute(follower, ["systemctl", "is-active", f"evnode-proxy-{lab.layout.unit}.socket"])


def repair(lab: Settings, cluster: Cluster, _directory: Path) -> Outcome:
    """Run the upgrade step of the manual. Only a member whose generated settings are outdated may be restarted."""
    settings = {host.name: effective_settings(lab, host) for host in lab.hosts}
    pids, term = node_pids(lab), raft_access.read_term(lab)
    with _losing_no_transaction(lab) if cluster.release in WITH_PROXY else contextlib.nullcontext():
        outcome = cluster.today.run("repair", "--tags", "repair")
    assert outcome.code == 0, outcome.errors()
    assert "Configuration changes" not in outcome.text and "Drift" not in outcome.text, outcome.tail()
    changed = {host.name: changed_keys(settings[host.name], effective_settings(lab, host)) for host in lab.hosts}
    assert all(REGENERATED.fullmatch(key) for keys in changed.values() for key in keys), changed
    restarted = [name for name, now in node_pids(lab).items() if now != pids[name]]
    assert all(changed[name] for name in restarted), (restarted, changed)
    assert cluster.release not in WITH_BACKUP or raft_access.read_term(lab) == term, "the upgrade caused an election"
    assert released.list_upgraded(lab) == [host.name for host in lab.hosts]
    assert "can reach the members' Raft port" not in outcome.text, outcome.tail()
    for host in lab.hosts:
        # The leader may still run with data.store. A job that saves that path must not succeed without blocks.
        is_moved = host.name in restarted or not settings[host.name].get("db_path", "").endswith(".store")
        assert archive.missing_from_home(lab, host) == ([] if is_moved else ["the block store"])
        assert is_moved or f"{host.name} has no block store at the original path" in outcome.text, outcome.tail()
        assert is_moved is not os.path.lexists(f"{machine.root(host)}{lab.layout.home}/data.store")
    return outcome


def restart(lab: Settings, cluster: Cluster, directory: Path) -> Outcome:
    """Restart the members with another binary, after which they all poll the DA layer."""
    binary = directory / "newer"
    binary.write_bytes(chain.binary(lab).read_bytes() + b"newer")
    outcome = cluster.today.run("restart", "--tags", "restart", "-e", f"evnode_program={binary}")
    for host in lab.hosts if outcome.code == 0 else ():
        assert archive.missing_from_home(lab, host) == []
        assert "//evnode-poll@" in effective_settings(lab, host)["da.address"], host.name
        assert "--evnode.da.start_height=" in machine.execute(host, ["ps", "-eww", "-o", "args="]).stdout, host.name
    return outcome


# The case about reboots needs the final Raft timeouts on the cluster of 06dca0a.
RESTARTED = (OLDEST, "06dca0a", NEWEST) if EXTENDED else ()


def test_commands_of_today_run_the_cluster(
    lab: Settings, cluster: Cluster, directory: Path, note: Callable[[str], None]
) -> None:
    # The first command upgrades the members to the current collection.
    for command in (repair, restart) if cluster.release in RESTARTED else (repair,):
        before = history.height(lab, lab.hosts[0]) or 1
        outcome = command(lab, cluster, directory)
        assert outcome.code == 0, outcome.errors()
        assert problems(lab) == []
        gap = history.max_block_gap_s(lab, lab.hosts[0], before)
        note(f"{cluster.release}, {command.__name__}: {gap:.2f} s longest block interval")


@pytest.mark.extended
def test_a_run_without_the_group_vars_removes_nothing(lab: Settings, cluster: Cluster) -> None:
    if cluster.release != NEWEST:
        pytest.skip("not applicable: one release with the proxy and self-repair is enough")
    outcome = cluster.today.run("no-group-vars", "--skip-tags", "preflight,verify", inventory=lab.inventory)
    assert (outcome.code, outcome.count("changed")) == (0, 0), outcome.tail()
    assert "Health: healthy" in outcome.text, outcome.tail()


def test_the_proxy_of_a_follower_still_reaches_the_leader(lab: Settings, cluster: Cluster) -> None:
    if cluster.release not in WITH_PROXY:
        pytest.skip("not applicable: this release has no proxy")
    leader = power.wait_for_leader(lab)
    follower = next(host for host in lab.hosts if host != leader)
    with Client(lab, follower) as client:
        curl = ["curl", "--fail", "--silent", "--data", "own=port", "http://127.0.0.1:9311/tx"]
        machine.execute(follower, curl)
        power.wait_for_leader(lab)
    count = client.count()
    assert (count.errors, count.lost) == ([], [])


@pytest.mark.extended
def test_the_rules_for_local_accounts_survive_a_reboot_and_a_failover(lab: Settings, cluster: Cluster) -> None:
    if cluster.release != "06dca0a":
        pytest.skip("not applicable: one release that lacks the rules is enough")
    assert raft_access.find_problems(lab) == []
    leader = power.wait_for_leader(lab)
    follower = next(host for host in lab.hosts if host != leader)
    # The failover needs the vote of the follower that was rebooted.
    for host in (follower, leader):
        machine.power_cut(host)
        power.wait_for_leader(lab, [other for other in lab.hosts if other != host])
        fleet.power_on(lab, [host])
        assert problems(lab) == []
        assert raft_access.find_problems(lab) == []
    again = cluster.today.run("after-the-reboots", "-e", "evnode_client_proxy=false", "-e", "evnode_self_repair=false")
    assert (again.code, again.count("changed")) == (0, 0), again.tail()


def test_every_member_has_the_original_configuration(lab: Settings, cluster: Cluster) -> None:
    state = [machine.root(host) / "var/lib/evnode-ha" / lab.layout.unit for host in lab.hosts]
    (text,) = {(directory / "original-config.json").read_text(encoding="utf-8") for directory in state}
    record = json.loads(text)
    assert (record["host"], record["derived"]) == (lab.hosts[0].name, False)
    assert base64.b64decode(record["yaml"]) == (state[0] / "original" / "evnode.yaml").read_bytes()


@pytest.mark.extended
def test_a_backup_contains_the_block_store(lab: Settings, cluster: Cluster) -> None:
    if cluster.release != OLDEST:
        pytest.skip("not applicable: one release that had no backups is enough")
    outcome = cluster.today.run("backup", "--tags", "backup", *recovery.WITHOUT_SECRETS)
    assert outcome.code == 0, outcome.errors()
    name, path = re.findall(r"to (node-\d):(/\S+\d)\.", outcome.text)[0]
    script = f"cd {path}; test -s manifest.json; find store -type f -size +0"
    assert machine.execute(lab.host(name), ["sh", "-ec", script]).stdout
    assert problems(lab) == []


def test_a_rollback_keeps_every_block(lab: Settings, cluster: Cluster) -> None:
    tip = history.height(lab, lab.hosts[0]) or 0
    history.wait_for_height(lab, tip)
    produced = history.blocks(lab, lab.hosts[0], 1, tip)
    outcome = cluster.today.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.single_problems(lab, produced, cluster=True) == []


@pytest.mark.extended
def test_remove_leaves_nothing(lab: Settings, cluster: Cluster) -> None:
    if cluster.release not in (OLDEST, NEWEST):
        pytest.skip("not applicable: the oldest and the newest release are enough")
    without_proxy = ("-e", "evnode_client_proxy=false", "-e", "evnode_self_repair=false")
    if cluster.release in WITH_PROXY:
        outcome = cluster.today.run("proxy-off", "--tags", "clients", *without_proxy)
        assert outcome.code == 0, outcome.errors()
    outcome = cluster.today.run("remove", "--tags", "remove", *without_proxy)
    assert outcome.code == 0, outcome.errors()
    assert units(lab) == cluster.units


def test_a_backup_of_the_release_is_restored(lab: Settings, cluster: Cluster) -> None:
    if cluster.release not in WITH_BACKUP:
        pytest.skip("not applicable: this release has no backups")
    host = lab.hosts[0]
    produced = history.blocks(lab, host, 1, history.height(lab, host) or 0)
    recovery.destroy_members(lab)
    recovery.upload_backup(host, cluster.old.directory / "backup.tar")
    saved = json.loads(machine.execute(host, ["cat", f"{recovery.BACKUP}/manifest.json"]).stdout)["height"]
    settings = {
        "evnode_restore_from": recovery.BACKUP,
        "evnode_restore_sha256": "none",
        "evnode_restore_secrets": str(cluster.old.directory / "secrets"),
        "evnode_program": str(chain.binary(lab)),
        "evnode_restore_old_hosts_destroyed": True,
        "evnode_restore_accept_fork": ["full_nodes"],  # this chain has none
    }
    restore = ("restore", "--tags", "restore", "-e", json.dumps(settings))
    waiting = cluster.today.run(*restore)
    confirmation = re.search(r"evnode_restore_height=(\d+)", waiting.text)
    assert confirmation and int(confirmation[1]) >= saved, waiting.errors()
    outcome = cluster.today.run(*restore, "-e", confirmation[0])
    assert outcome.code == 0, outcome.errors()
    assert history.produced(lab, host)[0] == int(confirmation[1]) + 1
    assert history.blocks(lab, host, 1, saved) == produced[:saved]


@pytest.mark.extended
@pytest.mark.parametrize("release", WITH_HALT)
def test_a_chain_that_the_release_has_halted_is_resumed(lab: Settings, directory: Path, release: str) -> None:
    cluster = prepare_chain(release, lab, directory / f"halted-{release}", is_new_lab=False)
    migrate(cluster)
    produced = history.blocks(lab, lab.hosts[0], 1, history.height(lab, lab.hosts[0]) or 0)
    outcome = cluster.old.run("halt", "--tags", "halt", *halt.confirmation(lab))
    assert outcome.code == 0, outcome.errors()
    check_saved_files(cluster, "halted")
    refused = cluster.today.run("no-tags")
    assert refused.code != 0 and "The chain is halted" in refused.text, refused.tail()
    assert halt.list_running(lab) == []
    binary = halt.write_new_binary(lab, directory)
    outcome = cluster.today.run("resume", "--tags", "resume", *halt.confirmation(lab), "-e", f"evnode_program={binary}")
    assert outcome.code == 0, outcome.errors()
    assert problems(lab) == []
    assert halt.list_running(lab, binary) == [host.name for host in lab.hosts]
    assert history.blocks(lab, lab.hosts[0], 1, len(produced)) == produced
    assert history.find_double_signing(lab) == []


@pytest.mark.extended
def test_the_original_is_derived_from_a_member_if_the_first_sequencer_is_lost(lab: Settings, directory: Path) -> None:
    cluster = prepare_chain(UNRECORDED, lab, directory / "lost-sequencer", is_new_lab=False)
    migrate(cluster)
    assert cluster.today.run_status().responding() == [host.name for host in lab.hosts]
    lost, source, other = lab.hosts
    before = effective_settings(lab, source)
    fleet.replace(lab, lost)
    history.wait_for_height(
        lab, (history.height(lab, source) or 0) + history.PROGRESS_BLOCKS, [source, other], timeout=180
    )
    cluster.today.inventory.write_text(yaml.safe_dump(fleet.inventory(lab, [source, lost, other])), encoding="utf-8")
    outcome = cluster.today.run("replace", "-e", f"evnode_wiped={lost.name}")
    assert outcome.code == 0, outcome.errors()
    assert f"the original configuration is derived from the member {source.name}" in outcome.text
    state = [machine.root(host) / "var/lib/evnode-ha" / lab.layout.unit for host in lab.hosts]
    (text,) = {(directory / "original-config.json").read_text(encoding="utf-8") for directory in state}
    assert (json.loads(text)["host"], json.loads(text)["derived"]) == (source.name, True)
    # The new host has another peer ID.
    changed = set(changed_keys(before, effective_settings(lab, source))) - {"p2p.peers"}
    assert all(REGENERATED.fullmatch(key) for key in changed), changed
    assert problems(lab) == []

    produced = history.blocks(lab, source, 1, history.height(lab, source) or 1)
    cluster.today.run_tags("rollback")
    history.wait_for_height(lab, (history.height(lab, source) or len(produced)) + history.PROGRESS_BLOCKS, [source])
    assert [host.name for host in lab.hosts if history.mode(lab, host) == "raft"] == []
    assert history.blocks(lab, source, 1, len(produced)) == produced
    assert history.find_double_signing(lab) == []


@pytest.mark.extended
@pytest.mark.parametrize("release", [UNRECORDED, NEWEST])
def test_a_member_that_was_down_is_upgraded_when_it_returns(lab: Settings, directory: Path, release: str) -> None:
    cluster = prepare_chain(release, lab, directory / f"down-{release}", is_new_lab=False)
    migrate(cluster)
    first, second, down = lab.hosts
    machine.power_cut(down)
    power.wait_for_leader(lab, [first, second])
    cluster.today.run("check", "--tags", "repair", "--check")
    assert [released.read_format(lab, host) for host in (first, second)] == [None, None]
    cluster.today.run("repair", "--tags", "repair")
    assert released.list_upgraded(lab) == [first.name, second.name]
    fleet.power_on(lab, [down])
    assert problems(lab) == []
    # Any run upgrades it, not only a repair.
    cluster.today.run_tags("lead", "-e", f"evnode_successor={down.name}")
    assert released.list_upgraded(lab) == [host.name for host in lab.hosts]
    assert problems(lab) == [] and history.find_double_signing(lab) == []

    machine.execute(second, ["sh", "-c", f"echo 99 >/var/lib/evnode-ha/{lab.layout.unit}/format"])
    for tag in ("repair", "rollback", "status"):
        refused = cluster.today.run(f"newer-{tag}", "--tags", tag)
        assert "has written data format 99" in refused.text and refused.count("changed") == 0, refused.tail()
        assert refused.code != 0 or tag == "status"


@pytest.mark.extended
@pytest.mark.parametrize("release", [UNRECORDED, NEWEST])
def test_a_rollback_needs_neither_an_upgrade_nor_all_members(lab: Settings, directory: Path, release: str) -> None:
    cluster = prepare_chain(release, lab, directory / f"rollback-{release}", is_new_lab=False)
    migrate(cluster)
    first, second, down = lab.hosts
    machine.power_cut(down)
    power.wait_for_leader(lab, [first, second])
    state = f"/var/lib/evnode-ha/{lab.layout.unit}"
    unneeded = "handover-receipt applied-config application binaries client-peers halt maintenance adoption/record"
    damage = f"mkdir -p adoption; for name in {unneeded}; do echo '{{' >$name.json; done"
    for host in (first, second):
        machine.execute(host, ["sh", "-ec", f"cd {state}; {damage}"])
    produced = history.blocks(lab, first, 1, history.height(lab, first) or 1)
    cluster.today.run_tags("rollback", "-e", f"evnode_rollback_lost={down.name}")
    history.wait_for_height(
        lab, (history.height(lab, first) or len(produced)) + history.PROGRESS_BLOCKS, [first, second]
    )
    assert [history.mode(lab, host) == "raft" for host in (first, second)] == [False, False]
    assert history.blocks(lab, first, 1, len(produced)) == produced
