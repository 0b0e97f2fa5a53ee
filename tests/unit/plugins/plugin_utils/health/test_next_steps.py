# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The list with which a migration ends."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.report import page, report
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.stages import Stages
from tests.unit.plugins.plugin_utils.health.test_health import closing, cluster, findings, member

NO_PATH = {"proxy": None, "peers": None}


def migrate(results, state="single", verdict="healthy", **more):
    chain = {"state": state, "sequencer": {"db_path": "/srv/chain/data"}}
    return closing(
        results, "all", discovery_chain=chain, raft_bootstrap_outcome={"verdict": verdict, "short": ""}, **more
    )


def test_the_steps_name_this_chain_and_precede_the_health() -> None:
    title, clients, key, alerts, full_nodes, health = migrate(cluster())["lines"]
    assert title == "Next steps:"
    assert clients.startswith("  1. Give clients an address")
    assert "Protect node-2, node-3 as you protect node-1" in key
    assert "Set up alerts" in alerts
    assert full_nodes.endswith(typed_command("status"))
    assert health.startswith("Health: healthy.")


def test_notices_become_steps_and_stay_in_the_json() -> None:
    leader = member("node-1", clients=NO_PATH, profile={"restart": "its timeouts changed"})
    result = migrate({**cluster(clients=NO_PATH), "node-1": leader})
    assert result["lines"][0] == "Next steps:"
    assert result["lines"][1].startswith("  1. Clients must follow the leader")
    assert result["lines"][5] == f"  5. node-1 needs a restart: its timeouts changed. Run {typed_command('restart')}"
    assert set(findings(result)) == {("clients-not-routed", None), ("restart-pending", "node-1")}


@pytest.mark.parametrize(
    ("state", "verdict", "age_s"),
    [("cluster", None, 0), ("regroup", "healthy", 0), ("single", "aborted", 0), ("single", "healthy", 900)],
)
def test_other_runs_have_no_steps(state, verdict, age_s) -> None:
    assert "Next steps:" not in migrate(cluster(age_s=age_s), state, verdict)["lines"]


def test_unchecked_da_access_becomes_a_step() -> None:
    checked = {"verdicts": [{"id": "da-unchecked"}]}
    lines = migrate(cluster(), preflight_result=checked)["lines"]
    assert sum(line.endswith(typed_command("lead", evnode_leader="MEMBER")) for line in lines) == 1


def test_the_report_has_the_steps() -> None:
    stages = Stages()
    stages.play("Finalize")
    decisions = {"chain": {"run": "R", "sequencer": {}, "before": []}, "health": migrate(cluster())}
    assert "<li>Protect node-2, node-3" in page(report(decisions, stages, "now"))


def test_each_host_whose_data_is_a_link_is_named_and_the_cluster_stays_healthy() -> None:
    problem = {"protection": "backup-jobs", "reason": "data is a link", "remedy": "add data.store", "command": None}
    linked = {name: member(name, missing_protections=[problem]) for name in ("node-2", "node-3")}
    result = migrate({**cluster(), **linked})
    assert all(f"{name} has no block store at the original path" in " ".join(result["lines"]) for name in linked)
    assert result["health"]["state"] == "healthy"
