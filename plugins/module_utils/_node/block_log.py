# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse a node's log: which blocks it produced, how long they took, and where it syncs from."""

from __future__ import annotations

import contextlib
import re
import statistics
from collections.abc import Sequence

from .._system.json_text import parse_json
from .._system.masking import COLOUR
from .._system.process import Runner
from .._system.process import run as _run
from .._system.systemd import query_journal, show
from .rpc import NodeClient, RpcError

HALTED = "full node halted successfully"
_HEIGHT = re.compile(r"\bheight=([0-9]{1,20})")
_PRODUCED = "produced block"
# "1766383930.123456 node-1 evnode[812]: 6:12AM INF produced block height=812"
_JOURNAL_LINE = re.compile(r"(\d+\.\d+) \S+ [^:]*: (.*)")
_MEASURED_BLOCKS = 8
# The text format has source=da, the JSON format "source":"da".
_SOURCE = re.compile(r'\bsource"?[=:]"?([a-z0-9]+)')
_SYNCED = "syncing block"
# A warning, so it also appears at log levels that hide the lines about blocks.
_P2P_FAILED = "deferring to DA sync"


def last_produced_height(lines: Sequence[str]) -> int:
    """Return the highest block that these log lines report as produced, 0 if there is none."""
    return max(map(_parse_produced_height, lines), default=0)


def _parse_produced_height(line: str) -> int:
    if _PRODUCED not in line:
        return 0
    text = COLOUR.sub("", line)
    with contextlib.suppress(ValueError, TypeError, KeyError):
        entry = parse_json(text.encode())
        if entry.get("message") == _PRODUCED and int(entry["height"]):
            return int(entry["height"])
    match = _HEIGHT.search(text)
    return int(match.group(1)) if match else 0


def median_production_s(unit: str, client: NodeClient, *, run: Runner = _run) -> float | None:
    """Return the median production time of the newest blocks, in seconds; None if the journal does not show it.

    It is measured from a block's timestamp to the log line that reports the block. Most of it is execution.
    """
    result = query_journal("--lines=200", f"--unit={unit}.service", output="short-unix", run=run)
    logged_at = {}
    for line in result.stdout.splitlines():
        match = _JOURNAL_LINE.match(line)
        if match and (height := _parse_produced_height(match[2])):
            logged_at[height] = float(match[1])
    try:
        durations = [
            logged_at[height] - client.block(height)["time_ns"] / 1e9
            for height in sorted(logged_at)[-_MEASURED_BLOCKS:]
        ]
    except RpcError:
        return None
    return round(statistics.median(durations), 4) if durations and min(durations) > 0 else None


def block_source(unit: str, *, run: Runner = _run) -> str | None:
    """Return where the running follower gets its blocks; None if its log does not show it.

    ``p2p``, ``da`` or ``raft`` is the source of its latest block. ``p2p_failed`` means that it gave up on its peers at
    startup, and has received no block from them since.
    """
    invocation = show(f"{unit}.service", ["InvocationID"], run=run).get("InvocationID")
    if not invocation:
        return None
    log = query_journal("--lines=500", f"_SYSTEMD_INVOCATION_ID={invocation}", run=run).stdout
    latest = None
    for line in reversed(log.split("\n")):
        if _P2P_FAILED in line:
            return "p2p_failed"
        match = _SOURCE.search(COLOUR.sub("", line)) if _SYNCED in line else None
        if match and match[1] in ("p2p", "da", "raft"):
            latest = latest or match[1]
            if match[1] != "da":
                break
    return latest
