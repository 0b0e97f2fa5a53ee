# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""After each fault of a drill, the leader has to publish to the DA layer."""

from __future__ import annotations

from pathlib import Path

import pytest

from .runs import role, synced_members
from .stub_modules import run_with_stubs


@pytest.mark.parametrize("publishes", [True, False])
def test_a_fault_ends_with_a_submission_of_the_leader(tmp_path: Path, publishes: bool) -> None:
    hosts, answers = synced_members(leader="node-2")
    for reading in answers["node_status_info"].values():
        reading["status"]["headers"] = {"4": {"time_ns": 10**9}, "5": {"time_ns": 3 * 10**9}}
    answers["da_info"] = {"submission": {"done": publishes, "height": 5, "submitted": 5 if publishes else 3}}
    fault = role("drill", "fault", drill_kind="killed", drill_da={"timeout_s": 60.0})
    run = run_with_stubs(tmp_path, [fault], hosts, answers, code=0 if publishes else 2)
    waits = [(call.host, float(call.arguments["submission_timeout"])) for call in run.calls if call.module == "da_info"]
    assert waits == [("node-2", 60.0)]
    assert ("Blocks were not published to the DA layer within 60 s" in " ".join(run.shown.split())) is not publishes
