# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What discovery decides for every action in every state of the chain."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.actions import ACTIONS, Action
from tests.unit.plugins.action.test_decide import PROFILE, discovered_hosts
from tests.unit.plugins.plugin_utils.operations.test_restart import UNREACHABLE, Hosts, cluster, decide, with_profile


def with_maintenance(hosts: Hosts) -> Hosts:
    reading = {**hosts["node-3"]["discovery_self"], "maintenance": {"is_on": True, "members": ["node-3"]}}
    return {**hosts, "node-3": {"discovery_self": reading}}


SINGLE = discovered_hosts(node_1=PROFILE, node_2={"mode": "absent"}, node_3={"mode": "absent"})
STATES = {
    "single": SINGLE,
    "single-1": {**SINGLE, "node-3": UNREACHABLE},
    "committed": with_profile(cluster(3), "node-3", mode="follower", rejoins_after="catch-up"),
    "cluster": cluster(3),
    "3-1": cluster(3, "node-3"),
    "5-1": cluster(5, "node-3"),
    "5-first": cluster(5, "node-1"),
    "unlisted": dict(list(cluster(5).items())[:3]),
    "wiped": with_profile(cluster(3), "node-3", mode="absent", cluster=0, membership={}),
    "3-maint": with_maintenance(cluster(3)),
    "5-maint": with_maintenance(cluster(5)),
}
"""``5-1``: five members, of which one is unreachable. ``unlisted``: the inventory lacks two members.
In ``5-first``, the others have no records to replace the first host's.
"""
REFUSALS = {
    "needs a cluster": "SINGLE",
    "matches the Raft membership": "MEMBERS",
    "cluster is incomplete": "PARTIAL",
    "for a quorum": "QUORUM",
    "is in maintenance": "MAINT",
    "are missing or disagree": "FIRST",
    "could not be queried": "UNREAD",
}
# Upper case is a refusal. "down": the action runs without the member. The roles have further checks.
TABLE = """
                  single single-1 committed cluster 3-1    5-1    5-first unlisted wiped   3-maint 5-maint
status            runs   runs     runs      runs    runs   runs   runs    runs     runs    runs    runs
repair            down   down     runs      runs    down   down   down    runs     down    down    down
adopt             runs   UNREAD   runs      runs    UNREAD UNREAD UNREAD  runs     runs    runs    runs
backup            SINGLE UNREAD   runs      runs    down   down   FIRST   MEMBERS  down    down    down
restore           runs   UNREAD   runs      runs    UNREAD UNREAD UNREAD  runs     runs    runs    runs
lead              SINGLE UNREAD   runs      runs    QUORUM down   FIRST   MEMBERS  QUORUM  QUORUM  down
restart           SINGLE UNREAD   runs      runs    QUORUM down   FIRST   MEMBERS  QUORUM  QUORUM  down
rebuild           SINGLE UNREAD   PARTIAL   runs    UNREAD UNREAD UNREAD  MEMBERS  MEMBERS runs    runs
rotate            runs   UNREAD   runs      runs    UNREAD UNREAD UNREAD  MEMBERS  MEMBERS MAINT   MAINT
drill             SINGLE UNREAD   runs      runs    UNREAD UNREAD UNREAD  MEMBERS  MEMBERS MAINT   MAINT
rollback          runs   runs     runs      runs    runs   runs   runs    runs     runs    MAINT   MAINT
remove            runs   UNREAD   runs      runs    UNREAD UNREAD UNREAD  runs     runs    runs    runs
maintenance       SINGLE UNREAD   runs      runs    QUORUM down   FIRST   MEMBERS  QUORUM  runs    runs
halt              SINGLE SINGLE   runs      runs    runs   runs   runs    runs     runs    runs    runs
resume            runs   runs     runs      runs    runs   runs   runs    runs     runs    runs    runs
lead,verify       SINGLE UNREAD   runs      runs    UNREAD UNREAD UNREAD  MEMBERS  MEMBERS runs    runs
restart,preflight SINGLE SINGLE   runs      runs    runs   runs   runs    MEMBERS  MEMBERS runs    runs
"""
COLUMNS, *ROWS = map(str.split, TABLE.strip().splitlines())
VERDICTS = {tags: verdicts for tags, *verdicts in ROWS}


def verdict(tags: str, hosts: Hosts) -> str:
    hosts = {name: {**variables, "evnode_rebuild": "node-2"} for name, variables in hosts.items()}
    chain = decide("describe_chain", hosts, ansible_run_tags=tags.split(","))
    if chain.get("failed"):
        return next((word for text, word in REFUSALS.items() if text in chain["msg"]), chain["msg"])
    return "down" if chain["down"] else "runs"


@pytest.mark.parametrize("tags", VERDICTS)
def test_verdicts_are_the_recorded_ones(tags: str) -> None:
    found = {state: verdict(tags, hosts) for state, hosts in STATES.items()}
    assert found == dict(zip(COLUMNS, VERDICTS[tags], strict=True))


def test_every_action_has_recorded_verdicts() -> None:
    assert {tags.partition(",")[0] for tags in VERDICTS} == ACTIONS.keys()


def test_a_new_action_is_strict_by_default(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(ACTIONS, "new", Action())
    assert [verdict("new", hosts) for hosts in STATES.values()] == VERDICTS["drill"]
