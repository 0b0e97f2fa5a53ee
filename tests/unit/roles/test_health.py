# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every playbook ends with the health of the chain, and the last lines show it once."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml

from tests.unit import playbook
from tests.unit.plugins.plugin_utils.health.test_health import NO_NFT, cluster, member

from .runs import CHECKOUT, role
from .stub_modules import run_with_stubs


@pytest.mark.parametrize("path", sorted((CHECKOUT / "playbooks").glob("*.yml")), ids=lambda path: path.name)
def test_every_playbook_ends_with_the_health(path: Path) -> None:
    last = yaml.safe_load(path.read_text(encoding="utf-8"))[-1]["ansible.builtin.import_playbook"]
    assert last == ("parts/status.yml" if path.name == "status.yml" else "parts/health.yml")


def test_a_chain_that_is_down_fails_the_run_with_the_state_as_its_last_line(tmp_path: Path) -> None:
    results = {**cluster(age_s=30), "node-2": member("node-2", age_s=30, missing_protections=[NO_NFT])}
    run_with_stubs(tmp_path, [], {name: {} for name in results}, {"node_status_info": results})
    plays = [{"hosts": "evnode_members", "gather_facts": False, "tasks": [role("verification", "status")]}]
    (tmp_path / "run.yml").write_text(json.dumps(plays))
    done = playbook.run(tmp_path, "run.yml", ANSIBLE_COLLECTIONS_PATH=str(tmp_path / "collections"))
    assert done.returncode == 2, done.stdout + done.stderr
    stages, _failed, last_lines = done.stdout.partition("FAILED after")
    assert "Health" not in stages and "WARNING" not in stages
    assert [line.split(":")[0] for line in last_lines.splitlines()[1::2]] == ["ERROR", "WARNING", "Health"]
    assert last_lines.endswith("Health: down. Block production has stopped (newest block: height 520, 30 s old).\n")
