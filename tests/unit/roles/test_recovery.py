# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a run starts a stopped member."""

from __future__ import annotations

from pathlib import Path

from .runs import role, synced_members
from .stub_modules import run_with_stubs


def test_a_member_that_fails_to_start_gets_the_settings_of_the_inventory(tmp_path: Path) -> None:
    checked = {"states": {"node-1": {"changes": ["log.level"]}}}
    hosts, answers = synced_members(leader="node-2", node_config_checked=checked)
    answers |= {"member": {"failed": True, "msg": "the node has exited"}, "member_config": {}}
    run = run_with_stubs(tmp_path, [role("recovery", "start")], {"node-1": hosts["node-1"]}, answers, code=2)
    assert [call.module for call in run.calls] == ["member", "member_config", "member"]
