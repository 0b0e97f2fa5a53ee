# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a rollback reports at its end."""

from __future__ import annotations

from pathlib import Path

from .runs import play, role


def test_member_lost_during_the_rollback_is_reported(tmp_path: Path) -> None:
    # The registered results of a module, and of an unreachable host.
    cleaned, away = {"rollback_left": {"changes": []}}, {"rollback_left": {"unreachable": True, "msg": "no route"}}
    hosts = {"node-1": cleaned, "node-2": away, "node-3": cleaned}
    chain = {"discovery_chain": {"cluster": {"members": [{"name": name} for name in hosts]}}}
    hosts = {name: {**own, **chain} for name, own in hosts.items()}
    output = " ".join(play(tmp_path, [role("rollback", "report")], hosts, code=2).split())
    assert "is producing blocks, and the old cluster can no longer produce any." in output
    assert "not cleaned up: node-2." in output
