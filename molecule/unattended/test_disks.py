# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A follower has its Raft log and the state of the services on small volumes, which fill up one after the other."""

from __future__ import annotations

import contextlib
import re

import pytest
import requests

from lab import machine
from lab.shell import wait_for
from lab.testkit import history, operator, power

pytestmark = pytest.mark.extended

HOSTS = 3
VOLUME_MIB = 300
_MOVE = f"cp -a $1 /tmp/saved; mount -t tmpfs -o size={VOLUME_MIB}m volume $1; cp -aT /tmp/saved $1; rm -r /tmp/saved"


def systemctl(host, *arguments):
    machine.execute(host, ["systemctl", *arguments])


@pytest.fixture(scope="module")
def paths(lab):
    unit = lab.layout.unit
    return {
        "raft": f"{lab.layout.home}/raft",
        "records": f"/var/lib/evnode-ha/{unit}",
        "watch": f"/var/lib/private/evnode-watch-{unit}",
    }


@pytest.fixture(scope="module")
def member(lab, controller, paths):
    controller.run_tags("all")
    host = power.wait_for_following_joiner(lab)
    units = [lab.layout.unit, *(f"evnode-{kind}-{lab.layout.unit}" for kind in ("watch", "guard", "da"))]
    systemctl(host, "stop", *units)
    for path in paths.values():
        machine.execute(host, ["sh", "-ec", _MOVE, "move", path])
    machine.execute(host, ["chmod", "700", lab.layout.home])
    systemctl(host, "start", *units)
    operator.wait_until_healthy(controller)
    return host


@contextlib.contextmanager
def fill(host, path):
    machine.execute(host, ["sh", "-c", f"cat /dev/zero >{path}/filler"], check=False)
    try:
        yield
    finally:
        machine.execute(host, ["rm", f"{path}/filler"])


def read_metric(host, name, label):
    with requests.Session() as session:
        session.trust_env = False
        text = session.get(f"http://{host.address}:9310/metrics", timeout=30).text
    return {key: int(value) for key, value in re.findall(rf'^evnode_ha_{name}{{.*{label}="(.*)"}} (\d+)$', text, re.M)}


def wait_for_metric(host, name, label, key, is_expected):
    def find_problem():
        values = read_metric(host, name, label)
        return None if key in values and is_expected(values[key]) else str(values)

    wait_for(name, find_problem, timeout=120, interval=2)


def list_degrading(controller):
    reasons = controller.run_status().health["reasons"]
    return [(each["id"], each["member"], each["message"]) for each in reasons if each["severity"] != "notice"]


def test_every_volume_has_a_metric(member, paths):
    for path in paths.values():
        wait_for_metric(member, "disk_size_bytes", "path", path, lambda size: size == VOLUME_MIB << 20)


def test_a_stopped_member_starts_although_its_records_cannot_be_written(lab, controller, member, paths):
    systemctl(member, "stop", lab.layout.unit)
    with fill(member, paths["records"]):
        # The last page of the journal would still take a few entries.
        machine.execute(member, ["truncate", "--size=%4096", f"{paths['records']}/journal.jsonl"])
        controller.run_tags("repair")
        power.wait_for_leader(lab)
        ((reason, name, message),) = list_degrading(controller)
    assert (reason, name) == ("disk-full", member.name) and paths["records"] in message


def test_a_member_with_a_full_raft_disk_starts_only_after_space_is_freed(lab, controller, member, paths):
    systemctl(member, "stop", lab.layout.unit)
    with fill(member, paths["raft"]):
        wait_for_metric(member, "disk_available_bytes", "path", paths["raft"], lambda free: free == 0)
        refused = controller.run("refused", "--tags", "repair")
        assert refused.code and f"the disk with {paths['raft']}, so free space" in refused.text, refused.tail()
        assert history.height(lab, member) is None
        status = operator.run(controller, "status", "--tags", "status")
    assert "Health: healthy" in operator.follow(controller, status, "by itself then, run ").text


def test_a_service_that_cannot_write_its_state_is_not_healthy(controller, member, paths):
    with fill(member, paths["watch"]):
        wait_for_metric(member, "service_failed_duties", "service", "watch", bool)
        ((reason, name, message),) = list_degrading(controller)
    assert (reason, name) == ("disk-full", member.name) and paths["watch"] in message
