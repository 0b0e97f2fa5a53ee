# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With the real node and little memory, the followers of version 1.4.0 are killed, and today's restart in time."""

from __future__ import annotations

import os
import time

import pytest
import yaml

from lab import machine
from lab.bench import export_tree
from lab.shell import wait_for
from lab.testkit import history, operator, power
from lab.testkit.clients import Client
from lab.testkit.ledger import Ledger
from lab.testkit.memory import MemoryLimit, read_anonymous
from lab.testkit.playbook import EXAMPLE_SETTINGS, Controller

pytestmark = [
    pytest.mark.extended,
    pytest.mark.skipif(not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in has no leak"),
]

HOSTS = 3
PACKAGES = "haproxy"
# Go counts testapp's empty queue of 2.4 GB as live data. By default, as much garbage would hide the leak.
SETTINGS = {**yaml.safe_load(EXAMPLE_SETTINGS.read_text(encoding="utf-8")), "evnode_environment": {"GOGC": "5"}}
RELEASE = "dbba0b4"
LIMIT = 1200 << 20
RATE, PADDING = 15, 20000
KILLED_WITHIN_S, SURVIVES_S = 15 * 60, 45 * 60


def send_load(lab):
    """testapp does not execute these transactions, so its own state does not grow."""
    return Client(lab, lab.hosts[0], RATE, changes_state=False, padding=PADDING)


def test_a_follower_of_the_release_is_killed(lab, directory, note):
    source = export_tree(RELEASE)
    released = Controller(
        lab, directory / "released", cwd=source, collections=source / "collections", settings=SETTINGS
    )
    released.run_tags("all")
    leader, began_at = power.wait_for_leader(lab), time.monotonic()
    with MemoryLimit(lab, LIMIT) as limit, send_load(lab):
        wait_for(
            "the kill of a follower",
            lambda: None if set(limit.killed) - {leader.name} else f"peak {limit.peak >> 20} MiB",
            timeout=KILLED_WITHIN_S,
        )
        sizes = {host.name: read_anonymous(lab, host) >> 20 for host in lab.hosts}
    note(f"1.4.0: {limit.killed} killed after {time.monotonic() - began_at:.0f} s, {leader.name} leads, MiB: {sizes}")
    assert leader.name not in limit.killed


def test_the_printed_command_frees_the_memory(lab, controller):
    """The services are still those of the release, which restart nothing."""
    power.wait_for_leader(lab)
    largest = max(read_anonymous(lab, host) for host in lab.hosts)
    with MemoryLimit(lab, largest * 5 // 4):
        operator.follow(controller, operator.run(controller, "status", "--tags", "status"), "memory now, run ")
        assert "memory-low" not in {reason for reason, _member in controller.run_status().reasons()}


def test_every_member_restarts_in_time(lab, controller, note):
    controller.run_tags("repair")
    first, most_down = history.height(lab, power.wait_for_leader(lab)), 0
    with MemoryLimit(lab, LIMIT) as limit, send_load(lab) as client:
        ends_at = time.monotonic() + SURVIVES_S
        while time.monotonic() < ends_at and not limit.killed:
            most_down = max(most_down, sum(history.height(lab, host) is None for host in lab.hosts))
            time.sleep(0.25)
    count = client.count(power.wait_for_leader(lab))
    command = ["journalctl", "--output=cat", f"--unit=evnode-repair-{lab.layout.unit}"]
    restarts = {host.name: machine.execute(host, command).stdout.count("of memory (repair") for host in lab.hosts}
    note(f"restarts {restarts}, peak {limit.peak >> 20} of {LIMIT >> 20} MiB; {count}")
    assert (limit.killed, most_down, count.lost, count.twice) == ([], 1, [], [])
    assert Ledger(lab).find_second_blocks(first) == []
