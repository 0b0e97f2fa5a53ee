# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a run without tags ends early."""

from __future__ import annotations

import pytest

from tests.unit.plugins.action.test_decide import NAMES, run_decision


def inspect(third, **settings):
    hosts = {}
    for name in NAMES:
        others = [other for other in NAMES if other != name]
        result = {
            "pending": [], "is_member": True, "has_firewall": True, "checksums": {"passphrase": "a", "jwt": "b"},
            "addresses": {other: [name] for other in others}, "accepted": {other: [other] for other in others},
        }  # fmt: skip
        hosts[name] = {"plan_member": {**result, **third} if name == "node-3" else result, **settings}
    return run_decision("evaluate_inspection", hosts)


@pytest.mark.parametrize(
    "third",
    [{"pending": ["a fence"]}, {"pending": None, "failed": True}, {"accepted": {}}, {"has_outdated_accounts": True}],
    ids=str,
)
def test_one_member_with_pending_work_makes_every_stage_run(third):
    assert inspect({})["is_up_to_date"]
    assert not inspect(third)["is_up_to_date"]


def test_a_firewall_that_is_no_longer_wanted_is_pending_work():
    assert not inspect({}, evnode_close_raft_ports=False)["is_up_to_date"]


def test_a_run_that_ends_early_still_warns_about_different_secrets():
    result = inspect({"checksums": {"passphrase": "a", "jwt": "c"}})
    assert result["is_up_to_date"] and "The JWT secret on node-3 differs" in result["lines"][0]
