# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""With ``health``, the action masks the unit's configuration, and waits only if a block is overdue."""

from __future__ import annotations

import json
import time
import typing as t
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.action import node_status_info
from tests.unit.plugins.action.test_decide import action
from tests.unit.plugins.plugin_utils.health.test_health import node


def run(answer: dict[str, t.Any], interval_s: float = 1.0) -> tuple[dict[str, t.Any], list[dict[str, t.Any]]]:
    """Return the result, and the arguments of each call of the module."""
    plugin = action(node_status_info, {"unit": "chain", "health": True, "grow_timeout": 10})
    plugin._low_level_execute_command = mock.Mock()

    def execute(**_call: t.Any) -> dict[str, t.Any]:
        assert plugin._task.no_log is True
        raw = {"raw": {"arguments": ["--evnode.da.auth_token=canary"]}}
        earlier = {"read_at": answer["status"]["read_at"], **answer["earlier"], **raw}
        return {"status": {**answer["status"], **raw}, "earlier": earlier}

    plugin._execute_module = mock.Mock(side_effect=execute)
    with mock.patch.object(node_status_info, "ProfileBuilder") as reading:
        reading.return_value.profile.return_value = {"longest_interval_s": interval_s}
        result = plugin.run(task_vars={})
    return result, [call.kwargs["module_args"] for call in plugin._execute_module.call_args_list]


@pytest.mark.parametrize(
    ("answer", "interval_s", "waits_s"),
    [
        (node("raft"), 1, []),
        (node("raft", age_s=50), 60, []),
        (node("raft", height=None, unit_active=False), 1, []),
        (node("follower", age_s=50), 1, []),
        (node("raft", height=None), 60, [10]),
        ({**node("raft", height=None), "earlier": {"read_at": 990.0}}, 60, []),
        (node("single", age_s=50), 1, [11]),
        (node("raft", age_s=500), 60, [70]),
    ],
    ids=[
        "recent",
        "idle lazy chain",
        "stopped",
        "full node",
        "exited during the reading",
        "the module has waited",
        "stalled",
        "lazy chain after an outage",
    ],
)
def test_it_waits_only_for_an_overdue_block(answer: dict[str, t.Any], interval_s: float, waits_s: list[int]) -> None:
    result, calls = run(answer, interval_s)
    assert [call["grow_timeout"] for call in calls if call["grow_by"]] == waits_s
    assert result["status"]["profile"] == {"longest_interval_s": interval_s}
    assert "canary" not in json.dumps(result)


@pytest.mark.parametrize("option", ["health", "reach"])
def test_the_controllers_times_enclose_the_reading_of_a_clock(option: str) -> None:
    plugin = action(node_status_info, {"unit": "chain", option: True})
    plugin._low_level_execute_command = mock.Mock()
    plugin._execute_module = mock.Mock(side_effect=lambda **_call: node("follower", clock={"began": time.time()}))
    clock = plugin.run(task_vars={})["status"]["clock"]
    assert clock["controller_before"] <= clock["began"] <= clock["controller_after"]


def test_a_reading_is_stamped_by_the_controller_whatever_the_clock_of_its_host() -> None:
    with mock.patch.object(node_status_info.time, "time", return_value=700.0):
        status = run(node("raft"))[0]["status"]
    assert (status["read_at"], status["received_at"]) == (1000, 700)
