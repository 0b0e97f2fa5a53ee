# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import itertools

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.raft_state import (
    RaftState,
    legacy_comments,
    read_state,
    to_json,
)

SETTINGS = b"raft: {enable: true}\n"
STATES = [RaftState(*fields) for fields in itertools.product((True, False), (60.0, 92.5), (True, False))]
# As the released commits wrote it for the first leader.
RELEASED = (
    b"# Its timings are for round trips of up to 72 ms.\n"
    b"# For the first start of the cluster, until the stage finalize has run.\n"
    b"# The first leader, until the stage finalize has run.\n"
)


@pytest.mark.parametrize("state", STATES)
def test_record_needs_no_comments_and_comments_need_no_record(state: RaftState) -> None:
    assert read_state(to_json(state, SETTINGS), SETTINGS) == state
    assert read_state(None, legacy_comments(state).encode() + SETTINGS) == state


def test_comments_keep_their_released_wording() -> None:
    assert legacy_comments(RaftState(False, 72, True)).encode() == RELEASED


@pytest.mark.parametrize("record", [to_json(RaftState(True, 60, False), SETTINGS), "", "{", "[]", "{}", "null"])
def test_outdated_or_damaged_record_is_ignored(record: str) -> None:
    assert read_state(record, RELEASED + SETTINGS) == RaftState(False, 72, True)


def test_host_without_raft_configuration_is_not_finalized() -> None:
    assert read_state(None, b"") == RaftState(False, 0, False)
