# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts change under a running cluster. `status` names each fault, no run walks into it, and the remedy works."""

from __future__ import annotations

import contextlib
import re
import urllib.request
from collections.abc import Iterator, Sequence

import pytest

from lab import chain, delay, machine, slow_disk
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history, operator, path_mtu, power
from lab.testkit.manual import Procedure
from lab.testkit.playbook import Controller, Status

pytestmark = pytest.mark.extended

HOSTS = 3
# Self-repair would move the leadership while a test still relies on it.
SETTINGS = {"evnode_self_repair": False}
PATH_MTU = 1400


@pytest.fixture(scope="module")
def migrated(controller: Controller) -> None:
    controller.run_tags("all")
    operator.wait_until_healthy(controller)


@pytest.fixture
def members(lab: Settings, controller: Controller, migrated: None) -> Iterator[list[Host]]:
    """The leader, then its followers. After the test, the cluster has to be healthy again."""
    leader = power.wait_for_leader(lab)
    yield [leader, *(host for host in lab.hosts if host != leader)]

    def find_problem() -> str | None:
        health = controller.run_status().health
        return None if (health["state"], health["fault_tolerance"]) == ("healthy", 1) else str(health["reasons"])

    wait_for("a healthy cluster that tolerates a failure", find_problem, timeout=180)


def shell(host: Host, script: str) -> str:
    return machine.execute(host, ["sh", "-ec", script]).stdout


def list_reasons(status: Status, identity: str) -> list[dict[str, str]]:
    return [reason for reason in status.health["reasons"] if reason["id"] == identity]


def list_warnings(status: Status) -> set[tuple[str, str]]:
    return {(reason["id"], reason["member"]) for reason in status.health["reasons"] if reason["severity"] != "notice"}


def follow_on_host(lab: Settings, reason: dict[str, str], intact: Host) -> None:
    """Run the printed command, or copy the files that the message names from an intact member."""
    host = next(host for host in lab.hosts if host.name == reason["member"])
    if command := reason["remedy"].partition("on that host: ")[2]:
        shell(host, command)
        return
    assert re.match("Copy .* from another member", reason["remedy"]), reason
    for path in re.findall(r" (/\S*[^\s.])", reason["message"]):
        source, target = (machine.root(each) / path.lstrip("/") for each in (intact, host))
        owner, mode = shell(intact, f"stat --format '%U:%G %a' {path}").split()
        target.with_suffix(".new").write_bytes(source.read_bytes())
        new = f"/{target.with_suffix('.new').relative_to(machine.root(host))}"
        shell(host, f"chown {owner} {new}; chmod {mode} {new}; mv {new} {path}")


def require_refusal(lab: Settings, controller: Controller, cause: str, *arguments: str) -> None:
    before = [machine.pids(host, f"{lab.layout.unit}.service") for host in lab.hosts]
    outcome = operator.run(controller, "refused", "--tags", *arguments)
    assert outcome.code and cause in outcome.text, outcome.tail()
    assert [machine.pids(host, f"{lab.layout.unit}.service") for host in lab.hosts] == before


def test_units_that_would_not_come_back_after_a_reboot(lab, controller, members):
    leader, first, _second = members
    unit = lab.layout.unit
    units = [f"{unit}.service", f"evnode-guard-{unit}.service", f"evnode-proxy-{unit}.socket"]
    shell(first, f"systemctl disable --quiet {' '.join(units)}")
    shell(leader, f"rm /usr/local/lib/evnode-guard-{unit}.pyz")
    status = controller.run_status()
    assert list_warnings(status) == {("not-enabled", first.name), ("cannot-restart", leader.name)}
    assert status.health["fault_tolerance"] == 0
    follow_on_host(lab, list_reasons(status, "not-enabled")[0], leader)
    assert shell(first, f"systemctl is-enabled {' '.join(units)}").split() == ["enabled"] * len(units)
    assert "--tags repair" in list_reasons(status, "cannot-restart")[0]["remedy"]
    controller.run_tags("repair")


def test_no_run_relies_on_a_member_that_has_lost_a_file(lab, controller, members):
    leader, first, second = members
    shell(first, f"rm {lab.layout.home}/config/signer.json; chown root: {lab.layout.passphrase_file}")
    shell(first, f"chmod 600 {lab.layout.passphrase_file}")
    status = controller.run_status()
    assert list_warnings(status) == {("cannot-restart", first.name)}
    assert "3 of 3 members are in sync, and no further failure is tolerated" in status.health["summary"]
    cause = f"{first.name} could not restart, because the signing key is missing"
    require_refusal(lab, controller, cause, "maintenance", "-e", f"evnode_maintenance={second.name}")
    require_refusal(lab, controller, cause, "lead", "-e", f"evnode_leader={second.name}")
    require_refusal(lab, controller, cause, "backup")
    for reason in list_reasons(status, "cannot-restart"):
        follow_on_host(lab, reason, leader)


def test_files_that_were_replaced(lab, controller, members):
    leader, first, second = members
    layout = lab.layout
    shell(first, f"echo another >{layout.passphrase_file}; echo >>{layout.home}/config/genesis.json")
    shell(second, f"head -c 99999 {layout.binary} >/tmp/part; chmod 755 /tmp/part; mv /tmp/part {layout.binary}")
    status = controller.run_status()
    assert list_warnings(status) == {("cannot-restart", first.name), ("cannot-restart", second.name)}
    reasons = list_reasons(status, "cannot-restart")
    for reason, cause in zip(
        sorted(reasons, key=lambda reason: reason["member"] != first.name),
        ["does not decrypt", "differs from the genesis", "was replaced"],
        strict=True,
    ):
        assert cause in reason["message"]
        follow_on_host(lab, reason, leader)


def test_raft_state_that_was_deleted_under_a_running_node(lab, controller, members):
    victim = members[1]
    shell(victim, f"rm -r {lab.layout.home}/raft/*")
    (reason,) = list_reasons(controller.run_status(), "cannot-restart")
    assert reason["member"] == victim.name and "stop its unit" in reason["remedy"]
    shell(victim, f"systemctl stop {lab.layout.unit}")
    with Procedure(controller, reason["remedy"].split()[-1].rstrip(".")) as page:
        page.values["node-3"] = victim.name
        page.run("status")
        page.run("repair")


@pytest.mark.parametrize("seconds", [0.4, 1.4])
def test_a_slow_disk(lab, controller, members, seconds):
    _leader, slow, fast = members
    with slow_disk.delay_fsync(lab, seconds, [slow]):
        status = controller.run_status()
        require_refusal(lab, controller, slow.name, "lead", "-e", f"evnode_leader={fast.name}")
    assert ("slow-disk", slow.name) in list_warnings(status) and status.health["fault_tolerance"] == 0
    assert "Raft port" not in " ".join(each["remedy"] for each in status.health["reasons"])


def test_a_clock_that_is_behind(lab, controller, members):
    """Only Python's clock is shifted, because the hosts share the kernel's."""
    late = members[1]
    path = "/usr/lib/python3/dist-packages/late.pth"
    machine.execute(late, ["mkdir", "-p", path.rpartition("/")[0]])
    machine.execute(late, ["tee", path], stdin="import time; time.time = lambda now=time.time: now() - 40\n")
    try:
        status = controller.run_status()
        require_refusal(lab, controller, f"{late.name} could not take over", "lead", "-e", f"evnode_leader={late.name}")
    finally:
        shell(late, f"rm {path}")
    assert ("clock-offset", late.name) in list_warnings(status) and status.health["fault_tolerance"] == 0


@contextlib.contextmanager
def drop_large_packets(lab: Settings, host: Host, peers: Sequence[Host]) -> Iterator[None]:
    try:
        with path_mtu.drop_large_packets(lab, [path for peer in peers for path in ((host, peer), (peer, host))]):
            yield
    finally:
        set_mtu(lab.hosts, 1500)


def set_mtu(hosts: Sequence[Host], mtu: int) -> None:
    for host in hosts:
        device = shell(host, f"ip -oneline address show to {host.address}").split()[1]
        # A real interface splits a larger write into packets before the switch sees them.
        shell(host, f"ip link set {device} mtu {mtu} gso_max_segs 1")


def test_a_member_that_gets_no_large_packets(lab, controller, members):
    leader, first, second = members
    with drop_large_packets(lab, first, [leader, second]):
        transaction = urllib.request.Request(
            f"http://{leader.address}:{lab.layout.ports['app']}/tx", b"k=" + b"v" * 2000
        )
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(transaction, timeout=30).close()
        history.wait_for_height(lab, chain.wait_for_blocks(lab, leader, above=0) + 3, [leader], timeout=300)
        status = controller.run_status()
        assert ("path-mtu", first.name) in list_warnings(status) and first.name not in status.health["in_sync"]
        assert "Raft port" not in " ".join(reason["remedy"] for reason in status.health["reasons"])
        assert "lower their interfaces' MTU" in list_reasons(status, "path-mtu")[0]["remedy"]
        set_mtu(members, PATH_MTU)
        operator.wait_until_healthy(controller)


def test_followers_that_exchange_no_large_packets(lab, controller, members):
    """That does no harm until the leader stops."""
    leader, first, second = members
    with drop_large_packets(lab, first, [second]):
        status = controller.run_status()
        (reason,) = list_reasons(status, "path-mtu")
        assert first.name in reason["message"] and second.name in reason["message"]
        assert leader.name not in reason["message"] and status.health["fault_tolerance"] == 0
        require_refusal(lab, controller, "drops large packets", "lead", "-e", f"evnode_leader={first.name}")


def test_an_rtt_that_has_outgrown_the_raft_timeouts(lab, controller, members):
    """The remedy also proves that every member starts with the files that the earlier tests have restored."""
    # Until the first leader restarts, its followers have a lease of 600 ms.
    with delay.between_hosts(lab, 0.1):
        status = operator.run(controller, "status", "--tags", "status")
        assert "too long for the leader lease" in status.text, status.tail()
        operator.follow(controller, status, "adapt the timeouts with ")
        assert not list_reasons(controller.run_status(), "raft-timings")
