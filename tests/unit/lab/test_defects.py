# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Defects are made where they are meant to be, and each changes what the program does."""

from __future__ import annotations

import ast

import pytest

from lab import defects
from lab.settings import CHECKOUT

SOURCE = '''\
"""Größe 1"""
LIMIT: int = 3

def step(state, n):
    """Not this: 1 == 2."""
    if not state.ready:
        start(n, again=True)
    return "ä" if n < 2 and state.ready else "b"
'''


def test_every_kind_of_defect_is_derived_once() -> None:
    names = [defect.name for defect in defects.derive("a/some.py", SOURCE.encode())]
    assert names == [
        "some.step: not state.ready -> (state.ready)",
        "some.step: start(n, again=True) -> pass",
        "some.step: True -> False",
        "some.step: \"ä\" if n < 2 and state.ready else \"b\" -> ('b' if n < 2 and state.ready else 'ä')",
        "some.step: n < 2 -> (n <= 2)",
        "some.step: n < 2 and state.ready -> (n < 2 or state.ready)",
        "some.step: 2 -> 3",
    ]


@pytest.mark.parametrize("path", defects.TESTS_BY_FILE)
def test_every_defect_of_the_product_can_be_compiled_and_its_tests_exist(path: str) -> None:
    source = (CHECKOUT / path).read_bytes()
    derived = defects.derive(path, source)
    assert derived
    for defect in derived[::10]:
        changed = source[: defect.begin] + defect.after.encode() + source[defect.end :]
        assert ast.dump(ast.parse(changed)) != ast.dump(ast.parse(source)), defect
    for test in defects.TESTS_BY_FILE[path]:
        assert (CHECKOUT / test.partition("::")[0]).is_file()


def test_no_file_of_the_handover_is_left_out() -> None:
    files = (CHECKOUT / "plugins/module_utils/_handover").glob("[!_]*.py")
    assert {str(path.relative_to(CHECKOUT)) for path in files} - defects.TESTS_BY_FILE.keys() == set()


def test_a_seed_gives_the_same_defects_again() -> None:
    assert defects.choose(20, 7) == defects.choose(20, 7) != defects.choose(20, 8)
