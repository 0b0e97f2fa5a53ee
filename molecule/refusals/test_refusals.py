# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plant several faults of the matrix at once. Preflight reports all of them, and changes nothing."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import fleet
from lab.matrix.__main__ import FAULTS, Fault, Matrix, faults
from lab.settings import from_environment

KNOWN_FAULTS = {fault.name: fault for fault in faults(FAULTS.read_text(encoding="utf-8"))}
FAULT_GROUPS = {
    "hosts": [
        "a second writer",
        "another key",
        "a joiner with another binary",
        "a raft port that is refused",
        "a joiner with another chain",
        "a joiner with a raft log",
        "a P2P port that is dropped",
        "sudo that asks for a password",
    ],
    "file systems": [
        "a reboot that waits",
        "no inodes",
        "a read-only home",
        "binaries on a noexec file system",
        "a full disk",
        "three forks",
    ],
    "inventory": ["two sequencers", "an address that its host does not have", "no ssh"],
    "no sequencer": ["no sequencer"],
    "another service": ["another service"],
    "nothing": ["nothing"],
}


@pytest.fixture(scope="module")
def matrix(directory: Path) -> Iterator[Matrix]:
    """A lab in which faults are planted and removed again."""
    prepared = Matrix(from_environment(), directory)
    prepared.set_up()
    yield prepared
    fleet.down(prepared.lab)


# Looked up during collection, so that an unknown name fails without a lab.
@pytest.mark.parametrize(
    "planted", [[KNOWN_FAULTS[name] for name in names] for names in FAULT_GROUPS.values()], ids=FAULT_GROUPS
)
def test_preflight_reports_every_fault_and_nothing_else(matrix: Matrix, planted: list[Fault]) -> None:
    assert matrix.run(*planted)[0] == []
