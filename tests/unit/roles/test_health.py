# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every playbook ends with the health of the chain, and the last lines show it once."""

from __future__ import annotations

import json
import subprocess
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.chain import ChainFacts
from tests.unit import playbook
from tests.unit.plugins.plugin_utils.health.test_health import NO_NFT, UNREACHABLE, cluster, member
from tests.unit.plugins.typed_facts import complete

from .runs import CHECKOUT, role
from .stub_modules import run_with_stubs


@pytest.mark.parametrize("path", sorted((CHECKOUT / "playbooks").glob("*.yml")), ids=lambda path: path.name)
def test_every_playbook_ends_with_the_health(path: Path) -> None:
    last = yaml.safe_load(path.read_text(encoding="utf-8"))[-1]["ansible.builtin.import_playbook"]
    assert last == ("parts/status.yml" if path.name == "status.yml" else "parts/health.yml")


def run_status(directory: Path, results: dict[str, t.Any], **environment: str) -> subprocess.CompletedProcess[str]:
    run_with_stubs(directory, [], {name: {} for name in results}, {"node_status_info": results})
    plays = [{"hosts": "evnode_members", "gather_facts": False, "tasks": [role("verification", "status")]}]
    (directory / "run.yml").write_text(json.dumps(plays))
    return playbook.run(directory, "run.yml", ANSIBLE_COLLECTIONS_PATH=str(directory / "collections"), **environment)


def test_a_chain_that_is_down_fails_the_run_with_the_state_as_its_last_line(tmp_path: Path) -> None:
    results = {**cluster(age_s=30), "node-2": member("node-2", age_s=30, missing_protections=[NO_NFT])}
    done = run_status(tmp_path, results)
    assert done.returncode == 2, done.stdout + done.stderr
    stages, _failed, last_lines = done.stdout.partition("FAILED after")
    assert "Health" not in stages and "WARNING" not in stages
    assert [line.split(":")[0] for line in last_lines.splitlines()[1::2]] == ["ERROR", "WARNING", "Health"]
    state = "Health: down. Block production has stopped (newest block: height 520, 30 s old)."
    assert last_lines.endswith(f"{state} Reasons: no-block (node-1), raft-firewall (node-2).\n")
    assert "Health" not in done.stderr


def test_a_callback_that_hides_successful_tasks_shows_why_the_chain_is_degraded(tmp_path: Path) -> None:
    results = {**cluster(), "node-2": member("node-2", missing_protections=[NO_NFT])}
    callback = {"ANSIBLE_STDOUT_CALLBACK": "ansible.builtin.default", "ANSIBLE_DISPLAY_OK_HOSTS": "false"}
    done = run_status(tmp_path, results, **callback)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "Reason: raft-firewall (node-2)." in " ".join(done.stderr.split())


def test_an_outage_recovery_says_first_that_the_chain_runs_and_skips_preflight(tmp_path: Path) -> None:
    chain = {"run": "R", "state": "committed", "lacks_quorum": True, "outage": True, "unread": {"node-3": "no route"}}
    variables = {"discovery_chain": complete(ChainFacts, chain), "recovery_plan": {"start": ["node-2"]}}
    discovered = {"sequencer": complete(Profile, {"mode": "raft"})}
    hosts = {
        name: {**variables, "discovery_self": UNREACHABLE if name == "node-3" else discovered} for name in cluster()
    }
    run_with_stubs(tmp_path, [], hosts, {"node_status_info": cluster()})
    first, *_later = yaml.safe_load((CHECKOUT / "playbooks" / "parts" / "outage.yml").read_text(encoding="utf-8"))
    del first["tasks"][1]  # it starts the members
    preflight = {"hosts": "evnode_members", "gather_facts": False, "tasks": [{"fail": {"msg": "preflight has run"}}]}
    (tmp_path / "run.yml").write_text(json.dumps([{**first, "become": False}, preflight]))
    done = playbook.run(tmp_path, "run.yml", ANSIBLE_COLLECTIONS_PATH=str(tmp_path / "collections"))
    assert done.returncode == 2, done.stdout + done.stderr
    stage, message, result, *_health = done.stdout.splitlines()
    assert stage.endswith("Start stopped members first")
    assert message.strip().startswith("Block production has resumed. The other") and "need node-3." in message
    assert result.startswith("Block production has resumed.") and "preflight has run" not in done.stdout
