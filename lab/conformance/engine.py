# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drive RETH_BINARY with the Engine API calls of ev-node, in a network namespace of its own. That needs root."""

from __future__ import annotations

import base64
import contextlib
import hmac
import json
import os
import subprocess
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from lab import execution, network
from lab.execution import proxy, reth
from lab.execution.traffic import sign_transfer

from .node import die_with_parent, port_open, wait_for

_ZERO = f"0x{0:064x}"
_TIMEOUT_S = 120.0


class Engine:
    def __init__(self, directory: Path, flags: str) -> None:
        self._directory, self._secret, binary = directory, os.urandom(32), Path(str(reth.find_binary()))
        (directory / "genesis.json").write_text(execution.read_genesis(), encoding="utf-8")
        (directory / "jwt").write_text(self._secret.hex(), encoding="utf-8")
        files = "--datadir data --chain genesis.json --authrpc.jwtsecret jwt"
        self.arguments = [str(binary), "node", *f"{files} {reth.LAB_FLAGS} {flags}".split()]
        self._eth, self._engine = proxy.Geth(execution.ETH_PORT), proxy.Geth(execution.ENGINE_PORT)
        translator = proxy.Translator(self._eth, self._engine, builds_on_latest_state=True)
        self._translator = None if reth.is_ev_reth(binary) else translator
        self.process = self._spawn(self.arguments)

    def _spawn(self, arguments: Sequence[str]) -> subprocess.Popen[bytes]:
        environment = {"HOME": str(self._directory), "LD_LIBRARY_PATH": os.environ.get("RETH_LIBRARIES", "")}
        return subprocess.Popen(arguments, cwd=self._directory, env=environment, preexec_fn=die_with_parent)

    def wait_until_ready(self) -> None:
        wait_for("reth to listen", lambda: port_open(self._eth.port) and port_open(self._engine.port), _TIMEOUT_S)

    def restart(self, while_stopped: Sequence[str] = ()) -> None:
        self.process.terminate()
        self.process.wait(_TIMEOUT_S)
        if while_stopped:
            self.process = self._spawn(while_stopped)
            self.process.wait(_TIMEOUT_S)
        self.process = self._spawn(self.arguments)
        self.wait_until_ready()

    def height(self) -> int:
        return int(self._eth.call("eth_blockNumber"), 16)

    def choose(self, head: int, finalized: int, attributes: dict[str, Any] | None = None) -> Any:
        return self._set_head(self._block(head)["hash"], finalized, attributes)

    def build_on(self, parent: int, nonces: Sequence[int], delay_s: int = 1) -> str:
        """Build a block with these transfers, make it the head if it is valid, and return its status."""
        attributes = {
            "timestamp": int(self._block(parent)["timestamp"], 16) + delay_s,
            "transactions": [sign_transfer(nonce).raw_transaction.to_0x_hex() for nonce in nonces],
            "withdrawals": [],
            "prevRandao": _ZERO,
            "parentBeaconBlockRoot": _ZERO,
            "suggestedFeeRecipient": execution.FEE_RECIPIENT,
        }
        self.choose(parent, parent)  # ev-node's rollback
        built = self._call("engine_getPayloadV4", self.choose(parent, parent, attributes)["payloadId"])
        status = self._call("engine_newPayloadV4", built["executionPayload"], [], _ZERO, [])["status"]
        if status == "VALID":
            self._set_head(built["executionPayload"]["blockHash"], parent, None)
        return str(status)

    def _block(self, height: int) -> Any:
        return self._eth.call("eth_getBlockByNumber", hex(height), False)

    def _set_head(self, head: str, finalized: int, attributes: dict[str, Any] | None) -> Any:
        final = self._block(finalized)["hash"]
        state = {"headBlockHash": head, "safeBlockHash": final, "finalizedBlockHash": final}
        return self._call("engine_forkchoiceUpdatedV3", state, attributes)

    def _call(self, method: str, *params: Any) -> Any:
        def encode(data: bytes) -> str:
            return base64.urlsafe_b64encode(data).decode().rstrip("=")

        text = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": "HS256"}, {"iat": int(time.time())}))
        headers = {"Authorization": f"Bearer {text}.{encode(hmac.digest(self._secret, text.encode(), 'sha256'))}"}
        translated = self._translator and self._translator.handle(method, list(params), headers)
        return translated or self._engine.call(method, *params, headers=headers)


@contextlib.contextmanager
def isolated_engine(directory: Path, flags: str) -> Iterator[Engine]:
    """reth's defaults name public peers."""
    command = ["unshare", "--net", "sh", "-ec", "ip link set lo up; echo ready; exec cat"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout and holder.stdout.readline(), "a network namespace needs root"
        with network.inside(Path(f"/proc/{holder.pid}/ns/net")):
            engine = Engine(directory, flags)
            try:
                engine.wait_until_ready()
                yield engine
            finally:
                engine.process.kill()
                engine.process.wait()
