# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""mypy checks decisions against the declared type of each result. These tests check the types against the tasks."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.decisions import DECISIONS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.module_results import TaskResult
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.registered import Result, Variable
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.roles.test_expressions import PREFIX, find_host_names, find_mappings, read_files


@pytest.mark.parametrize("variable", list(Result), ids=lambda variable: variable.value)
def test_the_registering_tasks_return_the_declared_keys(variable: Variable[object]) -> None:
    """A module's result is built in many files, so only a key that none of the host code has is found there."""
    (kind,) = t.get_args(variable.__orig_class__)
    declared = {key: hint for key, hint in t.get_type_hints(kind).items() if key not in TaskResult.__annotations__}
    tasks = [task for task in find_mappings(read_files()) if task.get("register") == variable.value]
    assert tasks
    for task in tasks:
        if declared and (options := task.get(f"{PREFIX}decide")):
            returned = t.get_type_hints(t.get_type_hints(DECISIONS[options["about"]].function)["return"])
            assert {key: returned.get(key) for key in declared} == declared, task["name"]
        else:
            assert declared.keys() <= find_host_names(), task["name"]


def test_a_decision_needs_the_result_with_its_configuration_files() -> None:
    for about, decision in DECISIONS.items():
        assert decision.config_from in (Result.DISCOVERY_SELF, *decision.needs), about


def test_parts_leaves_out_the_members_without_a_value() -> None:
    results = {
        "read": {"peer_id": "12D3"},
        "empty": {"peer_id": ""},
        "skipped": {"skipped": True},
        "failed": {"failed": True, "msg": "no node key"},
        "not-run": None,
    }
    hostvars = {name: {"node_config_peer": result} for name, result in results.items()}
    run = Run({"groups": {"evnode_members": list(results)}, "hostvars": hostvars})
    assert run.results.parts(Result.NODE_CONFIG_PEER, lambda each: each["peer_id"]) == {"read": "12D3"}


@pytest.mark.parametrize(("result", "start"), [({"start": ["a"]}, ["a"]), ({"skipped": True}, None), (None, None)])
def test_a_decision_that_has_not_run_has_no_part(result: t.Any, start: list[str] | None) -> None:
    run = Run({"recovery_plan": result})
    assert run.part(Result.RECOVERY_PLAN, lambda each: each["start"]) == start
