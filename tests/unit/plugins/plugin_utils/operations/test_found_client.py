# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rebuild, and the limit for a copy, use the execution client's unit that the run has found."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.rebuild import _check_copy
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan.copy_stop import plan_member_stop
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.typed_facts import complete_variables


def make_run(found: dict[str, str], seed: str = "copy", problem: str = "", **settings: str) -> Run:
    hosts = dict.fromkeys("abc", settings)
    chain = {"state": "cluster", "seed": seed, "seed_from": "b", "sequencer": {"execution": {"eth_url": "url"}}}
    chain.update(execution_units=found, client_copy_problem=problem, joining=["c"])
    groups = {"evnode_members": list(hosts), "evnode_sequencer": ["a"]}
    return Run(complete_variables({"groups": groups, "hostvars": hosts, "discovery_chain": chain}))


def test_a_rebuild_needs_a_client_whose_data_can_be_copied() -> None:
    _check_copy(make_run({"b": "reth", "c": "reth"}), "c", ["a", "b"])
    with pytest.raises(HaError, match=r"cannot be copied: its unit was not found on c.*evnode_execution_service"):
        _check_copy(make_run({"b": "reth"}, problem="its unit was not found on c"), "c", ["a", "b"])


def test_a_rebuild_still_copies_only_on_request() -> None:
    with pytest.raises(HaError, match="Run again with -e evnode_seed=copy"):
        _check_copy(make_run({"b": "reth", "c": "reth"}, seed="follow"), "c", ["a", "b"])


def test_a_found_client_gets_the_same_time_as_a_named_one() -> None:
    runs = make_run({"b": "reth"}), make_run({}, evnode_execution_service="reth"), make_run({})
    found, named, without = (plan_member_stop(run, "b", "abc").limit for run in runs)
    assert found == named > without
    assert plan_member_stop(make_run({"b": "reth"}, problem="its data is split"), "b", "abc").limit == without
