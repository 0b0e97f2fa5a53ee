# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A follower gets the time that the DA heights of a halt take to read, and no more."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.da_gap import Gap

HOUR = 3600


@pytest.mark.parametrize(
    ("stopped_s", "uptime_s", "request_s", "is_reading"),
    [
        (48 * HOUR, 2 * HOUR, 0.05, True),
        (48 * HOUR, 5 * HOUR, 0.05, False),
        (48 * HOUR, 5 * HOUR, 0.5, True),
        pytest.param(120, 60, 0.05, False, id="an ordinary restart"),
        pytest.param(-60, 600, 4, False, id="frozen after its start"),
        pytest.param(HOUR, 11 * HOUR, 4, False, id="slower than the DA layer"),
    ],
)
def test_the_time_for_a_gap(stopped_s: int, uptime_s: int, request_s: float, is_reading: bool) -> None:
    age_s = stopped_s + uptime_s
    assert Gap(age_s // 6, age_s, request_s).is_being_read(uptime_s) is is_reading
