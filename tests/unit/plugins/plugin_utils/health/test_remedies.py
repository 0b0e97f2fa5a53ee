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
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.remedies import adapt_remedy
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.members import Host
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.prerequisites import Situation
from tests.unit.plugins.plugin_utils.health.test_health import (
    NO_NFT,
    UNREACHABLE,
    closing,
    cluster,
    findings,
    member,
    node,
    stopped,
    waiting,
)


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
    hosts = {name: Host() if name == down else Host("raft", 1, dict.fromkeys(names, "")) for name in names}
    situation = Situation(hosts, {}, {name: name for name in names}, "node-1", size, [], [])
    finding = Finding(reason, DOWN if reason == "no-quorum" else DEGRADED, "node-2", "", "Run it", command=command)
    run: t.Any = mock.Mock(**{"tags.selected": {"status"}})
    note = f" (that has to wait until you bring back {down})" if waits else ""
    assert adapt_remedy(run, situation, finding).remedy == f"Run it{note}"


def test_the_health_has_the_note_only_while_the_host_is_unreachable() -> None:
    problem = {**NO_NFT, "remedy": f"run {playbook_command('repair')}", "command": "repair"}
    results = {**cluster(), "node-2": member("node-2", missing_protections=[problem])}
    assert "has to wait" not in " ".join(closing(results)["lines"])
    assert "has to wait until you bring back node-3" in " ".join(closing({**results, "node-3": UNREACHABLE})["lines"])


@pytest.mark.parametrize(
    ("error", "reason"),
    [
        ("it cannot write to /tmp (No space left on device)", "disk-full"),
        ("/usr/bin/python3: not found", "unreachable"),
    ],
)
def test_a_host_that_cannot_run_a_module_is_not_called_lost(error: str, reason: str) -> None:
    result = closing({**cluster(), "node-3": {"failed": True, "msg": f"Ansible cannot run a module there: {error}"}})
    assert findings(result) == [(reason, "node-3")]
    assert error in result["lines"][0] and "lost" not in " ".join(result["lines"])


@pytest.mark.parametrize(("listed", "has_command"), [("10.0.0.3", False), ("10.0.9.9", True)])
def test_a_lost_address_is_one_finding(listed: str, has_command: bool) -> None:
    """``listed``: its address in the cluster. The inventory has 10.0.0.3."""
    refused = {"failed": [{"address": "10.0.0.1", "port": 5001, "purpose": "raft", "is_refused": True}]}
    results = {
        **cluster(),
        "node-1": member("node-1", member_address="10.0.0.1", unit_since_s=600),
        "node-3": stopped(
            "node-3", crashes=9, profile={"lost_address": listed}, missing_protections=[NO_NFT], reach=refused
        ),
    }
    result = closing(results)
    assert findings(result) == [("address-changed", "node-3")]
    assert ("ansible-playbook" in result["lines"][1]) is has_command


def test_full_disks_are_no_lost_quorum() -> None:
    """Equal disks fill up together."""
    full = {"failed": True, "msg": "Ansible cannot run a module there: No space left on device"}
    result = closing({"node-1": waiting("node-1"), "node-2": full, "node-3": full})
    assert ("disk-full", "node-2") in findings(result) and "lost" not in " ".join(result["lines"])


def test_no_remedy_starts_a_member_during_a_split_brain() -> None:
    results = {"node-1": node("unmanaged"), "node-2": member("node-2", leader=True), "node-3": stopped("node-3")}
    assert findings(closing(results)) == [("split-brain", "node-1")]
