# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The leader, and no other member, hands the leadership over."""

from __future__ import annotations

from pathlib import Path

import pytest

from .runs import role, synced_members
from .stub_modules import run_with_stubs


@pytest.mark.parametrize(("successor", "relieved"), [("node-3", ["node-2"]), ("node-2", [])])
def test_the_leader_hands_over_to_the_member_that_is_named(tmp_path: Path, successor: str, relieved: list[str]) -> None:
    hosts, answers = synced_members(leader="node-2", evnode_leader=successor)
    run = run_with_stubs(tmp_path, [role("lead")], hosts, answers, "--check")
    calls = run.of("member", "leadership_transferred")
    assert [call.host for call in calls] == relieved, run.shown
    assert all(call.arguments["successor"] == successor for call in calls)


@pytest.mark.parametrize(("leads", "cause"), [(False, "Another member won"), (None, "node-3 does not respond")])
def test_a_successor_that_does_not_lead_gets_its_cause(tmp_path: Path, leads: bool | None, cause: str) -> None:
    hosts, answers = synced_members(leader="node-2", evnode_leader="node-3")
    answers["node_status_info"]["node-3"]["status"]["leader"] = leads
    run = run_with_stubs(tmp_path, [role("lead")], hosts, answers, code=2)
    assert cause in run.shown, run.shown


def test_only_the_successors_da_node_is_queried(tmp_path: Path) -> None:
    """A leader whose own DA node hangs has to be able to hand over."""
    hosts, answers = synced_members(leader="node-2", evnode_leader="node-3")
    hosts["node-1"]["discovery_chain"]["endpoints"] = {name: [{"name": "DA"}] for name in hosts}
    run = run_with_stubs(tmp_path, [role("lead")], hosts, answers, "--check")
    assert [call.host for call in run.calls if call.arguments.get("endpoints")] == ["node-3"]
