# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Trigger the first leader's election as soon as a quorum can vote, instead of after Raft's election timeout."""

from __future__ import annotations

import contextlib
import socket
import time
from collections.abc import Iterator, Mapping, Sequence

from .._node.raft_probe import RaftMember, query_member, trigger_election
from .._system.errors import HaError

QUORUM_TIMEOUT_S = 30.0
"""How long to wait for a quorum, since a busy host starts its node slowly. Raft's own timeouts then take over."""
POLL_INTERVAL_S = 0.02


def lead(candidate: tuple[str, int], voters: Sequence[tuple[str, int]], *, again: bool = False) -> bool:
    """Trigger an election on ``candidate`` once it and enough voters are listening. Return whether it was triggered.

    Nothing is sent if the candidate's term has changed since its first response: it has then started an election by
    itself, and a leader that gets the request steps down and exits. With ``again``, a higher term on a voter also
    prevents it, because another member has started an election. Responses are not authenticated: a wrong one costs one
    failed election, which is then repeated.
    """
    deadline = time.monotonic() + QUORUM_TIMEOUT_S
    needed_votes = (len(voters) + 1) // 2
    first_term: int | None = None
    while time.monotonic() < deadline:
        with contextlib.suppress(HaError):
            if _is_listening(candidate):
                current_term = _query(candidate).term
                first_term = current_term if first_term is None else first_term
                if current_term != first_term or (
                    again and current_term < max((answer.term for answer in _query_all(voters)), default=0)
                ):
                    return False
                if listening(voters) >= needed_votes:
                    trigger_election(_format_address(candidate))
                    return True
        time.sleep(POLL_INTERVAL_S)
    return False


def most_advanced(members: Mapping[str, tuple[str, int]]) -> str:
    """Return the member with the longest Raft log, or an empty string if none responds."""
    last_indexes = {}
    for name, address in members.items():
        with contextlib.suppress(HaError):
            last_indexes[name] = _query(address).last_index
    return max(last_indexes, key=lambda name: last_indexes[name], default="")


def listening(members: Sequence[tuple[str, int]]) -> int:
    """Return how many members accept connections on their Raft port."""
    return sum(map(_is_listening, members))


def _is_listening(address: tuple[str, int]) -> bool:
    try:
        socket.create_connection(address, timeout=0.2).close()
    except OSError:
        return False
    return True


def _query_all(members: Sequence[tuple[str, int]]) -> Iterator[RaftMember]:
    for address in members:
        with contextlib.suppress(HaError):
            yield _query(address)


def _query(address: tuple[str, int]) -> RaftMember:
    return query_member(_format_address(address), timeout=0.5)


def _format_address(address: tuple[str, int]) -> str:
    return f"[{address[0]}]:{address[1]}" if ":" in address[0] else f"{address[0]}:{address[1]}"
