# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The estimate for a sync agrees with the measurements, and the recommended command leads to the copy."""

from __future__ import annotations

import json
import re
import shlex
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan import sync_estimate
from tests.unit import playbook
from tests.unit.plugins.action.test_decide import NAMES, PROFILE
from tests.unit.plugins.typed_facts import complete


@pytest.mark.parametrize(
    ("profile", "seconds"),
    [
        ({"node": {"height": 20_650}}, 30),
        ({"node": {"height": 200_000}}, 44 * 60),
        ({"node": {"height": 2_000_000}}, 440 * 60),
        ({"node": {"height": 1_000, "work_s": 0.2}}, 200),
    ],
    ids=["short chain", "long chain", "longer than any measured", "slow blocks"],
)
def test_the_time_to_fetch_all_blocks(profile: dict[str, t.Any], seconds: float) -> None:
    assert sync_estimate.estimate_follow_s(complete(Profile, profile)) == pytest.approx(seconds, rel=0.1)


def test_awx_names_the_workflow_whose_survey_selects_the_copy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ORIGINAL_STDOUT_CALLBACK", "default")
    assert sync_estimate.copy_plan_command() == (
        'the workflow "evnode: plan, approve, migrate" (survey: evnode_seed=copy)'
    )


def test_the_recommended_command_shows_the_plan_with_a_copy(tmp_path: Path) -> None:
    hosts = {name: {"ansible_connection": "local", "evnode_address": f"127.0.0.{name[-1]}"} for name in NAMES}
    groups = {"evnode_sequencer": {"hosts": {NAMES[0]: hosts.pop(NAMES[0])}}, "evnode_joiners": {"hosts": hosts}}
    (tmp_path / "hosts").write_text(json.dumps({"evnode_members": {"children": groups}}))
    profile = {**PROFILE, "unit": "chain", "membership": {}, "node": {"height": 200_000}, "active_state": "active"}
    facts = {"discovery_self": {"sequencer": complete(Profile, profile)}}
    tasks = [
        {"ansible.builtin.set_fact": {"discovery_self": {"sequencer": complete(Profile, {"mode": "absent"})}}},
        {"ansible.builtin.set_fact": facts, "when": "inventory_hostname in groups.evnode_sequencer"},
        {"evnode.sequencer_ha.decide": {"about": "describe_chain"}, "run_once": True, "register": "discovery_chain"},
        {"ansible.builtin.import_role": {"name": "evnode.sequencer_ha.plan"}},
    ]
    play = {"hosts": "all", "gather_facts": False, "tags": ["plan"], "tasks": tasks}
    (tmp_path / "run.yml").write_text(json.dumps([play]))
    follows = playbook.run(tmp_path, "run.yml", "--tags", "plan")
    assert "fetch all blocks, about 44 min" in follows.stdout, follows.stdout + follows.stderr
    (printed,) = re.findall(r"To see that plan, run\s+ansible-playbook (.*)", follows.stdout)
    copies = playbook.run(tmp_path, *shlex.split(printed))
    assert re.search("Sync +copy the block store", copies.stdout), copies.stdout + copies.stderr
    assert "for the checkpoint" in copies.stdout and "Recommended" not in copies.stdout
