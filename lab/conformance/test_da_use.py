# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a node uses its DA token, and what it reports about pruning and about the source of its blocks."""

from __future__ import annotations

import os
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient
from lab import da_standin

from .conftest import da_node
from .node import Bench, Node, RpcError

IS_REAL_NODE = bool(os.environ.get("EVNODE_BINARY"))


@pytest.fixture
def da(tmp_path: Path) -> Iterator[da_standin.StandinDa]:
    command = shlex.join([sys.executable, "-P", da_standin.__file__, str(tmp_path), "{address}", "{port}"])
    with da_node(f"{command} --shared-only", tmp_path) as address:
        yield da_standin.StandinDa(tmp_path, "127.0.0.1", int(address.rpartition(":")[2]))


def metadata(node: Node, key: str) -> int | None:
    return NodeClient(node.rpc_addr, timeout=10).metadata(key)


def test_a_sequencer_with_a_rejected_token_stays_ready_and_submits_nothing(
    bench: Bench, da: da_standin.StandinDa
) -> None:
    da.new_token()
    sequencer = bench.sequencer()
    sequencer.write_config(da={"address": da.url(), "auth_token": "revoked"})
    sequencer.start()
    sequencer.wait_log("DA layer submission failed", 60)
    sequencer.wait_height(sequencer.wait_height(1) + 5)
    assert sequencer.request("GET", "/health/ready")[0] == 200
    assert not metadata(sequencer, "last-submitted-header-height")


@pytest.mark.skipif(IS_REAL_NODE, reason="not applicable: ev-node needs a DA node that serves WebSocket calls")
def test_a_sequencer_submits_with_its_token(bench: Bench, da: da_standin.StandinDa) -> None:
    sequencer = bench.sequencer()
    sequencer.write_config(da={"address": da.url(), "auth_token": da.new_token()})
    sequencer.start()
    sequencer.wait_height(1)
    sequencer.wait("a submission", lambda: metadata(sequencer, "last-submitted-header-height"))
    assert da.submissions() > 0


def test_a_follower_logs_the_source_of_its_blocks(bench: Bench) -> None:
    sequencer = bench.sequencer()
    sequencer.start()
    sequencer.wait_height(1)
    follower = bench.joiner("node-2", sequencer)
    follower.start()

    def has_p2p_block() -> bool:
        return any("syncing block" in line and '"source":"p2p"' in line for line in follower.log().splitlines())

    follower.wait("a block from its peer in the log", has_p2p_block, 60)
    assert metadata(sequencer, "lst-prnd-b") is None


@pytest.mark.skipif(
    not (IS_REAL_NODE and os.environ.get("DA_COMMAND")), reason="not applicable: only ev-node with a DA node prunes"
)
def test_a_pruning_node_reports_the_last_pruned_block(bench: Bench) -> None:
    sequencer = bench.sequencer()
    sequencer.write_config(pruning={"pruning_mode": "all", "pruning_keep_recent": 5, "pruning_interval": "1s"})
    sequencer.start()
    sequencer.wait_height(1)
    pruned_height = sequencer.wait("a pruned block", lambda: metadata(sequencer, "lst-prnd-b"), 60)
    with pytest.raises(RpcError, match="key not found"):
        sequencer.header(pruned_height)
