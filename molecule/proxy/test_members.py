# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A client of the proxy during a membership change. The removed member takes no part in the handover."""

from __future__ import annotations

import pytest
import yaml

from lab import fleet, machine
from lab.testkit.clients import Client

pytestmark = pytest.mark.extended

PACKAGES = "haproxy"
SETTINGS = {
    "evnode_client_proxy": True,
    # With this lease, the removed member still accepts transactions after the others have committed the rollback.
    "evnode_config_overrides": {f"raft.{name}_timeout": "5s" for name in ("heartbeat", "election", "leader_lease")},
}


def test_removing_the_leader_loses_no_transaction(lab, controller, note):
    first, second, removed, added, unused = lab.hosts

    def run(name, members, *arguments):
        controller.inventory.write_text(yaml.safe_dump(fleet.inventory(lab, members)), encoding="utf-8")
        outcome = controller.run(name, *arguments)
        assert outcome.code == 0, outcome.errors()

    machine.power_cut(unused)
    run("migrate", [first, second, removed], "--skip-tags", "preflight,plan,verify")
    run("lead", [first, second, removed], "--tags", "lead", "-e", f"evnode_leader={removed.name}")
    with Client(lab, first) as on_first, Client(lab, second) as on_second:
        run("members", [first, second, added], "--skip-tags", "verify")
    counts = [on_first.count(), on_second.count()]
    for count in counts:
        note(f"membership change: {count}")
    assert not [str(count) for count in counts if count.errors or count.lost or count.twice]
