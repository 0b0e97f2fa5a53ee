# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect a block that a former leader's execution client has executed, but that the cluster has not committed.

ev-reth builds the cluster's block on the state of the abandoned one, and then rejects it.

ev-node would have reused an equal block, so a client that rejects the height of its own head has another one. Its
repair needs no turn, because no other member repairs itself while this one is out of sync.
"""

from __future__ import annotations

import contextlib
import re

from .._node.execution import ExecutionClient, ExecutionError
from .._node.rpc import NodeClient, RpcError
from .._system.masking import COLOUR
from .._system.process import Runner
from .._system.process import run as _run
from .._system.systemd import query_journal
from .member import Member

_REJECTED = "invalid payload status"
_LOG_S = 120  # longer than one round of the crash loop
_LAST_LINES = 200  # ev-node prints its usage after an error
_HEIGHT = re.compile(r'[ "]height(?:=|":)(\d{1,20})')


def is_head_rejected(
    unit: str, client_height: int, node_height: int | None, run: Runner = _run, *, has_exited: bool = False
) -> bool:
    """Return whether the node cannot execute the height of its client's head. It would reuse an equal block.

    If the node ``has_exited``, its last lines count whatever their age: an operator's unit may never restart it.
    """
    if node_height is not None and node_height >= client_height:
        return False
    query = [f"--since=-{_LOG_S}s", f"--grep={_REJECTED}", "--reverse", "--lines=20"]
    if has_exited:
        query = [f"--lines={_LAST_LINES}"]
    log = query_journal(*query, "--unit", unit, run=run).stdout
    rejections = "\n".join(line for line in log.splitlines() if _REJECTED in line)
    return str(client_height) in _HEIGHT.findall(COLOUR.sub("", rejections))


def find_rejected_height(member: Member, run: Runner = _run) -> int | None:
    """The block at this height is abandoned once the cluster has committed that height. The caller checks that."""
    try:
        height = int(ExecutionClient(member.execution_url("eth_url")).block(None)["height"])
    except ExecutionError:
        return None
    stored = None
    with contextlib.suppress(RpcError):
        stored = NodeClient(member.profile["rpc_address"]).poll_height()
    return height if is_head_rejected(member.unit, height, stored, run) else None
