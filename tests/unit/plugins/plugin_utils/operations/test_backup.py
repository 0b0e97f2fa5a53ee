# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup stops only a follower that the quorum can spare."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.backup import backup_member
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.typed_facts import complete_variables


def chosen(
    names: str = "abc", *, leader: str = "a", down: str = "", pending: str = "", chain: t.Any = None, **settings: t.Any
) -> str:
    def host(name: str) -> dict[str, t.Any]:
        status = {"raft": True, "raft_index": 30, "height": 10, "leader": name == leader}
        read = {"status": {"raft": None} if name in down else status}
        profile = {"restart": "its binary was replaced" if name in pending else ""}
        return {
            "verification_reference": read,
            "verification_current": read,
            "discovery_self": {"sequencer": profile},
            **settings,
        }

    facts = {
        "state": "cluster",
        "membership_differences": [],
        "joining": [],
        "sequencer": {"execution": None},
        "cluster": {"quorum": len(names) // 2 + 1},
    }
    variables = {
        "groups": {"evnode_members": list(names), "evnode_sequencer": ["a"]},
        "hostvars": {name: host(name) for name in names},
        "discovery_chain": {**facts, **(chain or {})},
    }
    return backup_member(Run(complete_variables(variables)))["member"]


def test_a_follower_in_sync_is_chosen() -> None:
    assert chosen() == "c"
    assert chosen(leader="c") == "b"
    assert chosen(pending="c") == "b"
    assert chosen("abcde", down="e") == "d"
    assert chosen(evnode_backup_from="b") == "b"


@pytest.mark.parametrize(
    ("case", "message"),
    [
        ({"down": "b"}, "would cost the quorum: 2 of 3"),
        ({"names": "abcde", "down": "bc"}, "would cost the quorum: 3 of 5"),
        ({"evnode_backup_from": "a"}, "a is the leader"),
        ({"evnode_backup_from": "x"}, "x is not a member"),
        ({"pending": "bc"}, "c has a pending restart"),
        ({"chain": {"state": "committed"}}, "needs a complete cluster"),
        ({"chain": {"membership_differences": ["d is not in the inventory"]}}, "needs a complete cluster"),
        ({"chain": {"sequencer": {"execution": {"eth_url": "url"}}}}, "evnode_execution_service"),
    ],
)
def test_a_backup_is_refused(case: dict[str, t.Any], message: str) -> None:
    with pytest.raises(HaError, match=message):
        chosen(**case)
