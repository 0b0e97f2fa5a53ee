# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A setting that the inventory lacks keeps its installed value."""

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.run_values import VALUES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.installed import KEPT_SETTINGS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.action.test_decide import GROUPS, NAMES, PROFILE, RAFT, run_decision

ALL_ON = {"client_proxy": True, "local_filters": True, "self_repair": True, "watch_port": 9320}
ALL_OFF = {"client_proxy": False, "local_filters": False, "self_repair": False, "watch_port": 0}
KEPT, DEFAULTS = [True, True, 9320, True], [False, False, 0, False]
MEMBER, NEW = (RAFT, ALL_ON), ({"mode": "absent"}, ALL_OFF)
FORMER = ({"mode": "follower", "cluster": 1}, ALL_ON)
ROLLED_BACK = [({**PROFILE, "cluster": 1}, ALL_ON), FORMER, FORMER]


def discover(members, tag="all", earlier=None, **settings):
    hosts = {
        name: {"discovery_self": {"sequencer": profile, "installed": installed}, **settings}
        for name, (profile, installed) in zip(NAMES, members, strict=True)
    }
    chain = run_decision("describe_chain", hosts, ansible_run_tags=[tag], discovery_chain=earlier)
    assert "state" in chain, chain
    return Run({"groups": GROUPS, "hostvars": hosts, "discovery_chain": chain})


def values(run):
    return [run.settings.get(name, "node-3") for name in KEPT_SETTINGS]


@pytest.mark.parametrize("tag", ["all", "clients", "restart", "backup", "rollback"])
def test_every_run_on_a_cluster_keeps_them(tag):
    run = discover([MEMBER] * 3, tag)
    assert values(run) == KEPT
    assert [VALUES[name](run) for name in ("client_parts", "self_repair", "watch_port")] == [["proxy"], True, 9320]


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ({"evnode_client_proxy": "false"}, [False, True, 9320, True]),
        ({"evnode_watch_port": 0}, [True, True, 9310, True]),
        (dict(zip(KEPT_SETTINGS, DEFAULTS, strict=True)), DEFAULTS),
    ],
)
def test_the_inventory_wins(settings, expected):
    assert values(discover([MEMBER] * 3, **settings)) == expected


def test_a_new_host_gets_them_also_after_the_rollback_of_a_membership_change():
    assert values(discover([MEMBER, MEMBER, NEW], evnode_wiped="node-3")) == KEPT
    first = discover([MEMBER, MEMBER, NEW])
    assert values(discover([(PROFILE, ALL_OFF), NEW, NEW], earlier=first.chain)) == KEPT


def test_a_former_member_brings_no_settings():
    assert values(discover([(RAFT, ALL_OFF), (RAFT, ALL_OFF), FORMER])) == DEFAULTS


@pytest.mark.parametrize(
    ("tag", "expected"), [("rollback", DEFAULTS), ("clients", DEFAULTS), ("remove", DEFAULTS), ("all", KEPT)]
)
def test_after_a_rollback_only_a_migration_keeps_them(tag, expected):
    assert values(discover(ROLLED_BACK, tag)) == expected
