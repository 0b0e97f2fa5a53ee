# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A decision declares exactly the results that its code can read."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action import decisions
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.decisions import DECISIONS, SHARED, Decision
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.registered import Result
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.reachable import Definition, find_attributes


def find_reads(start: Definition) -> dict[Result, str]:
    return {Result[name]: route for name, route in find_attributes(start, "Result").items()}


def find_undeclared(decision: Decision) -> list[str]:
    declared = {*SHARED, *decision.needs, *decision.uses}
    reads = find_reads(Definition.of(decision.function))
    return [f"{result.name}, through {route}" for result, route in reads.items() if result not in declared]


@pytest.mark.parametrize("about", DECISIONS)
def test_a_decision_declares_exactly_what_it_reads(about: str) -> None:
    decision = DECISIONS[about]
    assert not find_undeclared(decision), f"Add these to `uses` of {about} in _action/decisions.py"
    reads = {*find_reads(Definition.of(decision.function)), decision.config_from}
    assert not {*decision.needs, *decision.uses} - reads, f"{about} does not read these"
    assert decision.config_from in {*SHARED, *decision.needs}


def test_the_shared_results_are_those_that_run_reads() -> None:
    assert set(find_reads(Definition.of(Run.__init__)._replace(name="Run"))) == set(SHARED)


def test_a_read_in_another_file_is_found_with_its_route() -> None:
    decision = DECISIONS["backup_member"]._replace(uses=())
    assert find_undeclared(decision) == [
        "DISCOVERY_CLIENT, through backup_member > _require_cluster > explain_unknown_unit"
    ]


def test_a_run_is_not_refused_for_an_undeclared_read(monkeypatch: pytest.MonkeyPatch) -> None:
    undeclared = Decision(lambda run: run.result(Result.ROLLBACK_STATUS), needs=[])
    monkeypatch.setitem(DECISIONS, "undeclared", undeclared)
    assert decisions.decide("undeclared", Run({"rollback_status": {"height": 7}})) == {"height": 7}
