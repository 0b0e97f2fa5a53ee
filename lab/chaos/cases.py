# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fault, its victims and its trigger for each case. A case is a pure function of its seed."""

from __future__ import annotations

import random
from collections.abc import Sequence
from functools import cache
from typing import NamedTuple


class Trigger(NamedTuple):
    """The point in a run from the state `start` at which a fault is injected: an event in the journal of a host.

    If the host is `TASK`, the event is the start of a playbook task. `a > b` means the first b after a.
    """

    start: str
    event: str
    host: str


def _triggers(start: str, **by_host: Sequence[str]) -> list[Trigger]:
    return [Trigger(start, event, host.replace("_", "-")) for host, events in by_host.items() for event in events]


TASK = "task"
# Tasks that change something before the cutover, and every event that a run writes to a member's journal. The runner
# checks that there are no other events.
PREPARING = [
    *(
        Trigger("single", task, TASK)
        for task in (
            "Create the service account and directories",
            "Install the binary or directory on the new members",
            "Generate a node key and install the unit",
            "Signer, passphrase, JWT, genesis and environment files: present",
            "Start the node as a full node",
            "Wait for the new member to catch up",
            "Write the member's evnode.yaml and command line",
        )
    ),
    *(
        Trigger("staged", task, TASK)
        for task in (
            "Start the guard and the watch service",
            "Test and install the Raft firewall",
            "Add the systemd drop-in to the sequencer's unit (no restart)",
        )
    ),
    *_triggers("staged", node_1=("sealing", "sealed"), node_2=("sealing", "sealed")),
]
COPYING = [
    Trigger("copied", task, TASK)
    for task in (
        "Generate a one-time SSH key for the copy",
        "Start a temporary SSH server for the new members",
        "Copy the live block store (no downtime)",
        "Stop the source to checkpoint the changed files",
        "Copy the checkpoint (no downtime)",
        "Clean up the copy source",
    )
]
_ARMING = ("handover_start", "handover_open", "member_armed", "armed", "intake_closed")
HANDOVER = [
    *_triggers(
        "staged",
        node_1=(*_ARMING, "frozen", "acknowledged", "committed", "handover_closed"),
        node_2=("handover_start", "handover_open", "holding", "committed", "handover_closed"),
    ),
    *_triggers(
        "cluster",
        node_1=(*_ARMING, "leaving_cluster", "frozen", "acknowledged", "committed", "handover_closed"),
        node_2=("handover_start", "handover_open", "left_cluster", "holding", "committed", "handover_closed"),
    ),
]
AFTERWARDS = [
    *_triggers("staged", node_2=("settling", "settled")),
    *_triggers("cluster", node_1=("cleaned",), node_2=("cleaned",)),
]
# Shrink the cluster from five members to three: roll back to the single sequencer, then cut over to the new cluster.
MEMBERSHIP_CHANGE = _triggers(
    "members",
    node_1=("leaving_cluster", "committed", "cleaned", "sealed > frozen", "sealed > committed"),
    node_2=("left_cluster", "holding", "cleaned", "sealed > holding", "sealed > committed"),
)
# A rolling restart with a new setting, a leadership transfer, or the replacement of the lost node-3.
OPERATIONS = [
    *_triggers("restarted", node_1=("settling", "settled"), node_2=("settling", "settled")),
    *_triggers("led", node_1=("relieving", "relieved")),
    *_triggers("wiped", node_3=("sealing", "sealed", "settling", "settled")),
]
# These events depend on which member happens to be the leader.
OPTIONAL_EVENTS = {"settling", "settled", "relieving", "transferring", "relieved", "refetching"}
TRIGGERS = [*PREPARING, *COPYING, *HANDOVER, *AFTERWARDS, *MEMBERSHIP_CHANGE, *OPERATIONS]

STARTS = sorted({trigger.start for trigger in TRIGGERS})

CONTROLLER = "controller killed"
REBOOT = "reboot"
FAULTS = (
    "power cut",
    REBOOT,
    "cut off",
    "node killed",
    "node frozen",
    "handover killed",
    "handover frozen",
    "disk full",
    "disk read-only",
    "stall",
    "overload",
)
VICTIMS = (("node-1",), ("node-2",), ("node-3", "node-4"))


class Case(NamedTuple):
    """One fault in one run. It is injected `delay_s` after the trigger, and `then` is the run that follows."""

    seed: int
    trigger: Trigger
    fault: str
    victims: tuple[str, ...]
    delay_s: float
    then: str

    def __str__(self) -> str:
        who = f" on {', '.join(self.victims)}" if self.victims else ""
        when = f"{self.delay_s * 1000:.0f} ms after {self.trigger.event} of {self.trigger.host}"
        return f"seed {self.seed}: {self.trigger.start}, {self.fault}{who}, {when}, then {self.then}"


# These come before the random cases: a killed controller, and a host that reboots and must learn the outcome.
_FIRST = [
    *((trigger, CONTROLLER, ()) for trigger in TRIGGERS),
    *((trigger, REBOOT, (trigger.host,)) for trigger in HANDOVER),
]


@cache
def _order() -> list[tuple[Trigger, str, tuple[str, ...]]]:
    """Return all combinations: `_FIRST`, then the others in a fixed shuffled order."""
    others = [
        (trigger, fault, victims)
        for trigger in TRIGGERS
        for fault in FAULTS
        for victims in VICTIMS
        if (trigger in [*HANDOVER, *MEMBERSHIP_CHANGE] or not fault.startswith("handover"))
        and (trigger, fault, victims) not in _FIRST
    ]
    random.Random(0).shuffle(others)
    return [*_FIRST, *others]


def draw(seed: int) -> Case:
    """Return the case of a seed. Consecutive seeds cover all combinations. The delay and the next run are random."""
    order = _order()
    rng = random.Random(seed)
    trigger, fault, victims = order[seed % len(order)]
    # Inject half of the faults immediately, when two writes are closest together, and all those of `_FIRST`.
    delay_s = round(rng.uniform(0, 1.5), 3)
    immediate = rng.random() < 0.5 or seed < len(_FIRST)
    then = rng.choice(("the same again", "rollback" if trigger.start != "cluster" else "migrate"))
    if trigger.start in ("members", "restarted", "led", "wiped"):
        then = "the same again"
    return Case(seed, trigger, fault, victims, 0.0 if immediate else delay_s, then)


def combinations() -> int:
    """Return the number of seeds that covers every fault at every trigger with every choice of victims."""
    return len(_order())


class Row(NamedTuple):
    """The result of a case: the state that the fault left the chain in, and any problems."""

    case: Case
    ended: str
    seconds: float
    downtime_s: float | None
    problems: Sequence[str]


def table(rows: Sequence[Row]) -> str:
    """Format one line per case: description, end state, downtime, duration and problems."""
    lines = []
    for row in sorted(rows, key=lambda row: row.case.seed):
        downtime = "" if row.downtime_s is None else f"{row.downtime_s:.1f} s"
        result = "; ".join(row.problems) if row.problems else "ok"
        lines.append(f"{row.case!s:<125} {row.ended:<8} {downtime:>8} {row.seconds:5.0f} s  {result}")
    return "\n".join(lines)
