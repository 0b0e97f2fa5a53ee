# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The source of a follower's blocks is read from the journal of its current process."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.block_log import block_source
from tests.unit.plugins.conftest import Commands

P2P = "6:12AM INF syncing block component=syncer height=7 \x1b[36msource=\x1b[0mp2p"
DA = '{"level":"info","component":"syncer","height":8,"source":"da","message":"syncing block"}'
GAVE_UP = "6:11AM WRN P2P header sync initialization timed out, deferring to DA sync timeout=30000"
REJECTED = "6:12AM ERR failed to sync next block height=9 source=p2p"


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([DA, P2P], "p2p"),
        ([P2P, DA, REJECTED], "da"),
        ([GAVE_UP], "p2p_failed"),
        ([GAVE_UP, DA], "p2p_failed"),
        ([GAVE_UP, P2P, DA], "da"),
        (["6:11AM INF started"], None),
    ],
)
def test_block_source(commands: Commands, lines: list[str], expected: str | None) -> None:
    commands.answer(["systemctl", "show"], "InvocationID=0a1b\n")
    commands.answer(["journalctl"], "\n".join(lines))
    assert block_source("ev-node", run=commands) == expected
