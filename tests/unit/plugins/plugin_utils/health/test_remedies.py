# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""While a host is unreachable, a remedy says whether its command has to wait."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.playbook import playbook_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import DEGRADED, DOWN, Finding
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.production import Hosts
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.remedies import adapt_remedy
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.results import UnreadableHost
from tests.unit.plugins.plugin_utils.health.test_health import NO_NFT, UNREACHABLE, closing, cluster, member


@pytest.mark.parametrize(
    ("size", "down", "reason", "command", "waits"),
    [
        (3, "node-3", "restart-pending", "restart", True),
        (5, "node-3", "restart-pending", "restart", False),
        (5, "node-1", "restart-pending", "restart", False),
        (5, "node-3", "client-proxy", "repair", False),
        (5, "node-3", "cannot-start", "rebuild", True),
        (3, "node-3", "guard", "repair", False),
        (3, "node-3", "raft-firewall", "repair", True),
        (3, "node-3", "old-member", "migrate", True),
        (3, "node-3", "member-stopped", "repair", False),
        (3, "node-3", "no-quorum", "repair", False),
        (3, "node-3", "maintenance", "resume", False),
        (3, "node-3", "protections-unknown", "status", False),
        (3, "node-3", "port-closed", None, False),
    ],
)
def test_commands_that_need_the_host(size: int, down: str, reason: str, command: str | None, waits: bool) -> None:
    names = [f"node-{number + 1}" for number in range(size)]
    hosts = Hosts({}, {}, {down: UnreadableHost("No route", is_unreachable=True)}, "node-1", names)
    finding = Finding(reason, DOWN if reason == "no-quorum" else DEGRADED, "node-2", "", "Run it", command=command)
    run: t.Any = mock.Mock(**{"tags.selected": {"status"}})
    note = f" (that has to wait until you bring back {down})" if waits else ""
    assert adapt_remedy(run, hosts, finding).remedy == f"Run it{note}"


def test_the_health_has_the_note_only_while_the_host_is_unreachable() -> None:
    problem = {**NO_NFT, "remedy": f"run {playbook_command('repair')}", "command": "repair"}
    results = {**cluster(), "node-2": member("node-2", missing_protections=[problem])}
    assert "has to wait" not in " ".join(closing(results)["lines"])
    assert "has to wait until you bring back node-3" in " ".join(closing({**results, "node-3": UNREACHABLE})["lines"])
