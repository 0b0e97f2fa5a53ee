# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import itertools

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.timings import (
    ELECTION,
    HEARTBEAT,
    LEASE,
    NAMES,
    SEND,
    TimingError,
    check,
    duration_ms,
    first_poll_ms,
    go_duration,
    stable_rtt_ms,
    timings,
)

DEFAULTS = ("700ms", "1s", "350ms", "200ms")


def values(found: dict[str, str]) -> tuple[str, ...]:
    return tuple(found[name] for name in NAMES)


@pytest.mark.parametrize(
    ("rtt", "expected"),
    [
        pytest.param(0, DEFAULTS, id="one-machine"),
        pytest.param(60, DEFAULTS, id="last-round-trip-that-the-defaults-carry"),
        pytest.param(61, ("700ms", "1s", "350ms", "200ms"), id="first-one-that-they-do-not"),
        pytest.param(120, ("960ms", "1920ms", "480ms", "360ms"), id="far-apart"),
    ],
)
def test_timings(rtt, expected):
    assert values(timings(rtt)) == expected


@pytest.mark.parametrize(
    ("measured", "earlier", "lasting"),
    [(0.4, 60, 60), (72, 60, 60), (90, 60, 90), (60, 110, 110), (0.4, 130, 60), (0.4, 0, 60)],
)
def test_running_cluster_gets_new_timings_only_if_the_rtt_clearly_changed(measured, earlier, lasting):
    assert stable_rtt_ms(measured, earlier) == lasting
    assert duration_ms(timings(lasting)[HEARTBEAT]) >= 3 * measured


def test_every_rtt_yields_valid_timings():
    for tenths in itertools.chain(range(0, 5000, 7), [99999]):
        found = {name: duration_ms(text) for name, text in timings(tenths / 10).items()}
        check(found)
        assert found[HEARTBEAT] >= 3 * tenths / 10, "a heartbeat has to make its round trip well in time"
        assert all(value == int(value) for value in found.values())


@pytest.mark.parametrize(("send_timeout", "delay_ms"), [(200, 50), (360, 50), (100, 25)])
def test_new_leader_checks_its_state_after_at_most_50_ms(send_timeout, delay_ms):
    """A longer send_timeout does not make it wait longer for the last block."""
    assert first_poll_ms(send_timeout) == delay_ms


def test_timings_of_the_operator_are_used_unchanged():
    found = timings(1, {"raft.send_timeout": "1.5s", "raft.election_timeout": "2s", "node.block_time": "9s"})
    assert values(found) == ("700ms", "2s", "350ms", "1500ms")


@pytest.mark.parametrize(
    ("name", "value", "expected"),
    [
        (ELECTION, "500ms", ("350ms", "500ms", "175ms", "200ms")),
        (HEARTBEAT, "200ms", ("200ms", "1s", "175ms", "200ms")),
        (HEARTBEAT, "900ms", ("900ms", "1s", "350ms", "200ms")),
    ],
)
def test_override_that_assumes_the_defaults_of_ev_node_gets_them(name, value, expected):
    assert values(timings(1, {f"raft.{name}": value})) == expected


@pytest.mark.parametrize(
    ("overrides", "reason"),
    [
        pytest.param(
            {LEASE: "800ms"}, "leader_lease_timeout must not exceed heartbeat_timeout", id="lease-over-heartbeat"
        ),
        pytest.param(
            {ELECTION: "300ms"}, "election_timeout must be at least heartbeat_timeout", id="election-under-heartbeat"
        ),
        pytest.param({HEARTBEAT: "2s"}, "election_timeout must be at least heartbeat_timeout", id="heartbeat-alone"),
        pytest.param({LEASE: "4ms"}, "must be at least 5 ms", id="too-short"),
        pytest.param({SEND: "0s"}, "send_timeout must be greater than zero", id="no-time-to-send"),
        pytest.param({SEND: "200"}, "a duration such as 500ms", id="nanoseconds"),
        pytest.param({SEND: "-200ms"}, "greater than zero", id="negative"),
    ],
)
def test_timings_that_a_member_would_refuse(overrides, reason):
    with pytest.raises(TimingError, match=reason):
        timings(1, {f"raft.{name}": value for name, value in overrides.items()})


@pytest.mark.parametrize("rtt", [-1, float("nan"), float("inf"), True])
def test_invalid_rtt_is_refused(rtt):
    with pytest.raises(TimingError, match="maximum RTT must be"):
        timings(rtt)


@pytest.mark.parametrize(
    ("milliseconds", "text"), [(1000, "1s"), (1400, "1400ms"), (92, "92ms"), (0.35, "0.35ms"), (120_000, "120s")]
)
def test_durations_are_written_plainly(milliseconds, text):
    assert go_duration(milliseconds) == text
    assert duration_ms(text) == pytest.approx(milliseconds)
