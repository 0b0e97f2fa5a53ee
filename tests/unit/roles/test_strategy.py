# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members wait for each other after every task, even if ansible.cfg selects another strategy."""

from __future__ import annotations

from pathlib import Path

import yaml

CHECKOUT = Path(__file__).parents[3]


def test_every_play_sets_the_linear_strategy() -> None:
    plays = [
        play
        for path in (CHECKOUT / "playbooks").rglob("*.yml")
        for play in yaml.safe_load(path.read_text(encoding="utf-8"))
        if "hosts" in play
    ]
    assert len(plays) > 10
    assert [play["name"] for play in plays if play.get("strategy") != "ansible.builtin.linear"] == []
