# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What dies, where and when. A case is a pure function of its seed."""

from __future__ import annotations

import random
from collections.abc import Sequence
from functools import cache
from typing import NamedTuple


class Place(NamedTuple):
    """A moment of the run that leads on from a starting point: an event in the journal of a host.

    Where the host is `TASK`, it is the beginning of a task of the playbook. `a > b` is the first b after a.
    """

    start: str
    event: str
    host: str


def _places(start: str, **by_host: Sequence[str]) -> list[Place]:
    return [Place(start, event, host.replace("_", "-")) for host, events in by_host.items() for event in events]


TASK = "task"
# Tasks that change something before the cutover, and every event that a run writes into a member's journal: a trial
# checks that there are no others.
PREPARING = [
    *(
        Place("single", task, TASK)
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
    Place("staged", "Add the systemd drop-in to the sequencer's unit (no restart)", TASK),
    *_places("staged", node_1=("sealing", "sealed"), node_2=("sealing", "sealed")),
]
COPYING = [
    Place("copied", task, TASK)
    for task in (
        "Generate a one-time SSH key for the copy",
        "Start a temporary SSH server for the new members",
        "Copy the live block store (no downtime)",
        "Stop the source briefly to checkpoint the changed files",
        "Copy the checkpoint (no downtime)",
        "Clean up the copy source",
    )
]
_ARMING = ("handover_start", "handover_open", "member_armed", "armed", "intake_closed")
HANDOVER = [
    *_places(
        "staged",
        node_1=(*_ARMING, "frozen", "acknowledged", "committed", "handover_closed"),
        node_2=("handover_start", "handover_open", "holding", "committed", "handover_closed"),
    ),
    *_places(
        "cluster",
        node_1=(*_ARMING, "leaving_cluster", "frozen", "acknowledged", "committed", "handover_closed"),
        node_2=("handover_start", "handover_open", "left_cluster", "holding", "committed", "handover_closed"),
    ),
]
AFTERWARDS = [
    *_places("staged", node_2=("settling", "settled")),
    *_places("cluster", node_1=("cleaned",), node_2=("cleaned",)),
]
# The cluster is to have three members instead of five: back to the single sequencer, and on to the new cluster.
CHANGED = _places(
    "members",
    node_1=("leaving_cluster", "committed", "cleaned", "sealed > frozen", "sealed > committed"),
    node_2=("left_cluster", "holding", "cleaned", "sealed > holding", "sealed > committed"),
)
# Every member of a cluster is restarted with another setting, another member leads, or a new machine takes the
# place of the lost node-3.
KEPT = [
    *_places("restarted", node_1=("settling", "settled"), node_2=("settling", "settled")),
    *_places("led", node_1=("relieving", "relieved")),
    *_places("wiped", node_3=("sealing", "sealed", "settling", "settled")),
]
# These depend on which member happens to lead.
MAYBE = {"settling", "settled", "relieving", "relieved"}
PLACES = [*PREPARING, *COPYING, *HANDOVER, *AFTERWARDS, *CHANGED, *KEPT]

STARTS = sorted({place.start for place in PLACES})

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
    """One fault in one run. `delay_s` is how long after the event it comes, `then` what is run afterwards."""

    seed: int
    place: Place
    fault: str
    victims: tuple[str, ...]
    delay_s: float
    then: str

    def __str__(self) -> str:
        who = f" on {', '.join(self.victims)}" if self.victims else ""
        when = f"{self.delay_s * 1000:.0f} ms after {self.place.event} of {self.place.host}"
        return f"seed {self.seed}: {self.place.start}, {self.fault}{who}, {when}, then {self.then}"


# Before chance chooses: a controller that is gone, and a host that boots and has to hear afterwards how it ended.
_FIRST = [
    *((place, CONTROLLER, ()) for place in PLACES),
    *((place, REBOOT, (place.host,)) for place in HANDOVER),
]


@cache
def _order() -> list[tuple[Place, str, tuple[str, ...]]]:
    """All combinations: `_FIRST`, then the others shuffled, always in the same way."""
    others = [
        (place, fault, victims)
        for place in PLACES
        for fault in FAULTS
        for victims in VICTIMS
        if (place in [*HANDOVER, *CHANGED] or not fault.startswith("handover"))
        and (place, fault, victims) not in _FIRST
    ]
    random.Random(0).shuffle(others)
    return [*_FIRST, *others]


def draw(seed: int) -> Case:
    """The case of a seed. Consecutive seeds go through all combinations; when exactly, and what then, is chance."""
    order = _order()
    chance = random.Random(seed)
    place, fault, victims = order[seed % len(order)]
    # Half of them at once, where two writes are closest together; and so every place the first time.
    late = round(chance.uniform(0, 1.5), 3)
    at_once = chance.random() < 0.5 or seed < len(_FIRST)
    then = chance.choice(("the same again", "rollback" if place.start != "cluster" else "migrate"))
    if place.start in ("members", "restarted", "led", "wiped"):
        then = "the same again"
    return Case(seed, place, fault, victims, 0.0 if at_once else late, then)


def combinations() -> int:
    """How many seeds it takes to have had every fault at every place with every choice of victims."""
    return len(_order())


class Row(NamedTuple):
    """How a case went: in what state the fault left the chain, and what was wrong."""

    case: Case
    ended: str
    seconds: float
    pause_s: float | None
    wrong: Sequence[str]


def table(rows: Sequence[Row]) -> str:
    """A line a case: what it was, how it ended, the longest time without a block, seconds, and what was wrong."""
    lines = []
    for row in sorted(rows, key=lambda row: row.case.seed):
        pause = "" if row.pause_s is None else f"{row.pause_s:.1f} s"
        verdict = "; ".join(row.wrong) if row.wrong else "ok"
        lines.append(f"{row.case!s:<125} {row.ended:<8} {pause:>8} {row.seconds:5.0f} s  {verdict}")
    return "\n".join(lines)
