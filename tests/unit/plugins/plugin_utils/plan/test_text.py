# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How much of the plan a run prints, and its layout."""

from __future__ import annotations

import json
import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from tests.unit import playbook
from tests.unit.plugins.action.test_decide import PROFILE, chain_of, discovered_hosts, run_decision
from tests.unit.plugins.typed_facts import complete

HEADLINE = "Migrate node-1 to a 3-member Raft cluster. Expected downtime: 2.0 to 3.5 s."
HOSTS = discovered_hosts(node_1={**PROFILE, "unit": "chain"}, node_2={}, node_3={})


def test_a_migration_prints_only_the_headline_and_keeps_the_rest_for_the_report() -> None:
    plan = run_decision("plan_run", HOSTS, **chain_of(HOSTS))
    assert plan["shown"] == [HEADLINE]
    text = " ".join(" ".join(plan["text"]).split())
    assert all(sentence in text for sentence in (HEADLINE, *plan["steps"], *plan["failures"]))


@pytest.mark.parametrize(
    "run",
    [{"ansible_run_tags": ["plan"]}, {"playbook_tags": ["plan"]}, {"ansible_check_mode": True}],
    ids=["tag", "playbook", "check mode"],
)
def test_a_plan_begins_with_the_downtime_and_ends_with_the_next_command(run: dict[str, t.Any]) -> None:
    plan = run_decision("plan_run", HOSTS, **chain_of(HOSTS), **run)
    assert plan["shown"][: len(plan["text"])] == plan["text"]
    assert (plan["shown"][0], plan["shown"][-1]) == (HEADLINE, f"  {typed_command()}")


def test_the_printed_fingerprint_and_that_of_the_report_approve_the_same_plan() -> None:
    plan = run_decision("plan_run", HOSTS, **chain_of(HOSTS), ansible_run_tags=["plan"])
    (printed,) = [line.partition("=")[2] for line in plan["shown"] if "evnode_approved_plan=" in line]
    for fingerprint in (printed, plan["fingerprint"]):
        hosts = {name: {**variables, "evnode_approved_plan": fingerprint} for name, variables in HOSTS.items()}
        assert run_decision("plan_run", hosts, **chain_of(hosts))["approved"] is True
        hosts = {name: {**variables, "evnode_raft_port": 6001} for name, variables in hosts.items()}
        assert "differs from the approved one in: choices." in run_decision("plan_run", hosts, **chain_of(hosts))["msg"]


def test_five_members_with_long_names_fit_100_columns(tmp_path: Path) -> None:
    names = [f"sequencer-{number}.mainnet.eu-central-1.rollup.example" for number in range(1, 6)]
    hosts = {name: {"ansible_connection": "local", "evnode_address": f"127.0.0.{name[10]}"} for name in names}
    groups = {
        "evnode_sequencer": {"hosts": {names[0]: hosts.pop(names[0])}},
        "evnode_joiners": {"hosts": hosts},
    }
    (tmp_path / "hosts").write_text(json.dumps({"evnode_members": {"children": groups}}))
    profile = {**PROFILE, "unit": "rollup-mainnet-sequencer", "membership": {}, "node": {"leads": None}}
    profile |= {"active_state": "active", "enabled": True, "handed_over": False, "binary": "/usr/local/bin/evnode"}
    facts = {"discovery_self": {"sequencer": complete(Profile, profile)}}
    chain = {"about": "describe_chain"}
    tasks = [
        {"ansible.builtin.set_fact": facts, "when": "inventory_hostname in groups.evnode_sequencer"},
        {"evnode.sequencer_ha.decide": chain, "run_once": True, "register": "discovery_chain"},
        {"ansible.builtin.import_role": {"name": "evnode.sequencer_ha.plan"}},
    ]
    (tmp_path / "run.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    done = playbook.run(tmp_path, "run.yml", "--check", "-e", "evnode_seed=copy")
    assert done.returncode == 0, done.stdout + done.stderr
    lines = re.sub(r"\S*/docs/", "docs/", done.stdout.partition("Done after")[0]).splitlines()
    assert all(name in done.stdout for name in names)
    assert "evnode_approved_plan=" in done.stdout and [line for line in lines if len(line) >= 100] == []
    assert [line.strip() for line in lines[-2:]] == [
        "To apply the plan, run (add the -e options of this run):",
        "ansible-playbook run.yml -i hosts",
    ]
