# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA layer itself says which block it got first, although the node knows only later copies."""

from __future__ import annotations

import base64

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_search import (
    OwnChain,
    read_own_chain,
    search_da,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from tests.unit.plugins.module_utils.node.test_da_position import field

ORIGINAL, NEW, FORGED = 1, 2, 3
COMMON, TIP, OUTAGE = 100, 120, 500


def header(height, time_ns):
    return {"data": base64.b64encode(field(1, bytes([2 << 3, height, 3 << 3, time_ns]) + field(12, b"lab"))).decode()}


class NewLeader:
    """Block N is at DA height N. After the outage, this node has submitted the blocks from 98 on."""

    def __init__(self, pruned=None):
        self.pruned = pruned

    def state(self):
        return {"chain_id": "lab", "height": TIP}

    def namespaces(self):
        return {"header": "68"}

    def pruned_height(self):
        return self.pruned

    def metadata(self, key):
        if not key.startswith("rhb/"):
            return {"d": TIP, "gdh": 1}[key]
        height = int(key.split("/")[1])
        return height if height < COMMON - 2 else OUTAGE

    def block(self, height):
        if height > TIP:
            raise RpcError("not_found", "no block")
        return {"time_ns": NEW if height > COMMON else ORIGINAL}


@pytest.fixture(name="search")
def fixture_search(monkeypatch, fake_clock):
    def search(submitted, *, tail=1, oldest_blob=1, request_s=0.01, node=None, chain=None, **wanted):
        blobs = {height: [header(height, ORIGINAL)] for height in range(oldest_blob, submitted + 1)}
        blobs[OUTAGE] = [header(height, NewLeader().block(height)["time_ns"]) for height in range(COMMON - 2, TIP + 1)]
        if wanted.get("times") != []:
            blobs.get(COMMON, []).append(header(COMMON + 1, FORGED))

        def call(_settings, method, *params, **_options):
            fake_clock.sleep(request_s)
            if method == "blob.GetAll":
                return blobs.get(params[0])
            return {"header": {"height": tail if method == "header.Tail" else OUTAGE + 1}}

        monkeypatch.setattr(da_client, "call", call)
        request = {"first": COMMON + 1, "last": COMMON + 1, "times": [ORIGINAL, NEW], "start": 0, **wanted}
        deadline = fake_clock.monotonic() + 90
        return search_da(
            lambda: chain or read_own_chain(node or NewLeader(), request),
            da_client.DaSettings(""),
            request,
            deadline,
            fake_clock,
        )

    return search


@pytest.mark.parametrize(("submitted", "time_ns", "da_height"), [(110, ORIGINAL, 101), (COMMON, NEW, OUTAGE)])
def test_the_first_of_two_blocks_is_found(search, submitted, time_ns, da_height):
    assert search(submitted)["header"] == {"height": 101, "time_ns": time_ns, "da_height": da_height}


@pytest.mark.parametrize(("submitted", "height"), [(110, 101), (COMMON, None)])
def test_a_block_that_the_node_does_not_have_is_found(search, submitted, height):
    answer = search(submitted, first=60, last=115, times=[])
    assert ((answer["header"] or {}).get("height"), answer["error"]) == (height, None)


def test_a_history_that_came_second_is_not_found_although_it_is_longer(search):
    holder = NewLeader()
    holder.block = lambda _height: {"time_ns": ORIGINAL}
    answer = search(110, node=holder, first=60, last=TIP, times=[])
    assert (answer["header"], answer["error"]) == (None, None)


def test_the_position_of_a_silent_node_leads_to_its_history(search):
    assert search(125, first=121, last=125, times=[], start=110)["header"]["height"] == 121


@pytest.mark.parametrize(("submitted", "is_found"), [(110, True), (COMMON, False)])
def test_a_host_without_a_node_can_only_find_another_history(search, submitted, is_found):
    logged = OwnChain(
        "lab", "68", None, None, lambda height, time_ns: height <= COMMON or time_ns == NEW, is_complete=False
    )
    answer = search(submitted, chain=logged, first=60, last=115, times=[], start=90)
    assert (bool(answer["header"]), bool(answer["error"])) == (is_found, not is_found)


@pytest.mark.parametrize(
    ("options", "is_gone"),
    [
        ({"tail": 200}, True),
        ({"oldest_blob": 200}, True),
        ({"tail": 50, "node": NewLeader(pruned=98)}, True),
        ({"request_s": 60}, False),
    ],
    ids=["pruned", "only headers are left", "the node knows only second copies", "slow"],
)
def test_a_later_copy_is_not_taken_for_the_first(search, options, is_gone):
    answer = search(110, **options)
    assert (answer["header"], bool(answer["error"]), answer["is_gone"]) == (None, True, is_gone)
