# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Block production time, measured from a node's journal."""

from __future__ import annotations

from typing import Any

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import block_log
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from tests.unit.plugins.conftest import Commands


class Node:
    """A node that produces a block on every full second."""

    def block(self, height: int) -> dict[str, Any]:
        if height > 30:
            raise RpcError("none", "gone")
        return {"time_ns": (1_000 + height) * 10**9}


def journal_text(*blocks: tuple[int, float]) -> str:
    lines = [f"{1000 + height + took:.6f} host evnode[7]: 6:12AM INF produced block height={height} txs=0"
             for height, took in blocks]  # fmt: skip
    return "\n".join(["-- Boot 0a --", *lines, "1050.0 host systemd[1]: Started ev-node.service: height=99."])


def test_the_production_time_is_the_median_of_the_latest_blocks(commands: Commands) -> None:
    blocks = [(height, 5.0) for height in range(1, 10)] + [(height, 0.25) for height in range(10, 18)]
    commands.answer(["journalctl"], journal_text(*blocks))
    assert block_log.median_production_s("ev-node", Node(), run=commands) == 0.25  # type: ignore[arg-type]


def test_the_production_time_is_unknown_without_matching_blocks(commands: Commands) -> None:
    commands.answer(["journalctl"], journal_text())
    assert block_log.median_production_s("ev-node", Node(), run=commands) is None  # type: ignore[arg-type]
    commands.answer(["journalctl"], journal_text((31, 0.1)))
    assert block_log.median_production_s("ev-node", Node(), run=commands) is None  # type: ignore[arg-type]
    # The clock was set back in between.
    commands.answer(["journalctl"], journal_text((5, -3.0)))
    assert block_log.median_production_s("ev-node", Node(), run=commands) is None  # type: ignore[arg-type]
