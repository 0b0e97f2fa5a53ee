# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a stage reports when it fails."""

from __future__ import annotations

from pathlib import Path

import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.chain import ChainFacts
from tests.unit.plugins.typed_facts import complete

from .runs import CHECKOUT, play
from .stub_modules import run_with_stubs
from .test_time_limits import tasks_in


def test_included_files_have_constant_names() -> None:
    """Ansible cannot import statically from a file whose name depends on facts, which happens if a stage runs alone."""
    files = [path for directory in ("roles", "playbooks") for path in (CHECKOUT / directory).rglob("*.yml")]
    tasks = [task for path in files for task in tasks_in(yaml.safe_load(path.read_text(encoding="utf-8")))]
    tasks += [task for play in tasks for task in tasks_in(play.get("tasks"))]
    included = [str(task["ansible.builtin.include_tasks"]) for task in tasks if "ansible.builtin.include_tasks" in task]
    assert len(included) > 20
    assert [name for name in included if "{{" in name] == []


def test_failed_stage_checks_block_production(tmp_path: Path) -> None:
    """No node runs here, so the run must not report the chain as healthy and unaffected."""
    chain = complete(ChainFacts, {"state": "single", "sequencer": {}, "joining": [], "cluster": {"members": []}})
    stage = {"file": str(CHECKOUT / "playbooks" / "tasks" / "stage.yml")}
    tasks = [{"include_tasks": stage, "vars": {"stage_role": "there_is_none", "discovery_chain": chain}}]
    stopped = {"node_status_info": {"status": {"mode": "unmanaged", "unit_active": False}}}
    output = run_with_stubs(tmp_path, tasks, {"node-1": {}}, stopped, code=2).shown
    assert "Health: down. Block production has stopped." in output


def test_run_with_a_limit_is_refused(tmp_path: Path) -> None:
    """The play that checks the request runs on localhost, which --limit excludes."""
    hosts = {f"node-{number}": {"ansible_host": f"127.0.0.{number}"} for number in (1, 2, 3)}
    shown = play(tmp_path, [], hosts, "--limit", "node-2", begin=True, code=2)
    assert "--limit node-2 is not supported" in shown
