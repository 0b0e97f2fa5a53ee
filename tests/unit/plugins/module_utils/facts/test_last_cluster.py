# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a host stands with its last cluster."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import last_cluster
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import journal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import HANDOVER_FOLDER, SEAL


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        ([], False),
        (["sealed", "handover_start"], False),
        (["sealed", "emptying"], True),
        (["sealed", "emptying", "emptied", "sealing"], True),
        (["emptying", "emptied", "sealing", "sealed"], False),
        (["emptying", "emptied", "cleaned"], False),
    ],
)
def test_a_rebuild_lasts_until_the_member_has_a_raft_log(tmp_path, events, expected):
    (tmp_path / "chain").mkdir()
    for event in events:
        journal.append(str(tmp_path / "chain" / "journal.jsonl"), "R", event)
    assert last_cluster.is_rebuilding("chain", str(tmp_path)) is expected


def read(tmp_path, mode, *names, address="127.0.0.1"):
    for name, text in {
        "raft/evnode.yaml": f'raft:\n  raft_addr: "{address}:5001"\n',
        **dict.fromkeys(names, ""),
    }.items():
        path = tmp_path / "chain" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return last_cluster.read_last_cluster("chain", mode, str(tmp_path), str(tmp_path))


@pytest.mark.parametrize(
    ("mode", "names", "expected"),
    [
        ("follower", [SEAL], "catch-up"),
        ("follower", [SEAL, f"{HANDOVER_FOLDER}/record.json"], None),
        ("follower", [], None),
        ("raft", [SEAL], None),
    ],
    ids=["left to catch up", "may have promised", "cleaned up", "member"],
)
def test_only_a_full_node_with_its_log_and_without_a_promise_may_rejoin(tmp_path, mode, names, expected):
    assert read(tmp_path, mode, *names)["rejoins_after"] == expected


@pytest.mark.parametrize(
    ("mode", "address", "is_lost"),
    [("raft", "127.0.0.1", False), ("raft", "192.0.2.1", True), ("follower", "192.0.2.1", False)],
)
def test_a_member_reports_an_address_that_its_host_lacks(tmp_path, mode, address, is_lost):
    assert read(tmp_path, mode, address=address)["lost_address"] == (address if is_lost else None)


def test_an_address_that_can_be_bound_is_lost_without_an_interface(tmp_path):
    """Every address of 127.0.0.0/8 can be bound, as any address can with ip_nonlocal_bind."""
    assert read(tmp_path, "raft", address="127.0.0.77")["lost_address"] == "127.0.0.77"
