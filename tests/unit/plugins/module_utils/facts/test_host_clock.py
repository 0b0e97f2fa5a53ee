# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A status reads the same, and waits about as long, if the host's clock is minutes ahead or behind."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import status

SKEWED = pytest.mark.parametrize("offset_s", [-300, 300], ids=["behind", "ahead"])


def reading(height, block_s, read_at):
    return {"height": height, "headers": {str(height): {"time_ns": block_s * 1e9}}, "read_at": read_at, "crashes": 0}


@SKEWED
def test_the_block_of_a_stopped_chain_is_not_recent(offset_s):
    """Otherwise neither the Raft log nor the node's last error would be read."""
    assert not status._has_recent_block(reading(7, 1000, 1060 + offset_s))


@SKEWED
@pytest.mark.parametrize("backlog", [0, 200])
def test_the_wait_ends_soon_after_the_node_has_caught_up(monkeypatch, fake_clock, offset_s, backlog):
    began = fake_clock.monotonic()

    def collect(_query):
        elapsed = fake_clock.monotonic() - began
        height = int(min(1000 + elapsed, 1000 - backlog + 21 * elapsed))
        return reading(height, height, 1000 + elapsed + offset_s)

    monkeypatch.setattr(status, "collect", collect)
    _first, last = status.wait_for_blocks(status.StatusQuery("127.0.0.1:1"), 1, 120, clock=fake_clock)
    elapsed = fake_clock.monotonic() - began
    assert last["height"] == int(1000 + elapsed) and elapsed < 30
