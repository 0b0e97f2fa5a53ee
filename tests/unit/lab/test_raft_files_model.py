# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The model of Raft's files finds a wrong reader, and the guard's real one follows its changes on disk."""

from __future__ import annotations

import random
import shutil

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.config import GuardConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.log_reader import LogReader
from lab.model import raft_files
from lab.model.search import search
from tests.unit.plugins.conftest import FakeClock
from tests.unit.plugins.module_utils.raft_log import block, entry, log_of, write_snapshot


@pytest.mark.parametrize("reads", raft_files.WRONG_ORDERS)
def test_a_guard_that_does_not_read_the_snapshots_after_the_log_misses_a_block(reads):
    found = search(raft_files.State(reads), raft_files.successors, raft_files.violated, raft_files.end)
    assert found.broken == "a leader passes without a block that Raft has"


def write(directory, files, transaction):
    entries = [entry(0, block(height), term=term) if height else entry(4, term=term) for _, term, height in files.log]
    indexes = [logged.log_index for logged in files.log]
    (directory / "raft-log.db").write_bytes(log_of(entries, transaction=transaction, indexes=indexes))
    shutil.rmtree(directory / "snapshots", ignore_errors=True)
    for term, index, height in files.snapshots:
        write_snapshot(directory, term, index, block(height))
    if files.unfinished:
        write_snapshot(directory, *files.unfinished[:2], block(files.unfinished.height), suffix=".tmp")


@pytest.mark.parametrize("seed", range(15))
def test_the_guard_requires_exactly_the_blocks_of_raft_after_any_changes(tmp_path, seed):
    """It misses some of the states, and is restarted now and then."""
    config = GuardConfig("node-1", str(tmp_path / "raft-log.db"), "", "", [], 1.0, str(tmp_path / "absent"))
    rng, files, reader, elections = random.Random(seed), raft_files.Files(), LogReader(config, FakeClock()), 0
    for transaction in range(2, 80):
        label, files = rng.choice(list(raft_files.changes(files)))
        is_election = label.startswith("a new leader")
        if rng.random() < 0.1:
            reader = LogReader(config, FakeClock())
        if is_election or rng.random() < 0.5:
            write(tmp_path, files, transaction)
            reader.poll()
        if is_election:
            elections += 1
            assert (reader.required_height, reader.error) == (files.height, None), files
    assert elections
