# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the execution client on this host execute a block of its own.

Usage: `python3 extra_block.py ETH_PORT [RAW_TRANSACTION]`. It prints the block's height and hash, and needs only the
standard library.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import sys
from typing import Any

_NO_HASH = f"0x{0:064x}"


def call(port: int, method: str, *params: Any) -> Any:
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
        connection.request("POST", "/", body, {"Content-Type": "application/json"})
        response = json.load(connection.getresponse())
    if "error" in response:
        sys.exit(f"{method}: {response['error']}")
    return response["result"]


def main(port: int, transactions: list[str]) -> None:
    head = call(port, "eth_getBlockByNumber", "latest", False)
    attributes = {
        "timestamp": hex(int(head["timestamp"], 16) + 1),
        "prevRandao": _NO_HASH,
        "suggestedFeeRecipient": head["miner"],
        "withdrawals": [],
        "parentBeaconBlockRoot": _NO_HASH,
    }
    print(int(head["number"], 16) + 1, call(port, "testing_commitBlockV1", attributes, transactions, None))


if __name__ == "__main__":
    main(int(sys.argv[1]), sys.argv[2:])
