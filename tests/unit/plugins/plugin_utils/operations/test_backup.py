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
from tests.unit.plugins.action.test_decide import read_twice
from tests.unit.plugins.plugin_utils.operations import test_restart as runs
from tests.unit.plugins.typed_facts import complete_variables


def chosen(
    names: str = "abc",
    *,
    leader: str = "a",
    down: str = "",
    pending: str = "",
    found: str = "",
    chain: t.Any = None,
    **settings: t.Any,
) -> str:
    def host(name: str) -> dict[str, t.Any]:
        status = {"raft": True, "raft_index": 30, "height": 10, "leader": name == leader}
        read = {"status": {"raft": None} if name in down else status}
        profile = {"mode": "raft", "final": False, "restart": "its binary was replaced" if name in pending else ""}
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
        "execution_units": dict.fromkeys(found, "reth"),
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


def test_the_clients_unit_need_not_be_named_if_it_was_found() -> None:
    evm = {"sequencer": {"execution": {"eth_url": "url"}}}
    assert chosen(chain=evm, evnode_execution_service="reth") == "c"
    assert chosen(chain=evm, found="abc") == "c"
    assert chosen(chain=evm, found="ab") == "b"


@pytest.mark.parametrize(
    ("case", "message"),
    [
        ({"down": "b"}, "would cost the quorum: 2 of 3"),
        ({"names": "abcde", "down": "bc"}, "would cost the quorum: 3 of 5"),
        ({"down": "bc", "evnode_copy_accept_downtime": 60}, "needs a quorum"),
        ({"evnode_backup_from": "a"}, "a is the leader"),
        ({"evnode_backup_from": "x"}, "x is not a member"),
        ({"pending": "bc"}, "c has a pending restart"),
        ({"chain": {"state": "committed"}}, "needs a complete cluster"),
        ({"chain": {"sequencer": {"execution": {"eth_url": "url"}}}}, "evnode_execution_service"),
    ],
)
def test_a_backup_is_refused(case: dict[str, t.Any], message: str) -> None:
    with pytest.raises(HaError, match=message):
        chosen(**case)


def without_node_3(about: str, report: t.Any = None, **facts: t.Any) -> dict[str, t.Any]:
    """``report`` and ``facts`` are those of the leader, node-1."""
    hosts = runs.cluster(3, "node-3", evnode_copy_accept_downtime=90)
    for name in ("node-1", "node-2"):
        read = {"report": {"mode": "raft", "runs": True, "cluster": 1, "log": 50, "recorded": {}}}
        hosts[name].update(read_twice(leader=name == "node-1"), recovery_recorded=read, recovery_outage=read)
    hosts["node-1"]["recovery_outage"]["report"].update(report or {})
    hosts["node-1"]["discovery_self"] = {**hosts["node-1"]["discovery_self"], **facts}
    return runs.decide(about, hosts, discovery_chain=runs.chain(hosts, "backup"))


def test_accepted_downtime_stops_the_last_follower_and_drains_the_leader() -> None:
    choice = without_node_3("backup_member")
    assert (choice["member"], choice["drained"], choice["stop"]["limit"]) == ("node-2", "node-1", 90)


def test_both_remaining_members_must_be_able_to_start_again() -> None:
    about = "check_backup_restart"
    assert not without_node_3(about).get("failed")
    assert "node-2 has an outdated Raft log" in without_node_3(about, {"recorded": {"node-2": 60}})["msg"]
    assert "node-1 has a fence" in without_node_3(about, {"obstacles": ["a fence"]})["msg"]
    assert "node-1 cannot write" in without_node_3(about, write_problem="full")["msg"]
    assert "halt of the chain is unfinished" in without_node_3("backup_member", halt={"stopped": []})["msg"]
