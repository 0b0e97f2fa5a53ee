# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member that has just started, or whose crash loop has just ended, does not fail verify or a gate."""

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


def test_the_rpc_port_of_a_starting_member_is_found_when_it_opens(monkeypatch, fake_clock):
    opens_at, p2p, rpc = fake_clock.monotonic() + 3, "127.0.0.1:7676", "127.0.0.1:7331"

    def find_addresses(query):
        return query._replace(rpc_address=rpc if fake_clock.monotonic() >= opens_at else p2p)

    monkeypatch.setattr(status, "find_addresses", find_addresses)
    monkeypatch.setattr(status, "collect", lambda query: {"height": {rpc: 7}.get(query.rpc_address), "crashes": 0})
    monkeypatch.setattr(status, "_has_recent_block", lambda _status: True)
    _first, current = status.wait_for_blocks(status.StatusQuery(unit="chain"), 1, 60, clock=fake_clock)
    assert (current["height"], fake_clock.monotonic()) == (7, opens_at)
