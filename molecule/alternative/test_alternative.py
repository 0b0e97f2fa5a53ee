# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Another layout, on IPv6: jobs of AWX make a cluster as approved, and the collection as users install it another."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import tarfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from lab import fleet, machine, traffic
from lab.settings import CHECKOUT, Host, Settings
from lab.testkit import history
from lab.testkit.awx import Workflow
from lab.testkit.playbook import Controller, ansible_binary

LAYOUT = "alternative"
NEWEST = ".venv-next"
HOSTS = 3
# ev-node's own test application writes all of its state into every block, so more makes stores of gigabytes.
RATE = 5.0


@pytest.fixture(scope="module")
def tarball(directory: Path) -> Path:
    """The collection, built from this checkout."""
    argv: list[str | Path] = [
        ansible_binary("ansible-galaxy", NEWEST),
        "collection",
        "build",
        "--output-path",
        directory / "built",
        CHECKOUT,
    ]
    subprocess.run(argv, check=True, timeout=120, stdout=subprocess.DEVNULL)
    (found,) = (directory / "built").glob("*.tar.gz")
    return found


@pytest.fixture(scope="module")
def installed(lab: Settings, directory: Path, tarball: Path) -> Controller:
    """A controller with an empty working directory and the collection installed beside it."""
    collections, empty = directory / "collections", directory / "empty"
    empty.mkdir()
    found = Controller(
        lab,
        directory,
        playbook="evnode.sequencer_ha.migrate",
        ansible=ansible_binary("ansible-playbook", NEWEST),
        cwd=empty,
        collections=collections,
    )
    # An operator may have another strategy for playbooks of his own.
    found.environment["ANSIBLE_STRATEGY"] = "free"
    argv: list[str | Path] = [
        ansible_binary("ansible-galaxy", NEWEST),
        "collection",
        "install",
        "--offline",
        "-p",
        collections,
        tarball,
    ]
    subprocess.run(argv, check=True, timeout=120, stdout=subprocess.DEVNULL, cwd=empty, env=found.environment)
    return found


@pytest.fixture(scope="module")
def workflow(lab: Settings, directory: Path) -> Workflow:
    """It has made the plan, and somebody has approved it."""
    made = Workflow(lab, directory / "awx", {"evnode_intake_ports": [lab.layout.ports["app"]]})
    code, shown = made.job("plan", "preflight,plan")
    assert code == 0, shown
    assert "Cutover: stop" in shown
    assert made.artifacts["evnode_approved_plan"] in "".join(shown.split())
    return made


@pytest.fixture(scope="module")
def migration(lab: Settings, workflow: Workflow) -> int:
    """The approved plan, carried out. Returns the height at which transactions began to come in."""
    traffic.start(lab, "node-1", RATE)
    first = history.height(lab, lab.hosts[0]) or 0
    code, shown = workflow.job("migrate")
    traffic.stop(lab)
    assert code == 0, shown
    assert len(shown.splitlines()) <= 40, shown
    return first


def test_the_tarball_holds_the_collection_alone(tarball: Path) -> None:
    with tarfile.open(tarball) as archive:
        tops = {name.split("/")[0] for name in archive.getnames()}
    assert {"MANIFEST.json", "README.md", "meta", "playbooks", "plugins", "roles"} <= tops
    assert tops <= {
        *("CHANGELOG.md", "FILES.json", "LICENSE", "MANIFEST.json", "README.md", "SECURITY.md"),
        *("awx", "changelogs", "docs", "inventory.example", "meta", "monitoring", "playbooks", "plugins", "roles"),
    }


def printed(controller: Controller) -> list[str]:
    """What the plan of a migration looks like on this controller's terminal, without figures and the next command."""
    outcome = controller.run("plan", "--tags", "plan")
    assert outcome.code == 0, outcome.tail()
    text = outcome.log.read_text(encoding="utf-8").replace(str(controller.directory), "")
    text, commands = re.subn(r"(?m)^ +ansible-playbook .*migrate.*$", "", text)
    assert commands == 1, text
    # Words, not lines: the length of a figure decides where the plan wraps.
    return re.sub(r"[0-9][0-9.]*", "0", text).split()


def test_it_prints_the_same_lines_as_the_checkout(lab: Settings, directory: Path, installed: Controller) -> None:
    """Each with what the README says: the checkout's ansible.cfg, or two variables and no ansible.cfg."""
    ansible = ansible_binary("ansible-playbook", NEWEST)
    checkout = Controller(lab, directory / "from-checkout", ansible=ansible)
    del checkout.environment["ANSIBLE_STDOUT_CALLBACK"]
    plain = Controller(
        lab,
        directory / "from-tarball",
        playbook="evnode.sequencer_ha.migrate",
        ansible=ansible,
        cwd=directory / "empty",
        collections=directory / "collections",
    )
    del plain.environment["ANSIBLE_CONFIG"]
    plain.environment["ANSIBLE_STDOUT_CALLBACK"] = "evnode.sequencer_ha.stages"
    plain.environment["ANSIBLE_CALLBACKS_ENABLED"] = "evnode.sequencer_ha.report"
    lines = printed(plain)
    assert "Cutover: stop" in " ".join(lines)
    assert lines == printed(checkout)


def test_three_members_go_on_at_the_next_block(
    lab: Settings, workflow: Workflow, migration: int, note: Callable[[str], None]
) -> None:
    told, receipt = workflow.artifacts, history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    assert told["evnode_last_block"] == receipt["n"]
    assert told["evnode_leader"] in {host.name for host in lab.hosts}
    assert f"Downtime: {told['evnode_pause_s']:.1f} s" in told["evnode_summary"]
    reached = "IPv6" if ":" in fleet.member_address(lab, lab.hosts[0]) else "IPv4, because this machine has no IPv6"
    note(f"members on {reached}")


def test_the_report_outlives_the_job(workflow: Workflow, migration: int, note: Callable[[str], None]) -> None:
    newest = max(workflow.reports.glob("*.json"))
    report = json.loads(newest.read_text(encoding="utf-8"))
    assert report["plan"]["approved"]
    assert report["handovers"][0]["height"] == workflow.artifacts["evnode_last_block"]
    assert newest.with_suffix(".html").exists()
    events = list((workflow.directory / "artifacts" / "migrate" / "job_events").glob("*.json"))
    note(f"AWX: {len(events)} events, {sum(event.stat().st_size for event in events) >> 10} KiB")
    shutil.rmtree(workflow.directory / "artifacts")


def test_the_chain_did_not_pause_before_the_cutover(lab: Settings, migration: int, note: Callable[[str], None]) -> None:
    n = history.receipt(lab, lab.hosts[0])["n"]
    blocks = history.blocks(lab, lab.hosts[0], migration, n + 1)
    *before, pause = history.gaps_s(blocks)
    assert len(before) > 10
    # A block carries the time at which it was begun, so the stop right after block N does not count.
    assert history.count_stops(lab, lab.hosts[0], (blocks[0], blocks[-2])) == 0
    assert history.count_stops(lab, lab.hosts[0], (blocks[0], blocks[-1])) == 1
    note(f"block {n} to {n + 1}: {pause:.3f} s; longest before: {max(before):.3f} s")


def test_no_accepted_transaction_is_lost(lab: Settings, migration: int, note: Callable[[str], None]) -> None:
    verdict = traffic.check(lab, "node-1")
    assert verdict.accepted > 100
    assert verdict.missing == []
    assert verdict.duplicate == []
    # Otherwise the intake was never closed, or never opened again.
    assert verdict.refused > 0
    log = traffic.read(traffic.log_path(lab))
    assert log[-1].outcome == "accepted"
    note(f"transactions: {verdict.accepted} accepted, all in the chain once; {verdict.refused} refused")


def test_units_start_at_boot(lab: Settings, migration: int, hosts: dict[str, Any]) -> None:
    layout = lab.layout

    def check(own: Host) -> None:
        host = hosts[own.name]
        service = host.service(layout.unit)
        assert service.is_enabled and service.is_running, own.name
        address = fleet.member_address(lab, own)
        assert host.socket(f"tcp://{address}:{layout.ports['raft']}").is_listening, own.name
        for path in (layout.passphrase_file, f"{layout.home}/config/signer.json"):
            assert host.file(path).mode & 0o007 == 0, f"{own.name}: {path}"

    fleet.run_on_each(lab.hosts, check)


def test_a_joiner_that_is_lost_is_replaced_by_the_same_command(
    lab: Settings, installed: Controller, migration: int, note: Callable[[str], None]
) -> None:
    """Two of three go on as the cluster; the new host is no member of it, whatever it is called."""
    tip = history.height(lab, lab.hosts[0])
    assert tip
    made = history.blocks(lab, lab.hosts[0], 1, tip)
    fleet.replace(lab, lab.hosts[-1])
    again = installed.run("again")
    assert again.code == 0, again.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    for host in lab.hosts:
        assert history.blocks(lab, host, 1, tip) == made, host.name
        # Members of the first cluster that come back find nobody who would vote for them.
        raft = yaml.safe_load(machine.execute(host, ["cat", f"{lab.layout.home}/config/evnode.yaml"]).stdout)["raft"]
        assert raft["node_id"] == f"{host.name}-2"
        assert raft["raft_addr"].endswith(f":{lab.layout.ports['raft'] + 1}")
    note(f"a lost joiner replaced with ansible-core {installed.ansible}: {again.seconds:.0f} s")
