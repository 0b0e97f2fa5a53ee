# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fault matrix: how its list is parsed, and when a report matches the expectation."""

from __future__ import annotations

import pytest

from lab.docs import RULES
from lab.errors import LabError
from lab.matrix.__main__ import CLIENTS, FAULTS, differences, faults

REPORTED = [("disk", "ok", "node-1"), ("no-route", "block", "node-2 -> node-3"), ("path-mtu", "warn", "node-4")]


@pytest.mark.parametrize(
    ("finds", "expected"),
    [
        ([("no-route", "node-2 -> node-3"), ("path-mtu", "node-4")], []),
        ([("no-route", "* -> node-3"), ("*", "node-4")], []),
        ([("no-route", "* -> node-3")], ["said beyond: path-mtu of node-4"]),
        ([], ["said beyond: no-route of node-2 -> node-3", "said beyond: path-mtu of node-4"]),
        (
            [("no-route", "node-2 -> node-3"), ("path-mtu", "node-5")],
            ["not said: path-mtu of node-5", "said beyond: path-mtu of node-4"],
        ),
        ([("disk", "node-1"), ("*", "*")], ["not said: disk of node-1"]),
    ],
)
def test_differences_lists_missing_and_unexpected_results(finds: list[tuple[str, str]], expected: list[str]) -> None:
    assert differences(finds, REPORTED) == expected


def test_a_slow_rtt_sample_on_a_busy_machine_is_no_difference() -> None:
    assert differences([], [(check, "warn", "node-1 -> node-3") for check in ("jitter", "long-way")]) == []


def test_expected_check_may_list_several_members() -> None:
    (fault,) = faults("[{fault: a, finds: {no-route: [x, y], path-mtu: z}}]")
    assert fault.finds == [("no-route", "x"), ("no-route", "y"), ("path-mtu", "z")]
    assert (fault.on, fault.on_hosts) == ("node-1", False)


@pytest.mark.parametrize("text", ["[{fault: a}]", "[{fault: a, finds: {}, host: node-1}]"], ids=["no end", "a slip"])
def test_malformed_entry_is_rejected(text: str) -> None:
    with pytest.raises(LabError, match="a fault has fault, finds"):
        faults(text)


def test_every_expected_check_exists() -> None:
    listed = [*faults(FAULTS.read_text()), *faults(CLIENTS.read_text())]
    named = {check for fault in listed for check, _member in fault.finds}
    assert named - {"*"} <= RULES.keys()
