# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a member reads about the DA layer: its node's heights, its own settings, and the monitor's record."""

from __future__ import annotations

import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._da.da_config import read_da_settings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import da
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_progress import read_progress
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient, RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair import access as da_monitor
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath
from tests.unit.plugins.conftest import FakeClock

HEADERS, DATA = "last-submitted-header-height", "last-submitted-data-height"


class Node(NodeClient):
    """A node at height 100 that has produced a block every two seconds, and has pruned those below 5."""

    def __init__(self, metadata: dict[str, int]) -> None:
        super().__init__("127.0.0.1:1")
        self.values = metadata

    def state(self) -> dict[str, t.Any]:
        return {"height": 100}

    def metadata(self, key: str) -> int | None:
        return self.values.get(key)

    def block(self, height: int) -> dict[str, t.Any]:
        if not 5 <= height <= 100:
            raise RpcError("not_found", "key not found")
        return {"time_ns": height * 2 * 10**9}


def test_a_block_counts_as_submitted_with_its_header_and_its_data() -> None:
    progress = read_progress(Node({HEADERS: 95, DATA: 89, "d": 58, "gdh": 3, "rhb/58/h": 31, "rhb/58/d": 30}))
    assert progress == {
        "height": 100, "submitted": 89, "included": 58, "submit_lag_s": 20.0, "include_lag_s": 60.0,
        "first_da_height": 3, "included_da_height": 30,
    }  # fmt: skip


def test_the_lag_is_unknown_without_the_oldest_waiting_block() -> None:
    progress = read_progress(Node({HEADERS: 100, DATA: 100}))
    assert (progress["included"], progress["submit_lag_s"], progress["include_lag_s"]) == (0, 0.0, None)


@pytest.mark.parametrize(("submitted", "is_done"), [(100, True), (99, False)])
def test_the_wait_for_a_submission_ends_with_the_latest_block_or_the_timeout(
    monkeypatch: pytest.MonkeyPatch, fake_clock: FakeClock, submitted: int, is_done: bool
) -> None:
    monkeypatch.setattr(da, "NodeClient", lambda _address: Node({HEADERS: submitted, DATA: 100}))
    assert da.wait_for_submission("", 60, fake_clock) == {"done": is_done, "height": 100, "submitted": submitted}


def write_yaml(directory: Path, text: str) -> TrustedPath:
    (directory / "chain" / "raft").mkdir(parents=True)
    (directory / "chain" / "raft" / "evnode.yaml").write_text(text)
    return TrustedPath(str(directory))


def test_only_the_section_da_is_read(tmp_path: Path) -> None:
    text = 'rpc:\n  address: "a:1"\nda:\n  # a comment\n  address: http://da:1 # mine\nnext:\n  auth_token: other'
    assert read_da_settings("chain", write_yaml(tmp_path, text))[:2] == ("http://da:1", "")


@pytest.mark.parametrize("text", ["", '{"da": {"da.auth_token": "a-secret"', '{"da": "a-secret"}'])
def test_a_damaged_record_is_an_error_that_does_not_quote_it(tmp_path: Path, text: str) -> None:
    directory = write_yaml(tmp_path, "")
    (tmp_path / "chain/raft/node.json").write_text(text)
    with pytest.raises(HaError, match="damaged") as raised:
        read_da_settings("chain", directory)
    assert "a-secret" not in raised.value.message


@pytest.mark.parametrize(
    ("access", "metrics"),
    [
        ({"result": "ok", "balance": 7000}, {"da_can_publish": 1, "da_balance_utia": 7000}),
        ({"result": "unfunded", "balance": 0}, {"da_can_publish": 0, "da_balance_utia": 0}),
        ({"result": "token rejected"}, {"da_can_publish": 0}),
        ({"result": "unchecked"}, {}),
    ],
)
def test_the_metrics_are_those_of_a_recent_probe(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, access: dict[str, object], metrics: dict[str, int]
) -> None:
    directory = TrustedPath(str(tmp_path))
    assert da_monitor.read_metrics(directory) == {}
    da_monitor.record(directory, access)
    assert da_monitor.read_metrics(directory) == metrics
    later = time.time() + da_monitor.MAX_AGE_S + 1
    monkeypatch.setattr(time, "time", lambda: later)
    assert da_monitor.read_metrics(directory) == {}


def test_text_from_the_node_account_never_becomes_a_metric(tmp_path: Path) -> None:
    directory = TrustedPath(str(tmp_path))
    da_monitor.record(directory, {"result": "ok", "balance": "1\nevnode_ha_leader 1"})
    with pytest.raises(ValueError, match="invalid literal"):
        da_monitor.read_metrics(directory)
