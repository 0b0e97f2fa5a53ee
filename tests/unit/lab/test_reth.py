# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The stand-in for ev-reth differs from geth as reth does, and the collection can read such a client."""

from __future__ import annotations

import threading
from http.server import HTTPServer
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import (
    ExecutionClient,
    RefusedError,
    read_genesis_hash,
)
from lab.execution import proxy, reth

BUILD = "--engine.always-process-payload-attributes-on-canonical-head"
UNWIND = "--engine.allow-unwind-canonical-header"


class Geth:
    """A chain of nine blocks whose hashes are their numbers, with a translator that forwards everything."""

    def __init__(self) -> None:
        self.eth = self

    def call(self, method: str, *params: Any) -> Any:
        return "0x9" if method == "eth_blockNumber" else {"number": params[0], "hash": params[0]}

    def handle(self, *_request: Any) -> None:
        return None


def api_with(*arguments: str) -> Any:
    return reth.RethApi(reth.flags(list(arguments)), Geth(), proxy.RpcFault)


@pytest.mark.parametrize(
    ("arguments", "head", "attributes", "is_ignored"),
    [
        ((), "0x9", {"timestamp": 1}, False),
        ((), "0x8", {"timestamp": 1}, True),
        ((BUILD,), "0x8", {"timestamp": 1}, False),
        ((BUILD,), "0x8", None, True),
        ((BUILD, UNWIND), "0x8", None, False),
    ],
)
def test_a_rollback_needs_engine_flags(arguments: Any, head: str, attributes: Any, is_ignored: bool) -> None:
    reply = api_with(*arguments).handle("engine_forkchoiceUpdatedV3", [{"headBlockHash": head}, attributes], {})
    assert (reply is not None) is is_ignored


def test_the_collection_recognizes_a_pruned_client_without_web3() -> None:
    api = api_with("--http.api", "eth", "--prune.bodies.distance", "2")
    assert api.handle("eth_getBlockByNumber", ["0x7", False], {}) is None
    with HTTPServer(("127.0.0.1", 0), proxy.handler(api, proxy.Geth(0))) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            client = ExecutionClient(f"http://127.0.0.1:{server.server_port}")
            assert read_genesis_hash(client) is None
            with pytest.raises(RefusedError):
                client.version()
        finally:
            server.shutdown()


def test_a_light_chain_file_needs_an_initialized_directory(tmp_path: Path) -> None:
    with pytest.raises(SystemExit, match="cannot initialize"):
        reth.initialize(str(tmp_path), f"light:{__file__}")
    (tmp_path / "geth/chaindata").mkdir(parents=True)
    reth.initialize(str(tmp_path), f"light:{__file__}")
    with pytest.raises(SystemExit, match="does not exist"):
        reth.initialize(str(tmp_path), f"light:{tmp_path}/missing")
