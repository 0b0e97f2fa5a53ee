# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a setting that the inventory lacks keeps its installed value, and when it gets its default."""

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.run_values import VALUES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.installed import KEPT_SETTINGS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.action.test_decide import GROUPS, NAMES, PROFILE, RAFT, run_decision

ALL_ON = {"client_proxy": True, "local_filters": True, "self_repair": True, "watch_port": 9320, "has_services": True}
ALL_OFF = {"client_proxy": False, "local_filters": False, "self_repair": False, "watch_port": 0, "has_services": True}
ALL_ON |= {"execution_peering": True, "is_outdated": False}
ALL_OFF |= {"execution_peering": False, "is_outdated": False}
KEPT, DEFAULTS, OFF = [True, True, 9320, True], [True, True, 9310, True], [False, False, 0, True]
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
    return Run({"groups": GROUPS, "hostvars": hosts, "discovery_chain": chain, "ansible_run_tags": [tag]})


def values(run):
    return [run.settings.get(name, "node-3") for name in KEPT_SETTINGS[:4]]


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
        (dict(zip(KEPT_SETTINGS[:4], OFF, strict=True)), OFF),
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
def test_after_a_rollback_only_a_migration_keeps_the_port(tag, expected):
    assert values(discover(ROLLED_BACK, tag)) == expected


@pytest.mark.parametrize(
    ("tag", "expected"),
    [("all", DEFAULTS), ("clients", DEFAULTS), *((tag, OFF) for tag in ("repair", "rollback", "restart", "backup"))],
)
def test_only_the_stages_install_a_feature_for_its_default(tag, expected):
    run = discover([(RAFT, ALL_OFF)] * 3, tag)
    assert values(run) == expected
    assert [run.settings.wanted(name) for name in KEPT_SETTINGS[:4]] == DEFAULTS


def test_a_repair_installs_a_feature_that_the_inventory_names():
    assert values(discover([(RAFT, ALL_OFF)] * 3, "repair", evnode_self_repair=True)) == [False, True, 9310, True]


def test_a_repair_that_finishes_a_migration_installs_self_repair():
    unfinished = {**ALL_ON, "self_repair": False, "has_services": False}
    assert values(discover([(RAFT, unfinished)] * 3, "repair")) == KEPT


def test_an_installed_proxy_keeps_its_choice_of_filters():
    """Its load balancer may not be sticky."""
    assert values(discover([(RAFT, {**ALL_ON, "local_filters": False})] * 3)) == [True, True, 9320, False]


def test_the_copy_port_0_selects_the_default():
    assert discover([MEMBER] * 3, evnode_copy_port=0).settings.get("evnode_copy_port") == 5100


def test_a_cluster_without_peering_keeps_that_but_a_new_one_gets_it():
    def is_on(members, **settings):
        return discover(members, **settings).settings.get("evnode_execution_peering")

    unpeered = (RAFT, ALL_OFF)
    assert not is_on([unpeered] * 3) and is_on([unpeered] * 3, evnode_execution_peering=True)
    assert is_on([unpeered, MEMBER, unpeered]) and is_on([(PROFILE, ALL_OFF), NEW, NEW])


@pytest.mark.parametrize(
    ("tag", "upgraded"),
    [("all", True), ("repair", True), ("finalize", True), ("lead", True), ("rollback", False), ("backup", False)],
)
def test_every_run_but_a_rollback_and_a_backup_upgrades_an_outdated_member(tag, upgraded):
    outdated = (RAFT, {**ALL_ON, "is_outdated": True})
    assert discover([MEMBER, outdated, MEMBER], tag).chain["to_upgrade"] == [NAMES[1]] * upgraded


def test_a_member_with_a_full_disk_is_not_upgraded():
    readings = {"sequencer": RAFT, "installed": {**ALL_ON, "is_outdated": True}}
    hosts = {name: {"discovery_self": {**readings, "write_problem": "full" * (name == NAMES[1])}} for name in NAMES}
    assert run_decision("describe_chain", hosts, ansible_run_tags=["lead"])["to_upgrade"] == [NAMES[0], NAMES[2]]
