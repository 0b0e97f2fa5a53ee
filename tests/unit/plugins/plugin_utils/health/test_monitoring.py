# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The generated files follow the block time, and those of several chains fit into one Prometheus."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path
from unittest import mock

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.monitoring import (
    monitoring_files,
    render_alerts,
    render_scrape_job,
)

needs_promtool = pytest.mark.skipif(not shutil.which("promtool"), reason="needs promtool")


@pytest.mark.parametrize(
    ("alert", "threshold"),
    [
        ("EvnodeNoBlock", "offset 190s"),
        ("EvnodeProxyNotServing", "offset 190s"),
        ("EvnodeDaBacklog", "> 6000"),
        ("EvnodeDaNotPublishing", "[180s]"),
    ],
)
def test_thresholds_of_a_fast_lazy_chain(alert, threshold):
    rules = yaml.safe_load(render_alerts("c", 0.1, 60, 90))["groups"][0]["rules"]
    assert threshold in next(rule["expr"] for rule in rules if rule["alert"] == alert)


@pytest.mark.parametrize(("prunes", "informational"), [(True, []), (False, ["EvnodeDaIncludedFrozen"])])
def test_a_frozen_height_needs_the_operator_only_with_pruning(prunes, informational):
    rules = yaml.safe_load(render_alerts("c", 1, 1, 60, prunes=prunes))["groups"][0]["rules"]
    assert [rule["alert"] for rule in rules if rule["labels"]["severity"] == "info"] == informational


def promtool(directory: Path, command: list[str], document: object) -> None:
    (directory / "input.yml").write_text(yaml.safe_dump(document))
    done = subprocess.run(
        ["promtool", *command, "input.yml"], cwd=directory, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr


@needs_promtool
def test_the_files_of_two_chains_load_together(tmp_path):
    jobs = []
    for number, chain_id in enumerate(["main", 'té "st\\(1']):
        jobs += yaml.safe_load(render_scrape_job(chain_id, [f"127.0.0.1:{number + 1}"]))["scrape_configs"]
        (tmp_path / f"{number}.yml").write_text(render_alerts(chain_id, 1, 1, 60))
    promtool(tmp_path, ["check", "config"], {"scrape_configs": jobs, "rule_files": ["0.yml", "1.yml"]})
    assert jobs[0]["static_configs"][0]["labels"] == {"job": "evnode", "evnode_chain": "main"}


@needs_promtool
@pytest.mark.parametrize(
    ("label", "chain_id", "alerts"),
    [
        pytest.param("main.1", "main.1", 2, id="own chain"),
        pytest.param("", "main.1", 2, id="job of an earlier release"),
        pytest.param("main-1", "main-1", 0, id="other chain"),
    ],
)
def test_the_rules_apply_to_their_own_chain(tmp_path, label, chain_id, alerts):
    (tmp_path / "rules.yml").write_text(render_alerts("main.1", 1, 1, 60))
    series = [
        f'up{{job="evnode", evnode_chain="{label}", instance="a"}}',
        f'evnode_ha_last_block_seconds{{evnode_chain="{label}", chain_id="{chain_id}", instance="b"}}',
    ]
    firing = 'count(ALERTS{alertstate="firing", alertname=~"EvnodeNoBlock|EvnodeMemberDown"}) or vector(0)'
    case = {
        "interval": "1m",
        "input_series": [{"series": name, "values": "0x3"} for name in series],
        "promql_expr_test": [{"expr": firing, "eval_time": "2m", "exp_samples": [{"labels": "{}", "value": alerts}]}],
    }
    promtool(tmp_path, ["test", "rules"], {"rule_files": ["rules.yml"], "evaluation_interval": "1m", "tests": [case]})


@pytest.mark.parametrize(
    ("tag", "joiner_mode", "first_target", "expected"),
    [
        ("rollback", "follower", "127.0.0.1:9310", [["127.0.0.1:9310"]]),
        ("remove", "absent", "127.0.0.1:9310", [["127.0.0.1:9310"]]),
        pytest.param("rollback", "raft", "127.0.0.1:9310", [], id="a member is left"),
        pytest.param("rollback", "follower", "127.0.0.9:9310", [], id="the job of another chain"),
        pytest.param("rollback", "follower", None, [], id="no job"),
        ("status", "follower", "127.0.0.1:9310", []),
    ],
)
def test_a_rollback_drops_the_joiners_from_the_job(tmp_path, monkeypatch, tag, joiner_mode, first_target, expected):
    monkeypatch.setattr(f"{monitoring_files.__module__}.cluster_configs", lambda _run: {})
    if first_target:
        (tmp_path / "evnode-scrape.yml").write_text(render_scrape_job("c", [first_target, "127.0.0.2:9310"]))
    settings = {"evnode_monitoring_dir": str(tmp_path), "evnode_watch_port": 9310}
    run = mock.Mock(
        settings=settings, names=["a"], sequencer="a", addresses={"a": "127.0.0.1"}, **{"tags.selected": {tag}}
    )
    files = monitoring_files(run, {"a": {"mode": "unmanaged"}, "b": {"mode": joiner_mode}})
    jobs = [yaml.safe_load(text)["scrape_configs"][0] for text in files.values()]
    assert [job["static_configs"][0]["targets"] for job in jobs] == expected
