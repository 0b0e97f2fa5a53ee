# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A header that is published twice freezes a follower's DA-included height, and our start height repairs that."""

from __future__ import annotations

import base64
import os
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_blobs, da_position
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_client import DaSettings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_polling import with_polling
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_progress import included_height
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient
from lab.da_client import DaClient

from .conftest import da_node
from .node import CHAIN_ID, Bench, Json, Node, free_port

pytestmark = pytest.mark.skipif(
    not (os.environ.get("EVNODE_BINARY") and "{port}" in os.environ.get("DA_COMMAND", "")),
    reason="not applicable: needs ev-node, and a DA_COMMAND that can start a second DA node",
)


def publish_transaction(sequencer: Node) -> tuple[list[Json], Json]:
    """Return the blobs of all headers up to the block with the transaction, and of its data."""
    port, rpc = free_port(), NodeClient(sequencer.rpc_addr, timeout=10)
    sequencer.start("--kv-endpoint", f"127.0.0.1:{port}")
    sequencer.wait_height(3)
    assert sequencer.request("POST", "/tx", "a=1", port=port)[0] == 202
    block = sequencer.wait(
        "its block", lambda: next((n for n in range(1, sequencer.height()) if rpc.block(n)["txs"]), 0)
    )
    sequencer.wait("its inclusion", lambda: included_height(rpc) >= block, 60)
    da, namespace = DaClient(sequencer.bench.da_address), base64.b64encode(bytes.fromhex(rpc.namespaces()["header"]))

    def read_blob(height: int, part: str) -> Json:
        parse = da_blobs.header_height if part == "h" else da_blobs.data_height
        blobs: list[Json] = da.call("blob.GetAll", rpc.metadata(f"rhb/{height}/{part}"), [namespace.decode()])
        return next(blob for blob in blobs if parse(base64.b64decode(blob["data"]), CHAIN_ID) == height)

    return [read_blob(height, "h") for height in range(1, block + 1)], read_blob(block, "d")


@pytest.mark.parametrize(
    ("repeated", "gap"), [(1, 0), (2, 0), (1, 50)], ids=["one header", "also the one before it", "after an outage"]
)
@pytest.mark.usefixtures("needs_kv_endpoint")
def test_a_restart_repairs_a_repeated_header(
    bench: Bench, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, repeated: int, gap: int
) -> None:
    monkeypatch.setattr(da_position, "_NORMAL_LAG_S", -1)  # without Raft, a follower does not know that it lags
    monkeypatch.setattr(da_position, "_FAR_SCAN_TIMEOUT_S", 60)  # for a busy machine
    sequencer = bench.sequencer()
    headers, data = publish_transaction(sequencer)
    sequencer.stop()
    with da_node(os.environ["DA_COMMAND"], tmp_path) as address:
        for blobs in (headers, *[headers[:1]] * gap, headers[-repeated:], [data]):
            DaClient(address).call("blob.Submit", blobs, {})
        follower = bench.joiner("node-2", sequencer)
        follower.write_config(da={"address": with_polling(address)}, p2p={"peers": ""})
        follower.start()
        follower.wait_height(len(headers))
        rpc = NodeClient(follower.rpc_addr, timeout=10)
        follower.wait("the freeze", lambda: included_height(rpc) == len(headers) - 1)
        start_height = da_position.find_start_height(rpc, DaSettings(address))
        follower.stop()
        follower.start(f"--evnode.da.start_height={start_height}")
        follower.wait_rpc()
        follower.wait("the repair", lambda: included_height(rpc) == len(headers))
