# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A long stop that costs downtime needs its own confirmation."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.copy_stop import StopPolicy
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan.copy_stop import plan_seed_stop
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.plugin_utils.plan.test_plan import rows
from tests.unit.plugins.typed_facts import complete_variables

MODES = {"r": "raft", "f": "follower", "s": "single"}


def stop_of(modes: str, source: str, **settings: int) -> StopPolicy:
    hosts = {
        name: {"discovery_self": {"sequencer": {"mode": MODES[mode], "node": {"height": 9}}}, **settings}
        for name, mode in zip("abcde", modes, strict=False)
    }
    groups = {"evnode_members": list(hosts), "evnode_sequencer": ["a"]}
    variables = {"groups": groups, "hostvars": hosts, "discovery_chain": {"seed_from": source}}
    return plan_seed_stop(Run(complete_variables(variables)))


@pytest.mark.parametrize(
    ("modes", "source", "downtime"),
    [("rrrrf", "b", False), ("rrf", "b", True), ("sff", "a", True), ("sff", "b", False)],
)
def test_each_setting_raises_only_its_own_limit(modes: str, source: str, downtime: bool) -> None:
    assert stop_of(modes, source)[:2] == (60, downtime)
    assert stop_of(modes, source, evnode_copy_max_stop=900).limit == (60 if downtime else 900)
    assert stop_of(modes, source, evnode_copy_accept_downtime=900).limit == (900 if downtime else 60)


@pytest.mark.parametrize("seconds", [-1, 86401])
def test_the_limit_is_finite(seconds: int) -> None:
    with pytest.raises(HaError, match="between 0 and 86400"):
        stop_of("rrr", "b", evnode_copy_max_stop=seconds)


def test_the_plan_shows_a_long_stop_and_its_confirmation() -> None:
    row = rows(seed="copy", changing_bytes=500 * 10**9, stop=StopPolicy(180))["Stop"]
    assert "about 83 min" in row and "-e evnode_copy_accept_downtime=15060" in row
