# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a way back says at its end."""

from __future__ import annotations

from pathlib import Path

from .runs import play, role


def test_a_member_that_was_lost_on_the_way_back_is_named(tmp_path: Path) -> None:
    # As a module's answer and a host that does not answer are registered.
    cleaned, away = {"rollback_left": {"changes": []}}, {"rollback_left": {"unreachable": True, "msg": "no route"}}
    hosts = {"node-1": cleaned, "node-2": away, "node-3": cleaned}
    said = " ".join(play(tmp_path, [role("rollback", "report")], hosts, code=2).split())
    assert "is producing blocks, and the old cluster can no longer produce any." in said
    assert "not cleaned up: node-2." in said
