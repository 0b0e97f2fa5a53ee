# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The closing summary of a run."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.report import report
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.stages import Stages
from tests.unit.plugins.action.test_decide import NAMES, run_decision, verified
from tests.unit.plugins.plugin_utils.health.test_health import UNREACHABLE, closing, cluster, single


def test_the_closing_figures_replace_those_of_verify() -> None:
    stages = Stages()
    stages.play("Finalize")
    decisions: t.Any = {
        "chain": {"run": "R", "sequencer": {}, "before": [{"member": name, "role": None} for name in NAMES]},
        "verify": run_decision("verify_cluster", {name: verified(358, leader=name == "node-1") for name in NAMES}),
        "health": closing({**cluster(height=463), "node-3": UNREACHABLE}, "all"),
    }
    assert [row["height"] for row in report(decisions, stages, "now")["members"]] == [463, 463, None]


def handover(**parts: float) -> dict[str, dict[str, t.Any]]:
    receipt = {"outcome": "committed", "healthy": True, "n": 5, "block_time_ns": {"5": 0, "6": 2e9}, "parts": parts}
    return {name: {"handover_result": {"receipt": receipt}} for name in NAMES}


@pytest.mark.parametrize(("refused_s", "clients"), [(9.8, " Clients were refused for 9.8 s."), (2.04, ""), (1.0, "")])
def test_refused_clients_are_mentioned_if_that_took_longer_than_the_downtime(refused_s: float, clients: str) -> None:
    cutover = run_decision(
        "cutover_outcome", handover(clients_refused_s=refused_s), discovery_chain={"cluster": {"quorum": 2}}
    )
    assert cutover["ansible_stats"]["data"]["evnode_summary"] == f"Downtime: 2.0 s after block 5.{clients}"


def test_rollback_reports_where_the_signing_key_remains() -> None:
    rollback, change_of_members = (
        run_decision(
            "rollback_outcome", handover(), discovery_chain={"state": state, "raft_members": NAMES, "cluster": {}}
        )
        for state in ("cluster", "regroup")
    )
    summary = closing(single(), "rollback", rollback_outcome=rollback)["ansible_stats"]["data"]["evnode_summary"]
    assert summary.startswith("Health: healthy. node-1 is producing blocks as the single sequencer")
    assert "Downtime: 2.0 s after block 5. The signing key is still on node-2, node-3." in summary
    assert summary.endswith(typed_command("remove"))
    assert change_of_members["ansible_stats"]["data"]["evnode_summary"] == "Downtime: 2.0 s after block 5."


@pytest.mark.parametrize(
    ("downtimes", "sentence"),
    [
        ([1.2], "The leadership transfer before the rollback added 1.2 s (total downtime 3.2 s)."),
        ([1.2, 0.4], "The 2 leadership transfers before the rollback added 1.6 s (total downtime 3.6 s)."),
        ([1.2, None], "The 2 leadership transfers before the rollback added downtime that was not measured."),
    ],
)
def test_rollback_reports_the_downtime_of_its_transfers(downtimes: list[float | None], sentence: str) -> None:
    hosts = handover()
    for name, seconds in zip(reversed(NAMES), downtimes, strict=False):
        result = hosts[name]["handover_result"]
        result["receipt"] = {**result["receipt"], "transfer_downtimes_s": [seconds]}
    chain = {"state": "cluster", "raft_members": NAMES, "cluster": {}}
    rollback = run_decision("rollback_outcome", hosts, discovery_chain=chain)
    summary = closing(single(), "rollback", rollback_outcome=rollback)["ansible_stats"]["data"]["evnode_summary"]
    assert f"Downtime: 2.0 s after block 5. {sentence}" in summary
