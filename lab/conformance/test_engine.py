# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How reth answers the Engine API calls of a former leader. Only ev-reth can confirm its fault: for plain reth, the
lab's proxy imitates it.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.unwind import build_command
from lab import execution
from lab.execution.proxy import RpcFault
from lab.execution.reth import BUILD_FLAG

from .engine import Engine, isolated_engine

pytestmark = pytest.mark.skipif(not execution.IS_RETH, reason="not applicable: RETH_BINARY is not set")

PERSIST = "--engine.persistence-threshold 0 --engine.memory-block-buffer-target 0"


@pytest.fixture
def engine(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Engine]:
    """A client with the flags of the parameter, and four blocks with a transaction each."""
    with isolated_engine(tmp_path, getattr(request, "param", BUILD_FLAG)) as started:
        for height in range(4):
            assert started.build_on(height, [height]) == "VALID"
        yield started


def test_an_empty_block_can_be_replaced(engine: Engine) -> None:
    assert [engine.build_on(4, []), engine.build_on(4, [4], delay_s=3)] == ["VALID", "VALID"]


@pytest.mark.parametrize("engine", [BUILD_FLAG, f"{BUILD_FLAG} {PERSIST}"], indirect=True, ids=["default", "persist"])
def test_a_block_with_transactions_can_be_replaced_only_after_an_offline_unwind(engine: Engine) -> None:
    assert [engine.build_on(4, [4, 5]), engine.build_on(4, [4], delay_s=3)] == ["VALID", "INVALID"]
    engine.restart()
    assert engine.build_on(4, [4], delay_s=3) == "INVALID"
    engine.restart(while_stopped=build_command(engine.arguments, 4))
    assert engine.height() == 4
    assert [engine.build_on(4, [4], delay_s=3), engine.build_on(5, [5])] == ["VALID", "VALID"]


@pytest.mark.parametrize("engine", [PERSIST], indirect=True)
def test_without_the_build_flag_a_stale_head_is_an_error(engine: Engine) -> None:
    with pytest.raises(RpcFault, match="Too deep reorg"):
        engine.choose(0, finalized=3)


def test_with_the_build_flag_a_stale_head_is_ignored(engine: Engine) -> None:
    engine.choose(0, finalized=3)
    assert (engine.height(), engine.build_on(4, [4])) == (4, "VALID")


@pytest.mark.parametrize("engine", [f"{BUILD_FLAG} {PERSIST} --engine.allow-unwind-canonical-header"], indirect=True)
def test_with_the_unwind_flag_a_stale_head_discards_a_good_block(engine: Engine) -> None:
    engine.choose(3, finalized=3)
    assert engine.height() == 3
