# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A drill lets one member fail at a time."""

from __future__ import annotations

from pathlib import Path

import pytest

from .runs import role, synced_members
from .stub_modules import run_with_stubs


@pytest.mark.parametrize("leads", [True, False], ids=["it still leads", "it leads no more"])
def test_only_the_member_that_led_before_fails(tmp_path: Path, leads: bool) -> None:
    """Leadership moves at once, so another member may lead by the time at which the host is asked."""
    hosts, answers = synced_members(leader="node-2")
    answers["member"] = {"changed": leads}
    run = run_with_stubs(tmp_path, [role("drill")], hosts, answers, "--check", code=0 if leads else 2)
    failing = run.of("member", "fault_injected")
    assert {call.host for call in failing} == {"node-2"}
    assert len(failing) == (4 if leads else 1), "one kind of fault after the other"
    assert leads or "node-2 is no longer the leader" in " ".join(run.shown.split())


def test_the_client_path_is_read_after_the_peers_had_time_to_redial(tmp_path: Path) -> None:
    """A leader that was cut off may have abandoned a block, whose removal restarts its execution client."""
    hosts, answers = synced_members(leader="node-2")
    for reading in answers["node_status_info"].values():
        reading["status"]["headers"] = {"4": {"time_ns": 10**9}, "5": {"time_ns": 3 * 10**9}}
    fault = role("drill", "fault", drill_kind="cut off", drill_da={"timeout_s": 0}, evnode_client_parts=["peers"])
    run = run_with_stubs(tmp_path, [fault], hosts, answers)
    waits = run.of("member", "peers_connected")
    assert sorted(call.host for call in waits) == sorted(hosts)
    assert not any(call.arguments.get("health") for call in run.calls[: run.calls.index(waits[-1])])
    assert run.calls[-1].arguments["health"]
