# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real reth or ev-reth from RETH_BINARY, which then takes the place of geth."""

from __future__ import annotations

import functools
import json
import mmap
import os
from pathlib import Path

BUILD_FLAG = "--engine.always-process-payload-attributes-on-canonical-head"
# No search for peers or for a public address, and caches that let several clients share one machine.
LAB_FLAGS = (
    "--disable-discovery --nat none --ipcdisable --log.file.max-files 0 --engine.cross-block-cache-size 64 "
    "--txpool.max-account-slots 2048 --http --http.api eth,net,web3,txpool,debug,testing"
)
LIBRARY_DIR = "/usr/local/lib/reth"


def find_binary() -> Path | None:
    configured = os.environ.get("RETH_BINARY")
    return Path(configured).resolve() if configured else None


def find_libraries() -> str | None:
    return os.environ.get("RETH_LIBRARIES") if find_binary() else None


@functools.cache
def is_ev_reth(binary: Path) -> bool:
    """Return whether the client has the extensions that ev-node needs. Plain reth gets them from `proxy.py`."""
    with binary.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content:
        return content.find(b"txpoolExt_getTxs") >= 0


def without_system_contracts(genesis: str) -> str:
    """As in the genesis files of ev-node and ev-toolbox. An empty block then changes no state."""
    document = json.loads(genesis)
    accounts = {address: account for address, account in document["alloc"].items() if "code" not in account}
    return json.dumps({**document, "alloc": accounts})
