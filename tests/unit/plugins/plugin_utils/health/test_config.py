# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How the configuration of the members shows in the health of the chain."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health import config as config_health
from tests.unit.plugins.action.test_decide import NAMES
from tests.unit.plugins.plugin_utils.health.test_health import closing, cluster, findings

FIRST_START = {"restart_reason": "the collection has updated p2p.peers", "restart_optional": True}
CHANGED = {"changes": ["log.level: info -> debug"]}


@pytest.mark.parametrize(
    ("differences", "state", "in_status", "in_other_runs"),
    [
        ({}, "healthy", [], []),
        ({"node-3": CHANGED}, "degraded", ["config-outdated"], ["config-outdated"]),
        (dict.fromkeys(NAMES, CHANGED), "healthy", ["config-not-applied"] * 3, []),
        ({"node-1": {"restart_reason": "log.level changed"}}, "healthy", ["restart-pending"], ["restart-pending"]),
        ({"node-1": FIRST_START}, "healthy", [], []),
        ({"node-2": FIRST_START}, "healthy", ["restart-pending"], ["restart-pending"]),
        ({"node-2": {"drift": ["evnode.yaml was edited."]}}, "healthy", ["config-drift"], []),
    ],
    ids=[
        "up to date",
        "missed a change",
        "not applied yet",
        "pending restart",
        "first leader",
        "unfinalized follower",
        "drift",
    ],
)
def test_every_run_computes_the_same_state(
    differences: dict[str, t.Any], state: str, in_status: list[str], in_other_runs: list[str]
) -> None:
    unchanged = {"changes": [], "drift": [], "restart_reason": None, "restart_optional": False}
    states = {name: {**unchanged, **differences.get(name, {})} for name in NAMES}
    with mock.patch.object(config_health, "config_states", return_value=states) as config_states:
        for tag, expected in (("status", in_status), ("lead", in_other_runs)):
            result = closing(cluster(), tag)
            assert (result["health"]["state"], [name for name, _member in findings(result)]) == (state, expected)
    assert config_states.call_args.kwargs["addresses"] == {name: name for name in NAMES}  # from the Raft membership


def test_an_invalid_override_only_warns() -> None:
    result = closing(cluster(), settings={"evnode_config_overrides": {"raft.node_id": "other"}})
    assert (findings(result), result["failure"]) == ([("config-invalid", None)], "")
