# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a soak test has seen. All times are Unix times in seconds."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import NamedTuple


@dataclass
class Event:
    """A fault or a playbook run. `in_sync_at`: all members had new blocks. `healthy_at`: `status` agreed.

    `is_at_wallet`: the member of an EVM chain's wallet is a victim.
    `hits_wallet`: it also cuts off that member, or stops its proxy or its execution client.
    """

    kind: str
    began_at: float
    victim: str = ""
    hits_leader: bool = False
    hangs_requests: bool = False
    is_at_wallet: bool = False
    hits_wallet: bool = False
    kills_client: bool = False
    keeps_node_stopped: bool = False
    ended_at: float = 0.0
    in_sync_at: float = 0.0
    healthy_at: float = 0.0
    frozen: list[str] = field(default_factory=list)
    operator_action: str | None = None

    def __str__(self) -> str:
        victim = f" of {self.victim}{' (leader)' if self.hits_leader else ''}" if self.victim else ""
        parts = [f"{self.kind}{victim}, {self.ended_at - self.began_at:.0f} s"]
        if self.healthy_at:
            parts.append(f"in sync {self.in_sync_at - self.ended_at:.0f} s later")
            parts.append(f"healthy after {self.healthy_at - self.ended_at:.0f} s")
        if self.frozen:
            parts.append(f"froze {' and '.join(self.frozen)}")
        if self.operator_action:
            parts.append(f"needed the operator: {self.operator_action}")
        return "; ".join(parts)


class Request(NamedTuple):
    at: float
    seconds: float
    error: str | None
    is_lost: bool


class Gap(NamedTuple):
    """Something that the wallet's filter or subscription has not delivered, or the end of either."""

    at: float
    what: str


class Usage(NamedTuple):
    """The anonymous memory and the open files of one process of a service."""

    at: float
    service: str
    pid: int
    memory_kib: int
    files: int


@dataclass
class Record:
    """`alerts`: the times at which each alert was seen firing. `problems`: what was found during the run.

    `client_restarts`: when the execution client of the wallet's member was seen with a new process.
    """

    is_evm: bool
    events: list[Event] = field(default_factory=list)
    block_times: list[float] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    gaps: list[Gap] = field(default_factory=list)
    client_restarts: list[float] = field(default_factory=list)
    alerts: dict[str, list[float]] = field(default_factory=dict)
    usage: list[Usage] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)

    def list_served_times(self) -> list[float]:
        """Return when each included transaction was accepted. One that is accepted and lost is no service."""
        return sorted(each.at + each.seconds for each in self.requests if not each.error and not each.is_lost)
