# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Missing protections appear once, in the closing summary, and in the report."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.report import page, report
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.stages import Stages
from tests.unit import playbook

NO_NFT = {"protection": "raft-firewall", "reason": "nft is not installed", "remedy": "install it"}
NO_SS = {"protection": "dead-connections", "reason": "ss is not installed", "remedy": "install it"}


@pytest.mark.parametrize(
    ("close_raft_ports", "expected"),
    [
        (True, ["node-2 has no Raft firewall", "node-2 has no way to close connections to a dead leader"]),
        (False, ["node-2 has no way to close connections to a dead leader"]),
    ],
)
def test_the_closing_summary_lists_them(tmp_path: Path, close_raft_ports: bool, expected: list[str]) -> None:
    results = {
        "node-1": {"status": {"missing_protections": []}},
        "node-2": {"status": {"missing_protections": [NO_NFT, NO_SS]}},
        "node-3": {"unreachable": True},
        "node-4": {"status": {"reasons": {"missing_protections": "nft did not end within 60 s"}}},
    }
    hosts = {name: {"ansible_connection": "local", "verification_status": result} for name, result in results.items()}
    group = {"hosts": hosts, "vars": {"evnode_close_raft_ports": close_raft_ports}}
    (tmp_path / "hosts").write_text(json.dumps({"evnode_members": group}))
    task = {"import_role": {"name": "evnode.sequencer_ha.verification", "tasks_from": "missing_protections.yml"}}
    (tmp_path / "run.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
    done = playbook.run(tmp_path, "run.yml")
    assert done.returncode == 0, done.stdout + done.stderr
    stages, _done, summary = done.stdout.partition("Done after")
    assert "WARNING" not in stages
    warnings = [line.split(": ")[1] for line in summary.splitlines()[1:]]
    assert warnings == [*expected, "the protections of node-4 could not be checked"]


def test_the_report_lists_them() -> None:
    stages = Stages()
    stages.play("Finalize")
    missing = [{**NO_NFT, "member": "node-2", "risk": "Any host can reach the port."}]
    decisions = {"chain": {"run": "R", "sequencer": {}, "before": []}, "protections": {"missing_protections": missing}}
    data = report(decisions, stages, "today")
    assert data["missing_protections"] == missing
    assert "on node-2: nft is not installed. Any host can reach the port. To fix it, install it." in page(data)
