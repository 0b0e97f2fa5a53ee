# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The closing summary of a run."""

from __future__ import annotations

import typing as t

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.report import report
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.stages import Stages
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.typed_command import typed_command
from tests.unit.plugins.action.test_decide import NAMES, ROOT, decided, verified


def cluster(height: int, leader: str, **more: t.Any) -> dict[str, dict[str, t.Any]]:
    return {name: verified(height, leader=name == leader, **more) for name in NAMES}


def test_the_last_stage_reads_the_closing_figures() -> None:
    plays = yaml.safe_load((ROOT / "playbooks/parts/stages.yml").read_text(encoding="utf-8"))
    assert plays[-1]["tasks"][-1]["vars"]["stage_tasks"] == "protections"
    read, *later = yaml.safe_load((ROOT / "roles/verification/tasks/protections.yml").read_text(encoding="utf-8"))
    (closing,) = [task["evnode.sequencer_ha.decide"] for task in later if "evnode.sequencer_ha.decide" in task]
    assert (closing["about"], closing["needs"]["status"]) == ("closing", read["register"])
    assert read["evnode.sequencer_ha.node_status_info"]["grow_by"] == 1


def test_the_closing_figures_replace_those_of_verify() -> None:
    hosts = cluster(463, "node-2")
    hosts["node-3"] = {"verification_status": {"unreachable": True, "msg": "gone"}}
    closing = decided("closing", hosts, raft_bootstrap_outcome={"short": "Downtime: 2.0 s after block 5."})
    stats = closing["ansible_stats"]["data"]
    assert all(figure in closing["producing"] for figure in ("node-2", "463", "2 of 3"))
    assert stats["evnode_summary"] == f"{closing['producing']} Downtime: 2.0 s after block 5."
    assert stats["evnode_leader"] == "node-2"

    stages = Stages()
    stages.play("Finalize")
    chain = {"run": "R", "sequencer": {}, "before": [{"member": name, "role": None} for name in NAMES]}
    decisions: t.Any = {"chain": chain, "verify": decided("verify", cluster(358, "node-1")), "closing": closing}
    assert [row["height"] for row in report(decisions, stages, "now")["members"]] == [463, 463, None]


def test_an_idle_lazy_chain_is_not_reported_as_stalled() -> None:
    hosts = cluster(6, "node-1", earlier=6, read_at=30.0)
    lazy, stalled = (
        decided("closing", hosts, discovery_chain={"sequencer": {"longest_interval_s": interval_s}})["producing"]
        for interval_s in (60.0, 1.0)
    )
    assert "30 s old" in stalled and "30 s old" not in lazy
    assert lazy.startswith("node-1 ") and lazy.endswith("3 of 3 members respond.")


def handover(**parts: float) -> dict[str, dict[str, t.Any]]:
    receipt = {"outcome": "committed", "healthy": True, "n": 5, "block_time_ns": {"5": 0, "6": 2e9}, "parts": parts}
    return {name: {"raft_bootstrap_handover": {"receipt": receipt}} for name in NAMES}


@pytest.mark.parametrize(("refused_s", "clients"), [(9.8, " Clients were refused for 9.8 s."), (2.04, ""), (1.0, "")])
def test_refused_clients_are_mentioned_if_that_took_longer_than_the_downtime(refused_s: float, clients: str) -> None:
    cutover = decided("cutover", handover(clients_refused_s=refused_s), discovery_chain={"cluster": {"quorum": 2}})
    assert cutover["ansible_stats"]["data"]["evnode_summary"] == f"Downtime: 2.0 s after block 5.{clients}"


def test_a_rollback_says_where_the_signing_key_still_is() -> None:
    rollback, change_of_members = (
        decided("back", handover(), discovery_chain={"state": state, "acting": NAMES, "cluster": {}})["ansible_stats"]
        for state in ("cluster", "regroup")
    )
    summary = rollback["data"]["evnode_summary"]
    assert "Downtime: 2.0 s after block 5. The signing key is still on node-2, node-3." in summary
    assert summary.endswith(typed_command("remove"))
    assert change_of_members["data"]["evnode_summary"] == "Downtime: 2.0 s after block 5."
