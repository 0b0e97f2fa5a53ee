# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks of the soak test find each kind of problem, and excuse only what a fault explains."""

from __future__ import annotations

import pytest

from lab.soak.checks import find_problems
from lab.soak.record import Event, Record, Request, Usage
from lab.soak.summary import format_table

KILL = Event("kill", 100, "node-1", hits_leader=True, ended_at=100, healthy_at=130)


def lost_at(at):
    return [Request(at, 0.01, None, is_lost=True)]


def usage(memory_step, files_step, restart_every=100):
    return [
        Usage(30 * n, "watch", n // restart_every, memory_step * (n % restart_every), files_step * n)
        for n in range(100)
    ]


@pytest.mark.parametrize(
    ("seen", "problem"),
    [
        ({"requests": lost_at(99)}, None),
        ({"requests": lost_at(99), "is_evm": True}, "were lost"),
        ({"requests": lost_at(110)}, "were lost"),
        ({"requests": [Request(100, 28, "status 502", is_lost=False)]}, None),
        ({"requests": [Request(100, 60, "status 504", is_lost=False)]}, "no response"),
        ({"alerts": {"EvnodeMemberDown": [120]}}, None),
        ({"alerts": {"EvnodeMemberDown": [120, 400]}}, "without a fault"),
        ({"block_times": [100, 170], "alerts": {"EvnodeNoBlock": [120]}}, None),
        ({"block_times": [100, 170], "alerts": {"EvnodeLeaderChanges": [120]}}, "no alert"),
        ({"usage": usage(1, 0)}, None),
        ({"usage": usage(0, 1)}, "files of watch grew"),
        ({"usage": usage(200, 0, restart_every=90)}, "memory_kib of watch grew"),
        ({"events": [Event("kill", 100, operator_action="rebuild")]}, "needed the operator"),
    ],
)
def test_problems(seen, problem):
    found = find_problems(Record(**{"is_evm": False, "events": [KILL], **seen}))
    assert [str(problem) in text for text in found] == ([True] if problem else [])


def test_the_summary_charges_each_event_with_what_the_leader_held_and_with_its_repairs():
    events = [Event("migration", 90), KILL, Event("kill", 110, "node-2", hits_leader=True)]
    block_times = [at for at in range(90, 130) if at not in (101, 111, 120, 121, 122)]
    requests = [Request(91, 6.0, "status 502", is_lost=False), *lost_at(99), Request(120, 3.5, None, is_lost=False)]
    assert format_table(Record(False, events, block_times, requests)).splitlines()[2:] == [
        "| kill of the leader | 2 | 3.0 s | 4.0 s | 3.5 s | 0 | 1 |",
        "| migration | 1 | 1.0 s | 1.0 s | 6.0 s | 1 | 0 |",
    ]
