# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Estimate the downtime of a cutover, a rollback or a leadership transfer, and the clients' wait."""

from __future__ import annotations

import typing as t
from collections.abc import Sequence

from ...module_utils._election.election import window_timeout_s
from ...module_utils._handover.settings import drain_timeout_s
from ...module_utils._types.profile import Profile
from ...module_utils._types.transfer import TransferTimes
from .._run.run import Run
from .._run.running_nodes import is_lazy

# Seconds from the last block until the new producer leads, min and max, as measured on two cores (make bench).
TO_CLUSTER = (0.7, 2.5)
TO_SINGLE = (0.8, 4.0)
# Seconds for which the node stops for a small checkpoint.
CHECKPOINT = (0.3, 3.0)
# If the journal does not show the last block, the node has to start once more to report it.
TO_CLUSTER_UNLOGGED = (1.2, 5.0)
# Seconds from the first block until the proxies have found the leader.
_REOPEN_S = 1.0


class Downtime(t.NamedTuple):
    """The minimum and maximum expected time without new blocks, in seconds."""

    low: float
    high: float


def expected_downtime(profile: Profile, takes: tuple[float, float], rtt_max_ms: float = 0, starts: int = 1) -> Downtime:
    """Return the expected downtime if the new producer is ready after ``takes`` seconds and ``starts`` unit starts.

    ev-node waits until the last block is one block time old, and then for another block time.
    """
    # A sequencer that exceeds its block time will do so with the next block too.
    late = 0.0 if is_lazy(profile) else float(profile["node"]["interval_s"] or 0)
    block = max(float(profile["block_time_s"] or 1.0), late)
    # Duration of the commands that the unit ran before the node at its last start.
    start = starts * float(profile["start_s"])
    # Members exchange a few messages between the stop and the first block.
    low, high = takes[0] + 0.9 * start + 4 * rtt_max_ms / 1000, takes[1] + start + 12 * rtt_max_ms / 1000
    return Downtime(round(max(low, block) + block, 1), round(max(high, block) + block, 1))


def expected_client_wait(profile: Profile, downtime: Downtime) -> Downtime:
    """Return for how long a handover closes the client ports: for the drain, and until it has seen the next block."""
    block = float(profile["block_time_s"] or 1.0)
    scrape = float(profile["scrape_interval_s"] or 1.0)
    longest_drain = drain_timeout_s(block) if is_lazy(profile) else 3 * block
    low = scrape + 2 * block + downtime.low
    return Downtime(round(low, 1), round(scrape + longest_drain + downtime.high + _REOPEN_S, 1))


# Seconds from the stop of a leader until another member leads, min and max, as measured on two cores.
_LEADER_CHANGE_S = (0.3, 2.0)


def describe_expected_transfer(run: Run) -> str:
    """Return sentences with the downtime and the clients' wait to expect of a leadership transfer."""
    profile = run.sequencer_profile
    downtime = expected_downtime(profile, _LEADER_CHANGE_S)
    low, high = expected_client_wait(profile, downtime)
    wait = Downtime(low, high + window_timeout_s(float(profile["block_time_s"] or 1.0)))
    return _describe(run, downtime, wait)


def describe_expected(run: Run, takes: Sequence[float]) -> str:
    """Return sentences with the downtime and the clients' wait to expect of a handover."""
    profile = run.sequencer_profile
    downtime = expected_downtime(profile, (takes[0], takes[1]))
    return _describe(run, downtime, expected_client_wait(profile, downtime))


def _describe(run: Run, downtime: Downtime, wait: Downtime) -> str:
    profile, has_proxy = run.sequencer_profile, run.settings.get("evnode_client_proxy")
    sentence = f"Expected downtime: {downtime.low} to {downtime.high} s."
    clients = f"{'wait' if has_proxy else 'are refused'} for {wait.low:.0f} to {wait.high:.0f} s."
    if run.settings.get("evnode_intake_ports") or profile["client_ports"]:
        return f"{sentence} Clients {clients}"
    if not has_proxy:
        return sentence
    # Whether the execution clients are peers is decided on the leader, right before the drain.
    return f"{sentence} {'If their ports are drained, clients' if profile['execution'] else 'Clients'} {clients}"


def describe_transfer(times: TransferTimes) -> str:
    """Return sentences with the downtime and the clients' wait that a leadership transfer has caused."""
    return " ".join([f"Downtime: {times['downtime_s']:.1f} s.", *describe_longest_wait([times])])


def describe_longest_wait(transfers: Sequence[TransferTimes]) -> list[str]:
    """Return a sentence with the clients' longest wait in these leadership transfers, if they were drained."""
    longest = max(transfers, key=lambda times: times["client_wait_s"], default=None)
    if not longest or not longest["client_wait_s"]:
        return []
    effect = "The proxy held requests" if longest["is_held"] else "Clients were refused"
    return [f"{effect} for {longest['client_wait_s']:.1f} s."]
