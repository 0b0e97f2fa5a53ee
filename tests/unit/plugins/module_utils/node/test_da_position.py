# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA height from which a restarted node reads, and whether its binary can poll."""

from __future__ import annotations

import base64
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_polling import can_poll
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_position import find_start_height
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath
from tests.unit.plugins.conftest import FakeClock
from tests.unit.plugins.module_utils.facts.test_da_status import DATA, HEADERS, Node

NEXT = 59


class FrozenNode(Node):
    """Its last included block is at DA height 100, and the chain's first one at 90."""

    def __init__(self, submitted: int = 100, **metadata: int) -> None:
        super().__init__({HEADERS: submitted, DATA: submitted, "d": 58, "gdh": 90, "rhb/58/h": 100, **metadata})

    def state(self) -> dict[str, t.Any]:
        return {**super().state(), "chain_id": "lab"}

    def block(self, height: int) -> dict[str, t.Any]:
        return {**super().block(height), "txs": [b"tx"]}

    def namespaces(self) -> dict[str, t.Any]:
        return {"header": b"h".hex(), "data": b"d".hex()}


def field(number: int, content: bytes) -> bytes:
    return bytes([number << 3 | 2, len(content)]) + content


def blob(kind: str, height: int = NEXT, chain_id: bytes = b"lab") -> dict[str, str]:
    header, metadata = (bytes([2 << 3, height]) + field(number, chain_id) for number in (12, 1))
    return {"data": base64.b64encode(field(1, header if kind == "h" else field(1, metadata))).decode()}


def serve(monkeypatch: pytest.MonkeyPatch, blobs: list[tuple[str, int]], tail: int | None = 1) -> None:
    def call(_settings: object, method: str, *params: t.Any, timeout: float) -> object:
        if tail is None:
            raise da_client.DaError("unreachable")
        if method == "header.Tail":
            return {"header": {"height": str(tail)}}
        kind = base64.b64decode(params[1][0]).decode()
        others = [blob(kind, NEXT + 1), blob(kind, chain_id=b"other"), {"data": "/w=="}]
        return [*others, *(blob(kind) for each in blobs if each == (kind, params[0]))]

    monkeypatch.setattr(da_client, "call", call)


@pytest.mark.parametrize(
    ("blobs", "expected"),
    [
        ([("d", 98), ("h", 102)], 80),
        ([("h", 101), ("d", 102)], 101),
        ([("h", 101), ("d", 102), ("h", 103)], 101),
        ([("h", 101), ("h", 103), ("d", 103)], 103),
        ([("h", 100), ("h", 101), ("h", 103), ("d", 105), ("h", 106)], 103),
        ([("h", 98), ("h", 100), ("d", 101)], 100),
        ([("h", 100), ("h", 400), ("d", 401)], 400),
    ],
    ids=[
        "data first",
        "header first",
        "repeated after its data",
        "repeated",
        "repeated twice",
        "repeated with the previous header",
        "repeated after an outage",
    ],
)
def test_a_lagging_node_reads_its_next_header_only_once_before_the_data(
    monkeypatch: pytest.MonkeyPatch, blobs: list[tuple[str, int]], expected: int, fake_clock: FakeClock
) -> None:
    serve(monkeypatch, blobs)
    assert find_start_height(FrozenNode(), da_client.DaSettings(""), fake_clock) == expected
    assert find_start_height(FrozenNode(submitted=60), da_client.DaSettings("")) == 80, "it does not lag"


@pytest.mark.parametrize(("request_s", "total_s"), [(0.02, 4), (0.25, 10)])
def test_the_search_has_a_timeout(
    monkeypatch: pytest.MonkeyPatch, fake_clock: FakeClock, request_s: float, total_s: int
) -> None:
    monkeypatch.setattr(da_client, "call", lambda *_args, timeout: fake_clock.sleep(request_s))
    assert find_start_height(FrozenNode(), da_client.DaSettings(""), fake_clock) == 90
    assert int(fake_clock.now) == total_s


@pytest.mark.parametrize(("tail", "expected"), [(95, 95), (200, 100), (None, 90)])
def test_the_margin_does_not_reach_into_pruned_heights(
    monkeypatch: pytest.MonkeyPatch, tail: int | None, expected: int
) -> None:
    serve(monkeypatch, [], tail)
    assert find_start_height(FrozenNode(), da_client.DaSettings("")) == expected


def test_a_node_without_an_included_block_has_no_position() -> None:
    assert find_start_height(FrozenNode(d=0), da_client.DaSettings("")) is None


@pytest.mark.parametrize(
    ("content", "expected"),
    [(b"\0starting poll loop\0", True), (b"falling back to DA polling", False), (b"", False)],
    ids=["1.1.4", "1.1.1", "empty"],
)
def test_a_binary_can_poll_if_it_has_the_poll_loop(tmp_path: Path, content: bytes, expected: bool) -> None:
    (tmp_path / "node").write_bytes(content)
    assert can_poll(TrustedPath(str(tmp_path / "node"))) is expected
