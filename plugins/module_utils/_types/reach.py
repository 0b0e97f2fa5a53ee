# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a member reaches: the other members' ports, its own application, and the leader's."""

from __future__ import annotations

import typing as t

RAFT, HANDOVER, P2P, WATCH, CLIENT, EXECUTION = "raft", "handover", "p2p", "watch", "client", "execution"
"""The purposes of the ports that members need of each other. They are values of a metric's label."""


class FailedConnection(t.TypedDict):
    """``is_refused``: the host has responded, so it may be only that nothing listens."""

    address: str
    port: int
    purpose: str
    is_refused: bool


class Link(t.TypedDict):
    """The path to another member's open Raft port. ``rtt_ms`` is None if the kernel does not report it."""

    address: str
    rtt_ms: float | None
    drops_large_packets: bool


class Reach(t.TypedDict):
    """``proxy_error``: why this host's proxy takes no clients. ``is_drained``: whether it holds them on purpose.

    ``silent_ports``: at which its own application does not answer. ``unanswered_ports``: at which the leader's does
    not answer through this host's proxy.
    """

    failed: t.Sequence[FailedConnection]
    proxy_error: str | None
    is_drained: bool
    silent_ports: t.Sequence[int]
    unanswered_ports: t.Sequence[int]
