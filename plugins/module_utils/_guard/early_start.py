# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Let the first leader's node start again as soon as another member leads.

After a crash or a boot its unit waits until the others have elected one. It asks the guard in a file, see
``unit_text``, and without an answer waits for as long as an election may take. The sooner the member is back, the
sooner the cluster can lose another one: Raft asks a member that was away ever less often, up to 10 s apart.
"""

from __future__ import annotations

import contextlib
import typing as t

from .._node.raft_probe import ask, has_leader, has_no_leader
from .._node.raft_store import newest_term
from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.paths import ANSWERED, ASKED
from .._system.trusted_path import TrustedPath

if t.TYPE_CHECKING:
    from collections.abc import Sequence

LOOK_S = 0.5
_PATIENCE_S = 3.0
"""For each answer of a member: long enough for a round trip of more than a second."""


def answer(question: TrustedPath, raft_log: TrustedPath, others: Sequence[str]) -> str:
    """Answer the unit if it asks and another member leads; return a sentence about it, else an empty one.

    ``question``: the file of the unit; ``others``: Raft addresses of the other members. To be called every ``LOOK_S``
    seconds.
    """
    with contextlib.suppress(HaError):
        if (read_bytes(question) or b"").decode(errors="replace").strip() != ASKED:
            return ""
        term = newest_term(raft_log).term
        leader = next((address for address in others if _leads(address, term)), "")
        if leader:
            write_atomic(question, f"{ANSWERED}\n".encode(), mode=0o644)
            return f"{leader} is the leader, so the local node starts without further delay."
    return ""


def _leads(address: str, term: int) -> bool:
    """Tell whether this member leads, in ``term`` or a later one; an earlier leader may not know yet that it is none.

    Each term has one leader. So if this member's own node led in ``term``, only a later one counts.
    """
    try:
        member = ask(address, timeout=_PATIENCE_S)
        return (
            member.term >= term
            and has_leader(address, member.node_id, member.address, timeout=_PATIENCE_S)
            and not has_no_leader(address, member.node_id, timeout=_PATIENCE_S)
        )
    except HaError:
        return False
