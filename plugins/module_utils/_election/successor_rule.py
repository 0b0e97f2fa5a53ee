# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide who may take over in a planned leadership transfer, for runs and for self-repair.

What is unknown counts in a member's favor. The guard and a failover cannot wait for this evidence, see ``successor``.
"""

from __future__ import annotations

import typing as t

from .._types.reach import CLIENT, P2P, RAFT, WATCH


class ClosedPort(t.NamedTuple):
    source: str
    target: str
    port: int
    purpose: str

    def __str__(self) -> str:
        return f"{self.source} cannot reach TCP port {self.port} of {self.target}"


class SuccessorRule(t.NamedTuple):
    """``unserving``: why a member's own proxy or application serves no clients, by its name."""

    leader: str
    in_sync: t.Sequence[str]
    quorum: int
    closed: t.Sequence[ClosedPort]
    unserving: t.Mapping[str, str]

    @property
    def followers(self) -> list[str]:
        return [name for name in self.in_sync if name != self.leader]

    def find_problem(self, name: str) -> str | None:
        return self.find_quorum_problem(name) or self.find_client_problem(name)

    def find_quorum_problem(self, name: str) -> str | None:
        """The old leader's node exits, so its successor needs a quorum without it."""
        if name not in self.followers:
            return f"{name} is not in sync"
        cut = [
            each
            for each in self.closed
            if (each.source, each.purpose) == (name, RAFT) and each.target in self.followers
        ]
        if len(self.followers) - len(cut) >= self.quorum:
            return None
        cause = " and ".join(map(str, cut)) or "too few members are in sync"
        return f"{name} has no quorum without {self.leader}, because {cause}"

    def find_client_problem(self, name: str) -> str | None:
        closed = [str(each) for each in self.list_closed_at(name) if each.purpose in (CLIENT, WATCH)]
        cause = self.unserving.get(name) or " and ".join(closed)
        return f"{name} cannot serve clients, because {cause}" if cause else None

    def list_closed_at(self, name: str) -> list[ClosedPort]:
        return [each for each in self.closed if each.target == name and each.source in self.in_sync]

    def rank(self, name: str) -> tuple[bool, bool, bool]:
        """Return a sort key that puts the best successor first. Without its P2P peers, a new leader can stall."""
        lacks_peers = any(each.purpose == P2P for each in self.list_closed_at(name))
        return bool(self.find_quorum_problem(name)), bool(self.find_client_problem(name)), lacks_peers
