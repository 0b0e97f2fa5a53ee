# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run import members as _members
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.members import Host, hosts_from

MEMBERS = ["node-1", "node-2", "node-3", "node-4", "node-5"]


def modes(own, *others):
    return dict(zip(MEMBERS, [own, *others], strict=False))


def cluster_of(*names):
    """Return the sequencer host's record of a cluster with these members."""
    return {"node-1": Host("raft", membership={name: f"10.0.0.{name[-1]}:5001" for name in names})}


def listed(*names, addresses=None):
    return [
        {"name": name, "node_id": name, "raft_address": (addresses or {}).get(name, f"10.0.0.{name[-1]}:5001")}
        for name in names
    ]


@pytest.mark.parametrize(
    ("found", "state"),
    [
        pytest.param(modes("unmanaged", "absent", "absent", "absent", "absent"), "single", id="never-touched"),
        pytest.param(modes("single", "follower", "follower", "follower", "follower"), "single", id="armed"),
        pytest.param(modes("single", "raft", "raft", "raft", "raft"), "single", id="the-sequencer-alone-decides"),
        pytest.param(modes("raft", "follower", "raft", "raft", "raft"), "committed", id="one-missed-the-commit"),
        pytest.param(modes("raft", None, "raft", "raft", "raft"), "committed", id="one-cannot-be-read"),
        pytest.param(modes("raft", "raft", "raft", "raft", "raft"), "cluster", id="finished"),
        pytest.param(modes(None, "raft", "raft", "raft", "raft"), "unknown", id="the-sequencer-cannot-be-read"),
        pytest.param(modes("absent", "raft", "raft", "raft", "raft"), "unknown", id="no-unit-on-the-sequencer"),
        pytest.param(modes("follower", "raft", "raft", "raft", "raft"), "unknown", id="who-follows-produces-nothing"),
        pytest.param({}, "unknown", id="no-sequencer"),
    ],
)
def test_migration_state(found, state):
    assert _members.migration_state(found, "node-1") == state


def test_inventory_that_matches_the_cluster_has_no_gaps():
    # Two members have missed the start: one with a store that followed, and one with a copied store.
    for modes in (["raft"] * 4, ["raft", "raft", "follower", "unmanaged"]):
        profiles = cluster_of(*MEMBERS) | {name: Host(mode) for name, mode in zip(MEMBERS[1:], modes, strict=True)}
        assert _members.compare_membership(profiles, "node-1", listed(*MEMBERS)) == ([], [], [])


@pytest.mark.parametrize("profile", [Host(), Host("single")])
def test_a_single_sequencer_is_in_no_cluster(profile):
    assert _members.compare_membership({"node-1": profile}, "node-1", listed("node-1", "node-9")) == ([], [], [])


@pytest.mark.parametrize("address", ["[fd00::2]:5001", "[FD00:0:0::2]:5001"])
def test_an_address_may_be_written_in_several_ways(address):
    profiles = {"node-2": Host("raft", membership={"node-2": "[fd00::2]:5001"})}
    assert _members.compare_membership(profiles, "node-2", listed("node-2", addresses={"node-2": address})) == (
        [],
        [],
        [],
    )


def test_differences_between_inventory_and_cluster_are_listed():
    profiles = cluster_of(*MEMBERS) | {"node-2": Host("absent"), "node-3": Host("raft")}
    members = listed("node-1", "node-2", "node-3", "node-6", addresses={"node-3": "10.0.0.33:5001"})
    assert _members.compare_membership(profiles, "node-1", members) == (
        ["node-4", "node-5"],
        [
            "node-2 (node-2) is a member of the cluster, but its host no longer has any cluster state. If the old "
            "host was wiped or permanently destroyed, run with -e evnode_wiped=node-2 to replace it with this one, "
            "without downtime.",
            "node-3 (node-3) is at 10.0.0.3:5001 in the cluster and at 10.0.0.33:5001 in the inventory.",
            "node-6 is not a member of the cluster.",
            "node-4 at 10.0.0.4:5001 is a member of the cluster but is not in the inventory.",
            "node-5 at 10.0.0.5:5001 is a member of the cluster but is not in the inventory.",
        ],
        ["node-3"],
    )


def test_member_of_an_older_cluster_is_not_a_member_of_this_one():
    """As after a long outage of that host, during which the others have created a new cluster."""
    now = {name: Host("raft", 2, cluster_of(*MEMBERS)["node-1"].membership) for name in MEMBERS}
    gaps = _members.compare_membership({**now, "node-3": Host("raft", 1)}, "node-1", listed(*MEMBERS))
    assert gaps == ([], ["node-3 (node-3) belongs to an older cluster, not to the running one."], [])


def test_hosts_are_classified_by_their_role_in_the_running_cluster():
    others = {"node-2": Host("raft"), "node-3": Host("follower"), "node-7": Host("follower")}
    parts = _members.group_by_mode(cluster_of(*MEMBERS) | others, "node-1", listed("node-1", *others))
    assert parts == (["node-1", "node-2"], ["node-3"], 2)


def test_membership_change_needs_a_remaining_member_and_removes_only_a_minority():
    profiles = cluster_of(*MEMBERS) | {"node-7": Host("follower")}
    assert _members.membership_change_error(profiles, "node-1", ["node-4", "node-5"], 5) == ""
    assert "Remove at most 2 at a time" in _members.membership_change_error(
        profiles, "node-1", ["node-3", "node-4", "node-5"], 5
    )
    assert "is in mode follower" in _members.membership_change_error(profiles, "node-7", [], 5)


def test_incomplete_profile_is_an_error_and_an_unread_host_is_empty() -> None:
    profile = {
        "mode": "raft", "cluster": 2, "membership": {}, "active_state": "active", "handed_over": True,
        "node": {"leads": False},
    }  # fmt: skip
    assert hosts_from({"node-1": profile, "node-2": None}) == {
        "node-1": Host("raft", 2, {}, is_running=True, was_handed_over=True, leads=False),
        "node-2": Host(),
    }
    del profile["cluster"]
    with pytest.raises(HaError, match="The result from node-1 has no cluster"):
        hosts_from({"node-1": profile})
