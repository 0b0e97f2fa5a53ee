# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A DA node that was reset, compared with one that lags, has pruned, or cannot be read."""

from __future__ import annotations

import base64
import datetime
import time
import types

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_history import find_lost_history

BLOCK, DA_HEIGHT, DAY_S = 70, 500, 86400


def header(height, chain_id=b"c"):
    fields = bytes([2 << 3, height, 12 << 3 | 2, len(chain_id)]) + chain_id
    return bytes([1 << 3 | 2, len(fields)]) + fields


def find(monkeypatch, head=900, blobs=(), *, age_s=60, da_age_s=0, included=BLOCK, head_age_s=0, network="mocha-4"):
    """``blobs``: those at DA_HEIGHT, or the error for that height."""

    def call(_settings, method, *params, timeout=None):
        if method == "header.NetworkHead":
            at = datetime.datetime.fromtimestamp(time.time() - head_age_s, datetime.timezone.utc)
            return {"header": {"height": str(head), "chain_id": network, "time": f"{at:%Y-%m-%dT%H:%M:%S}.1Z"}}
        assert params[0] == DA_HEIGHT
        if method == "header.GetByHeight":
            at = datetime.datetime.fromtimestamp(time.time() - da_age_s, datetime.timezone.utc)
            return {"header": {"time": f"{at:%Y-%m-%dT%H:%M:%S}.123456789Z"}}
        if isinstance(blobs, str):
            raise da_client.DaError(blobs)
        return [{"data": base64.b64encode(blob).decode()} for blob in blobs]

    monkeypatch.setattr(da_client, "call", call)
    node = types.SimpleNamespace(
        metadata={"d": included, f"rhb/{BLOCK}/h": DA_HEIGHT}.get,
        namespaces=lambda: {"header": "00"},
        state=lambda: {"chain_id": "c"},
        block=lambda _height: {"time_ns": (time.time() - age_s) * 1e9},
    )
    return find_lost_history(node, da_client.DaSettings(""))


def test_a_head_below_what_was_read(monkeypatch):
    assert find(monkeypatch, head=12) == "is at DA height 12, but this member has already read DA height 500"


def test_an_old_head_is_no_reset_except_at_local_da(monkeypatch):
    assert find(monkeypatch, head=494, head_age_s=40) is None
    assert "is at DA height 494" in find(monkeypatch, head=494, head_age_s=40, network="")


@pytest.mark.parametrize(
    "state",
    [
        {"blobs": "blob: not found"},
        {"blobs": [header(BLOCK + 40)]},
        {"blobs": [header(BLOCK, b"another chain")]},
        {"age_s": 30 * DAY_S, "da_age_s": 10 * DAY_S},
    ],
    ids=["no blobs", "a later block", "another chain", "long ago"],
)
def test_a_reset_node_whose_head_has_overtaken_the_member(monkeypatch, state):
    assert "no longer has block 70 at DA height 500" in find(monkeypatch, **state)


@pytest.mark.parametrize(
    "state",
    [
        {"blobs": [header(BLOCK - 1), header(BLOCK)]},
        {"head": DA_HEIGHT - 1, "blobs": "given height is from the future"},
        {"blobs": "requested header (500) is below Tail (800)"},
        {"age_s": 30 * DAY_S, "da_age_s": 30 * DAY_S - 12},
        {"blobs": "connection refused"},
        {"blobs": [b"\xff\xff"]},
        {"head": 1, "included": None},
    ],
    ids=["intact", "one header late", "pruned", "pruned blobs", "down", "unknown format", "nothing read"],
)
def test_no_finding(monkeypatch, state):
    assert find(monkeypatch, **state) is None
