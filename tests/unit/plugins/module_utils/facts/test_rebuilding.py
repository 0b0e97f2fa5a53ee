# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""``status`` tells an unfinished rebuild from a member that only has to be started."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import journal


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        ([], False),
        (["sealed", "handover_start"], False),
        (["sealed", "emptying"], True),
        (["sealed", "emptying", "emptied", "sealing"], True),
        (["emptying", "emptied", "sealing", "sealed"], False),
    ],
)
def test_a_rebuild_lasts_until_the_member_has_a_raft_log(tmp_path, monkeypatch, events, expected):
    monkeypatch.setattr(status, "STATE_DIR", str(tmp_path))
    (tmp_path / "chain").mkdir()
    for event in events:
        journal.append(str(tmp_path / "chain" / "journal.jsonl"), "R", event)
    assert status._is_rebuilding("chain") is expected
