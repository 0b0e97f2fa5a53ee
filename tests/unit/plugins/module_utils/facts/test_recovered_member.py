# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member whose crash loop has just ended does not fail verify or a gate."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import status


@pytest.mark.parametrize(("blocks_per_s", "crashes"), [(1, 0), (0, 3)])
def test_only_a_member_that_gets_blocks_is_waited_for(monkeypatch, fake_clock, blocks_per_s, crashes):
    began = fake_clock.monotonic()

    def collect(_query):
        up_s = fake_clock.monotonic() - began
        return {"height": int(up_s) * blocks_per_s, "unit_since_s": up_s, "crashes": 3 if up_s < 20 else 0}

    monkeypatch.setattr(status, "collect", collect)
    monkeypatch.setattr(status, "_has_recent_block", lambda _status: True)
    _first, current = status.wait_for_blocks(status.StatusQuery("127.0.0.1:1"), 1, 10, clock=fake_clock)
    assert current["crashes"] == crashes
