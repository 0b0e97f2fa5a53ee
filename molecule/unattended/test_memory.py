# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With the real `evm` and little memory, the followers of version 1.4.0 are killed, and today's restart in time."""

from __future__ import annotations

import time

import pytest

from lab import execution, machine
from lab.bench import export_tree
from lab.shell import wait_for
from lab.testkit import history, operator, power
from lab.testkit.clients import Client
from lab.testkit.ledger import Ledger
from lab.testkit.memory import MemoryLimit, read_anonymous
from lab.testkit.playbook import RELEASED_SETTINGS, Controller

pytestmark = [
    pytest.mark.extended,
    # The stand-in has no leak, and testapp's empty queue of 2.4 GB hides it.
    pytest.mark.skipif(not execution.IS_RETH, reason="not applicable: RETH_BINARY is not set"),
]

HOSTS = 3
EXECUTION = "geth on node-1"
RELEASE = "dbba0b4"
RATE, PADDING = 2, 60_000
LIMIT = 680 << 20
KILLED_WITHIN_S, SURVIVES_S = 15 * 60, 45 * 60


def send_load(lab):
    """The call data is in every block, but not in the state."""
    return Client(lab, lab.hosts[0], RATE, padding=PADDING)


def list_processes(lab):
    return {pid for host in lab.hosts for pid in machine.pids(host, f"{lab.layout.unit}.service")}


def test_a_follower_of_the_release_is_killed(lab, directory, note):
    source = export_tree(RELEASE)
    released = Controller(
        lab, directory / "released", cwd=source, collections=source / "collections", settings=RELEASED_SETTINGS
    )
    released.run_tags("all")
    leader, began_at = power.wait_for_leader(lab), time.monotonic()
    with MemoryLimit(lab, LIMIT) as limit, send_load(lab):
        wait_for("a kill", lambda: None if limit.killed else f"peak {limit.peak >> 20} MiB", timeout=KILLED_WITHIN_S)
    note(f"1.4.0: {limit.killed} killed after {time.monotonic() - began_at:.0f} s; {leader.name} was the leader")
    assert leader.name not in limit.killed


def test_the_printed_command_restarts_every_node_that_is_short_of_memory(lab, controller):
    """The services are still those of the release, which restart nothing."""
    power.wait_for_leader(lab, timeout=300)
    before = list_processes(lab)
    with MemoryLimit(lab, min(read_anonymous(lab, host) for host in lab.hosts)):
        status = operator.run(controller, "status", "--tags", "status")
    operator.follow(controller, status, "memory now, run ")
    assert not before & list_processes(lab)


def test_every_member_restarts_in_time(lab, controller, note):
    controller.run_tags("all")
    first, down_together = history.height(lab, power.wait_for_leader(lab)), {}
    with MemoryLimit(lab, LIMIT) as limit, send_load(lab) as client:
        # A monitor that has seen more memory within the last hour would blame another process.
        for host in lab.hosts:
            machine.execute(host, ["systemctl", "restart", f"evnode-da-{lab.layout.unit}"])
        ends_at = time.monotonic() + SURVIVES_S
        while time.monotonic() < ends_at and not limit.killed:
            if len(down := [host.name for host in lab.hosts if history.height(lab, host) is None]) > 1:
                down_together[time.strftime("%T")] = down
            time.sleep(0.25)
    count = client.count(power.wait_for_leader(lab))
    command = ["journalctl", "--output=cat", f"--unit=evnode-repair-{lab.layout.unit}"]
    restarts = {host.name: machine.execute(host, command).stdout.count("of memory (repair") for host in lab.hosts}
    note(f"restarts {restarts}, peak {limit.peak >> 20} MiB; {count}")
    assert (limit.killed, down_together, count.lost, count.twice) == ([], {}, [], [])
    assert Ledger(lab).find_second_blocks(first) == []
