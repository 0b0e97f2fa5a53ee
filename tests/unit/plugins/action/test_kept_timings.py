# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Raft timeouts do not change while a member is unreadable."""

from __future__ import annotations

import typing as t

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.action import member_config
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import RESTART_DELAY
from tests.unit.plugins.action.test_member_actions import ARGUMENTS, Member, make, variables

CURRENT = {
    "heartbeat_timeout": "2s", "election_timeout": "2s", "leader_lease_timeout": "600ms", "send_timeout": "200ms",
}  # fmt: skip
LONGER = {"raft.heartbeat_timeout": "9s", "raft.election_timeout": "9s", "raft.leader_lease_timeout": "4s"}


def written(down: list[str], overrides: dict[str, str], **options: bool) -> tuple[dict[str, str], int]:
    """Return the timeouts and the restart delay of the first leader, whose node has restarted since the cutover."""
    member, given = Member(), variables(evnode_config_overrides=overrides)
    given["inventory_hostname"] = "m1"
    given["discovery_chain"].update(state="cluster", down=down)
    for name in {"m1", "m2", "m3"} - set(down):
        profile: dict[str, t.Any] = {
            "default_trailing_logs": 18000,
            "lease_ms": 600,
            "raft_timings": CURRENT,
            "has_restart_delay": name == "m1",
        }
        given["hostvars"][name].setdefault("discovery_self", {}).update({"sequencer": profile})
    make(member_config.ActionModule, {**ARGUMENTS, "stage": "final", **options}, member.execute).run(task_vars=given)
    directory = "/etc/evnode-ha/chain/raft"
    raft = yaml.safe_load(member.files[f"{directory}/evnode.yaml"][0])["raft"]
    return {name: raft[name] for name in CURRENT}, int(member.files[f"{directory}/{RESTART_DELAY}"][0])


@pytest.mark.parametrize("overrides", [{}, LONGER], ids=["shorter", "longer"])
def test_timeouts_and_restart_delay_are_kept(overrides: dict[str, str]) -> None:
    assert written([], overrides)[0] != CURRENT
    timeouts, delay_s = written(["m3"], overrides)
    assert timeouts == CURRENT and delay_s >= 10


def test_a_restart_of_all_readable_members_does_not_shorten_them() -> None:
    assert written(["m3"], {}, after_restart=True)[0] == CURRENT
