# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection's block comes and goes without a change to any other byte of a file."""

from __future__ import annotations

import itertools

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.compose_block import (
    read_block,
    replace_block,
    set_variables,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

BLOCK, OTHER = "---\nservices: {app: {ports: [1]}}\n", "---\nservices: {app: {ports: [2]}}\n"
PARTS = ("", "\n", "\r\n", "\r", "# \xdc", "a: 1", " ", "\xef\xbb\xbf")


def test_every_file_is_restored_after_two_changes() -> None:
    for original in (None, *map("".join, itertools.product(PARTS, repeat=3))):
        changed = replace_block(replace_block(original, BLOCK), OTHER)
        assert changed.startswith(original or "") and read_block(changed) == OTHER
        assert replace_block(changed, "") == original


@pytest.mark.parametrize(("original", "expected"), [("A=1", "A=1\nB=2\n"), ("A=1\n", "A=1\nB=2\n"), (None, "B=2\n")])
def test_later_lines_of_the_operator_stay_lines(original: str | None, expected: str) -> None:
    assert replace_block(f"{replace_block(original, 'C=3' + chr(10))}B=2\n", "") == expected


def test_the_block_is_found_after_an_editor_has_converted_the_line_breaks() -> None:
    converted = replace_block("a: 1\n", BLOCK).replace("\n", "\r\n")
    assert (read_block(converted), replace_block(converted, "")) == (BLOCK, "a: 1\r\n")


@pytest.mark.parametrize("damage", [lambda text: text * 2, lambda text: text.replace("# END", "# ")])
def test_damaged_markers_are_refused(damage) -> None:
    with pytest.raises(HaError, match="exactly one line '# BEGIN"):
        replace_block(damage(replace_block("a: 1\n", BLOCK)), "")


def test_a_variable_replaces_only_its_own_line() -> None:
    assert set_variables('A="1"\nB="2"\n', {"A": 'x"$y\\'}) == 'B="2"\nA="x\\"\\$y\\\\"\n'
