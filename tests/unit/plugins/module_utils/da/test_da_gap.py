# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A follower gets the time that the DA heights of a halt take to read, and no more."""

from __future__ import annotations

import base64
import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._da.da_gap import Gap, is_reading_gap
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from tests.unit.plugins.module_utils.node.test_da_position import NEXT, FrozenNode, blob

HOUR = 3600


@pytest.mark.parametrize(
    ("stopped_s", "uptime_s", "request_s", "is_reading"),
    [
        (48 * HOUR, 2 * HOUR, 0.05, True),
        (48 * HOUR, 5 * HOUR, 0.05, False),
        (48 * HOUR, 5 * HOUR, 0.5, True),
        pytest.param(120, 60, 0.05, False, id="an ordinary restart"),
        pytest.param(-60, 600, 4, False, id="frozen after its start"),
        pytest.param(HOUR, 11 * HOUR, 4, False, id="slower than the DA layer"),
    ],
)
def test_the_time_for_a_gap(stopped_s: int, uptime_s: int, request_s: float, is_reading: bool) -> None:
    age_s = stopped_s + uptime_s
    assert Gap(age_s // 6, age_s, request_s).is_being_read(uptime_s) is is_reading


@pytest.mark.parametrize(("uptime_s", "is_reading"), [(90, True), (130, False), (600, False)])
def test_the_gap_does_not_grow_after_the_start(uptime_s, is_reading):
    age_s = 80 + uptime_s
    assert Gap(3 * age_s, age_s, 0.01).is_being_read(uptime_s) is is_reading


class Follower(FrozenNode):
    """It was stopped for a day."""

    txs = (b"tx",)

    def raft_node(self):
        return {"is_leader": False}

    def block(self, height):
        return {"time_ns": (time.time() - (24 * HOUR if height else 0)) * 1e9, "txs": self.txs}


@pytest.fixture(name="serve")
def fixture_serve(monkeypatch, fake_clock):
    def serve(blocks, request_s=0.01):
        def call(_settings, method, *params, **_options):
            if method == "header.NetworkHead":
                return {"header": {"height": 100 + 24 * HOUR // 6}}
            fake_clock.sleep(request_s)
            kind = base64.b64decode(params[1][0]).decode()
            return [blob(kind, blocks.get((kind, params[0]), NEXT - 1)), blob(kind, chain_id=b"other")]

        monkeypatch.setattr(da_client, "call", call)

    return serve


@pytest.mark.parametrize(
    ("blocks", "txs", "uptime_s", "is_reading"),
    [
        pytest.param({("h", 100): NEXT, ("d", 101): NEXT}, [b"tx"], 90, False, id="the chain went on"),
        pytest.param({("h", 100): NEXT, ("d", 101): NEXT}, [b"tx"], 10, True, id="just started"),
        pytest.param({("h", 103): NEXT + 4, ("d", 101): NEXT}, [b"tx"], 90, False, id="header before the position"),
        pytest.param({("h", 101): NEXT}, [], 90, False, id="an empty block"),
        pytest.param({("h", 101): NEXT}, [b"tx"], 90, True, id="data after the halt"),
        pytest.param({("d", 101): NEXT}, [b"tx"], 90, True, id="header after the halt"),
        pytest.param({}, [], 90, True, id="a halt"),
    ],
)
def test_there_is_a_gap_only_if_the_next_block_is_far_away(serve, fake_clock, blocks, txs, uptime_s, is_reading):
    serve(blocks)
    node = Follower()
    node.txs = txs
    assert is_reading_gap(node, da_client.DaSettings(""), uptime_s, fake_clock) is is_reading


@pytest.mark.parametrize("offset_s", [-900, 900])
@pytest.mark.parametrize(("stopped_s", "is_reading"), [(600, True), (-10, False)])
def test_the_clock_of_this_host_does_not_matter(serve, fake_clock, offset_s, stopped_s, is_reading):
    serve({})
    node, now = Follower(), time.time() + offset_s
    node.block = lambda height: {"time_ns": (now - (stopped_s + 90 if height else 0)) * 1e9, "txs": []}
    assert is_reading_gap(node, da_client.DaSettings(""), 90, fake_clock) is is_reading


def test_the_search_for_the_next_block_has_a_timeout(serve, fake_clock):
    serve({}, request_s=0.5)
    assert is_reading_gap(Follower(), da_client.DaSettings(""), HOUR, fake_clock)
    assert fake_clock.now == 4
