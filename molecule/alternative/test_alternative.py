# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The alternative layout on IPv6.

AWX jobs create a cluster with approval, and the installed collection a second one.
"""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan.plan import shorten
from lab import fleet, machine
from lab.settings import Host, Settings
from lab.testkit import history, power
from lab.testkit.awx import Awx
from lab.testkit.clients import Client
from lab.testkit.disk import runtime_state
from lab.testkit.playbook import Controller
from lab.testkit.tarball import build_tarball, install_tarball

LAYOUT = "alternative"
HOSTS = 3
# ev-node's test application writes its whole state into every block, so a higher rate creates gigabytes of data.
RATE = 5.0


@pytest.fixture(scope="module")
def tarball(directory: Path) -> Path:
    return build_tarball(directory)


@pytest.fixture(scope="module")
def installed(lab: Settings, directory: Path, tarball: Path) -> Controller:
    found = install_tarball(lab, directory, tarball)
    # An operator may have configured another strategy for other playbooks.
    found.environment["ANSIBLE_STRATEGY"] = "free"
    return found


@pytest.fixture(scope="module")
def workflow(lab: Settings, directory: Path) -> Awx:
    """A workflow whose plan job has run."""
    settings = {"evnode_client_proxy": False, "evnode_intake_ports": [lab.layout.ports["app"]]}
    result = Awx(lab, directory / "awx", settings)
    outcome = result.plan()
    assert outcome.code == 0 and "Cutover: stop" in outcome.text, outcome.tail()
    assert f"evnode_approved_plan={shorten(result.artifacts['evnode_approved_plan'])}" in outcome.text
    return result


@pytest.fixture(scope="module")
def client(lab: Settings) -> Client:
    return Client(lab, lab.hosts[0], RATE)


@pytest.fixture(scope="module")
def migration(lab: Settings, workflow: Awx, client: Client) -> int:
    """Run the approved plan, and return the height at which the traffic started."""
    first = history.height(lab, lab.hosts[0]) or 0
    with client:
        outcome = workflow.approve()
    assert outcome.code == 0 and "TASK [" not in outcome.text, outcome.tail()
    return first


def test_installed_collection_has_the_same_plan_as_the_checkout(
    lab: Settings, directory: Path, installed: Controller, workflow: Awx
) -> None:
    """It is set up as in the README, with two variables and no ansible.cfg."""
    from_tarball = Controller(
        lab,
        directory / "from-tarball",
        playbook="evnode.sequencer_ha.migrate",
        cwd=directory / "empty",
        collections=directory / "collections",
        settings=workflow.settings,
    )
    del from_tarball.environment["ANSIBLE_CONFIG"]
    from_tarball.environment["ANSIBLE_STDOUT_CALLBACK"] = "evnode.sequencer_ha.stages"
    from_tarball.environment["ANSIBLE_CALLBACKS_ENABLED"] = "evnode.sequencer_ha.report"
    # The order of the members is part of the fingerprint.
    shutil.copy(workflow.inventory, from_tarball.inventory)
    outcome = from_tarball.run_tags("preflight,plan")
    report = from_tarball.report()
    assert report["plan"]["fingerprint"] == workflow.artifacts["evnode_approved_plan"]
    assert "evnode.sequencer_ha." in report["commands"]["rollback"]
    assert "Cutover: stop" in outcome.text and "TASK [" not in outcome.text, outcome.tail()


def test_cluster_continues_at_the_next_block(
    lab: Settings, workflow: Awx, migration: int, note: Callable[[str], None]
) -> None:
    artifacts, receipt = workflow.artifacts, history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    assert artifacts["evnode_last_block"] == receipt["n"]
    assert artifacts["evnode_leader"] in {host.name for host in lab.hosts}
    assert f"Downtime: {artifacts['evnode_pause_s']:.1f} s" in artifacts["evnode_summary"]
    protocol = "IPv6" if ":" in fleet.member_address(lab, lab.hosts[0]) else "IPv4, because this machine has no IPv6"
    note(f"members on {protocol}")


def test_the_report_outlives_the_job(workflow: Awx, migration: int, note: Callable[[str], None]) -> None:
    newest = max(workflow.reports.glob("*.json"))
    report = json.loads(newest.read_text(encoding="utf-8"))
    assert report["plan"]["approved"] and report["commands"]["started_by"] == "operator on AWX job 2"
    assert report["handovers"][0]["height"] == workflow.artifacts["evnode_last_block"]
    assert newest.with_suffix(".html").exists()
    events = list(workflow.directory.glob("artifacts/*-migrate/job_events/*.json"))
    note(f"AWX: {len(events)} events, {sum(event.stat().st_size for event in events) >> 10} KiB")
    shutil.rmtree(workflow.directory / "artifacts")


def test_no_downtime_before_the_cutover(lab: Settings, migration: int, note: Callable[[str], None]) -> None:
    n = history.receipt(lab, lab.hosts[0])["n"]
    blocks = history.blocks(lab, lab.hosts[0], migration, n + 1)
    *before, downtime = history.gaps_s(blocks)
    assert len(before) > 10
    # A block's timestamp is the time at which it was started, so the stop right after block N is not counted.
    assert history.count_stops(lab, lab.hosts[0], (blocks[0], blocks[-2])) == 0
    assert history.count_stops(lab, lab.hosts[0], (blocks[0], blocks[-1])) == 1
    note(f"block {n} to {n + 1}: {downtime:.3f} s; longest before: {max(before):.3f} s")


def test_no_accepted_transaction_is_lost(client: Client, migration: int, note: Callable[[str], None]) -> None:
    count = client.count()
    assert count.accepted > 100 and (count.lost, count.twice) == ([], [])
    assert count.errors, "the client port was never closed"
    assert max(client.sent, key=lambda sent: sent.at).error is None, "the client port was not reopened"
    note(f"transactions: {count}")


def test_units_start_at_boot(lab: Settings, migration: int, hosts: dict[str, Any]) -> None:
    layout = lab.layout

    def check(member: Host) -> None:
        host = hosts[member.name]
        service = host.service(layout.unit)
        assert service.is_enabled and service.is_running, member.name
        address = fleet.member_address(lab, member)
        assert host.socket(f"tcp://{address}:{layout.ports['raft']}").is_listening, member.name
        for path in (layout.passphrase_file, f"{layout.home}/config/signer.json"):
            assert host.file(path).mode & 0o007 == 0, f"{member.name}: {path}"

    fleet.run_on_each(lab.hosts, check)


def test_survey_answers_reach_the_playbook_as_texts(lab: Settings, workflow: Awx, migration: int) -> None:
    """The earlier jobs have left evnode_leader and a fingerprint behind."""
    leader = power.wait_for_leader(lab)
    successor, other = (host for host in lab.hosts if host != leader)
    moved = workflow.launch_as_next_node("evnode: lead", evnode_successor=successor.name)
    assert moved.code == 0 and power.wait_for_leader(lab) == successor, moved.tail()

    before = {host.name: runtime_state(lab, host)["MainPID"] for host in lab.hosts}
    restarted = workflow.launch("evnode: restart", evnode_restart=f"{leader.name}, {other.name}", evnode_reboot="false")
    assert restarted.code == 0, restarted.tail()
    assert [host for host in lab.hosts if runtime_state(lab, host)["MainPID"] == before[host.name]] == [successor]


def test_the_repair_template_applies_no_changed_setting(workflow: Awx, migration: int) -> None:
    with workflow.edited_inventory(evnode_environment={"GOMEMLIMIT": "2GiB"}):
        refused = workflow.launch("evnode: repair")
    assert refused.code != 0 and "differs from the approved one" in refused.text, refused.tail()
    assert 'run the workflow "evnode: plan, approve, migrate"' in refused.text, refused.tail()


def test_the_workflow_replaces_a_wiped_host(lab: Settings, workflow: Awx, migration: int) -> None:
    lost, receipt = lab.hosts[1], history.receipt(lab, lab.hosts[0])
    fleet.replace(lab, lost)
    planned = workflow.plan(evnode_wiped=lost.name)
    assert planned.code == 0 and workflow.artifacts["evnode_approved_plan"], planned.tail()
    replaced = workflow.approve()
    assert replaced.code == 0, replaced.tail()
    assert history.receipt(lab, lab.hosts[0]) == receipt, "a new cluster was created"
    assert history.mode(lab, lost) == "raft" and workflow.artifacts["evnode_fault_tolerance"] == 1, replaced.tail()


def test_lost_joiner_is_replaced_by_the_same_command(
    lab: Settings, installed: Controller, migration: int, note: Callable[[str], None]
) -> None:
    """Two of three members continue as the cluster. The new host is not a member, although it has the old name."""
    tip = history.height(lab, lab.hosts[0])
    assert tip
    result = history.blocks(lab, lab.hosts[0], 1, tip)
    fleet.replace(lab, lab.hosts[-1])
    again = installed.run("again")
    assert again.code == 0, again.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    for host in lab.hosts:
        assert history.blocks(lab, host, 1, tip) == result, host.name
        # If members of the first cluster come back, no member of the new one votes for them.
        raft = yaml.safe_load(machine.execute(host, ["cat", f"{lab.layout.home}/config/evnode.yaml"]).stdout)["raft"]
        assert raft["node_id"] == f"{host.name}-2"
        assert raft["raft_addr"].endswith(f":{lab.layout.ports['raft'] + 1}")
    note(f"a lost joiner replaced with ansible-core {installed.ansible}: {again.seconds:.0f} s")
