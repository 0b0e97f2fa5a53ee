# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The file with a member's DA start height, whose content root takes from the node's account."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._da.da_start import (
    read_start_height,
    write_start_height,
)
from tests.unit.plugins.module_utils.facts.test_da_status import write_yaml


@pytest.mark.parametrize("invalid", [None, 0, -1, True, 1.5, 1 << 64, "7", '7"\nLD_PRELOAD="/x', [7]])
def test_only_a_valid_height_is_recorded(tmp_path: Path, invalid: object) -> None:
    directory, path = write_yaml(tmp_path, "da:\n  start_height: 0\n"), tmp_path / "chain" / "raft" / "da-start.env"
    write_start_height("chain", 7, directory)
    assert path.read_text() == 'EVNODE_HA_DA_ARGS="--evnode.da.start_height=7"\n'
    assert read_start_height("chain", directory) == 7
    write_start_height("chain", invalid, directory)
    assert not path.exists()


def test_the_operators_start_height_wins(tmp_path: Path) -> None:
    directory = write_yaml(tmp_path, "da:\n  address: http://da\n")
    write_start_height("chain", 7, directory)
    (tmp_path / "chain" / "raft" / "evnode.yaml").write_text("da:\n  start_height: 3\n")
    write_start_height("chain", 8, directory)
    assert read_start_height("chain", directory) is None
