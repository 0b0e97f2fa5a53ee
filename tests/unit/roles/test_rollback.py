# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks of the settings only warn, and never prevent a rollback."""

from __future__ import annotations

from pathlib import Path

from .played import played
from .runs import level_members, role


def test_the_rollback_continues_if_every_check_of_the_settings_fails(tmp_path: Path) -> None:
    hosts, _answers = level_members(leader="node-1")
    failure = {"failed": True, "msg": "injected failure"}
    answers = {"config_info": {**failure, "node-3": {"unreachable": True}}, "decide": failure, "da_info": failure}
    run = played(tmp_path, [role("rollback", "settings")], hosts, answers)
    assert "WARNING: The rollback may revert settings" in run.shown
    assert run.calls[-1].arguments["about"] == "da_rollback"
