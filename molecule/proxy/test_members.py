# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A client of the proxy during a membership change. The removed member takes no part in the handover."""

from __future__ import annotations

import contextlib

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import fence_path
from lab import fleet, machine
from lab.testkit.clients import Client
from lab.testkit.guard import add_drop_in
from lab.testkit.stream import Stream

pytestmark = pytest.mark.extended

SETTINGS = {
    # With this lease, the removed member still accepts transactions after the others have committed the rollback.
    "evnode_config_overrides": {f"raft.{name}_timeout": "5s" for name in ("heartbeat", "election", "leader_lease")},
}


@contextlib.contextmanager
def without_ssh(host):
    """The run then cannot transfer leadership away from a removed member."""
    machine.execute(
        host, ["nft", "table inet ssh { chain c { type filter hook input priority 0; tcp dport 22 reject; }; }"]
    )
    try:
        yield
    finally:
        machine.execute(host, ["nft", "delete table inet ssh"])


@contextlib.contextmanager
def abort_and_rejoin_slowly(lab, hosts):
    """Without its fence, the coordinator refuses to commit. The nodes then rejoin only after the leader's lease."""
    unit = lab.layout.unit
    drop_in = (
        f"ExecStopPost=+/bin/rm -f {fence_path(unit)}\n"
        f"ExecStartPre=+/bin/sh -c 'test $(readlink /etc/evnode-ha/{unit}/current) != raft || sleep 4'"
    )
    for host in hosts:
        add_drop_in(lab, host, drop_in)
    try:
        yield
    finally:
        for host in hosts:
            add_drop_in(lab, host, "")


def test_removing_the_leader_loses_no_transaction(lab, controller, note):
    first, second, removed, added, unused = lab.hosts

    def run(name, members, *arguments, error=""):
        controller.inventory.write_text(yaml.safe_dump(fleet.inventory(lab, members)), encoding="utf-8")
        outcome = controller.run(name, *arguments)
        assert bool(outcome.code) == bool(error) and error in outcome.text, outcome.errors()

    def remove_leader(name, error=""):
        with (
            without_ssh(removed),
            Stream(lab, [first, second, added]),
            Client(lab, first) as on_first,
            Client(lab, second) as on_second,
        ):
            run(name, [first, second, added], "--skip-tags", "verify", error=error)
        counts = [on_first.count(), on_second.count()]
        for count in counts:
            note(f"{name} membership change: {count}")
        return counts

    lead = ("lead", [first, second, removed], "--tags", "lead", "-e", f"evnode_leader={removed.name}")
    machine.power_cut(unused)
    run("migrate", [first, second, removed], "--skip-tags", "preflight,plan,verify")
    run(*lead)
    with abort_and_rejoin_slowly(lab, [first, second]):
        counts = remove_leader("aborted", error="was removed during the handover")
    # With these timeouts, the election can take longer than the proxy holds a request.
    assert not [str(count) for count in counts if count.lost or count.twice]
    run(*lead)
    assert not [str(count) for count in remove_leader("committed") if count.errors or count.lost or count.twice]
