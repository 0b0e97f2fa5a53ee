# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verification after a migration: each test breaks one thing in a healthy cluster, and only that is reported."""

from __future__ import annotations

import copy
import typing as t
from collections.abc import Callable

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import format_table, is_blocked
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.verify import (
    Chain,
    describe_production,
    verify,
)
from tests.unit.plugins.typed_facts import complete_statuses

SEAM = 10
TOP = 14
Statuses = dict[str, dict[str, t.Any]]


def hash_at(height: int) -> str:
    return f"{height:064x}"


def header(height: int) -> dict[str, t.Any]:
    return {
        "hash": hash_at(height),
        "parent": hash_at(height - 1),
        "time_ns": 1_800_000_000_000_000_000 + height * 10**9,
        "header_digest": f"d{height}",
    }


def member(number: int, height: int = TOP) -> dict[str, t.Any]:
    return {
        "height": height,
        "head_hash": hash_at(height),
        "chain_id": "c-1",
        "next_proposer": "signer",
        "headers": {str(h): header(h) for h in range(SEAM, height + 1)},
        "namespaces": {"header": "aa", "data": "bb"},
        "raft": True,
        "raft_index": 9,
        "leader": number == 1,
        "node_id": f"node-{number}",
        "peer_id": f"12D3KooW{number}",
        "execution": None,
        "history": {"lowest": 1, "highest": height, "forks": []},
        "reasons": {},
        "read_at": 1_800_000_000 + height + 1.5,
    }


@pytest.fixture
def statuses() -> Statuses:
    return {f"node-{number}": member(number) for number in range(1, 6)}


def chain(statuses: Statuses, **more: t.Any) -> Chain:
    wanted = {"last_height": SEAM, "last_hash": hash_at(SEAM), "window": [12, 13, 14], "quorum": 3, "block_time_s": 1.0}
    return Chain(statuses=complete_statuses(statuses), **{**wanted, **more})


def failed_checks(verdicts: t.Any) -> set[tuple[str, str, str]]:
    return {(verdict.id, verdict.severity, verdict.member) for verdict in verdicts if verdict.severity != "ok"}


def test_a_healthy_cluster(statuses):
    verdicts = verify(chain(statuses))
    assert failed_checks(verdicts) == set()
    assert {"seam", "hash-equal", "leader", "follower-lags", "time-grows", "peer-ids", "namespace-equal"} <= {
        verdict.id for verdict in verdicts
    }
    assert {verdict.found for verdict in verdicts if verdict.id == "seam"} == {"it is"}
    assert len([verdict for verdict in verdicts if verdict.id == "seam"]) == 5


def set_value(path: str, value: t.Any) -> Callable[[Statuses], None]:
    """Return a function that sets one value in the statuses; ``path`` has its keys."""

    def inject(statuses: Statuses) -> None:
        *keys, last = path.split("/")
        parent: t.Any = statuses
        for key in keys:
            parent = parent[key]
        parent[last] = value

    return inject


def lag(statuses: Statuses) -> None:
    for number in (1, 2, 3, 4):
        statuses[f"node-{number}"].update(member(number, height=20))
    statuses["node-5"]["read_at"] = statuses["node-1"]["read_at"]


def unreadable(statuses: Statuses) -> None:
    del statuses["node-2"]["headers"]["12"]
    statuses["node-2"]["reasons"]["headers.12"] = "key not found"


no_leader, second_leader = set_value("node-1/leader", False), set_value("node-2/leader", True)


@pytest.mark.parametrize(
    ("check_id", "members", "inject"),
    [
        ("seam", "node-2", set_value("node-2/headers/11/parent", "ee" * 32)),
        ("hash-differs", "node-4", set_value("node-4/headers/13/header_digest", "another")),
        ("height-went-back", "node-5", set_value("node-5", member(5, height=9))),
        ("leader", "node-1, node-2", second_leader),
        ("leader", "all", no_leader),
        ("raft-off", "node-3", lambda statuses: statuses["node-3"].update(raft=False, leader=None, node_id=None)),
        ("follower-lags", "node-5", lag),
        ("peer-id-shared", "node-4, node-5", set_value("node-4/peer_id", "12D3KooW5")),
        ("node-id-shared", "node-4, node-5", set_value("node-4/node_id", "node-5")),
        ("namespace-differs", "node-2", set_value("node-2/namespaces/data", "cc")),
        ("chain-differs", "node-2", set_value("node-2/chain_id", "c-2")),
        ("proposer-differs", "node-2", set_value("node-2/next_proposer", "another")),
        ("time-goes-back", "node-1", set_value("node-1/headers/12/time_ns", header(11)["time_ns"])),
        ("hash-unknown", "node-2", unreadable),
    ],
)
def test_one_thing_broken(statuses: Statuses, check_id: str, members: str, inject: Callable[[Statuses], None]):
    inject(statuses)
    verdicts = verify(chain(statuses))
    assert failed_checks(verdicts) == {(check_id, "block", members)}
    assert is_blocked(verdicts)
    assert all(verdict.remedy for verdict in verdicts if verdict.severity != "ok")
    assert verdicts[0].severity == "block"


@pytest.mark.parametrize(("without_raft", "stops"), [(1, True), (3, False)])
def test_member_without_raft_must_be_stopped_only_if_the_others_can_lead(
    statuses: Statuses, without_raft: int, stops: bool
) -> None:
    """No member leads at this moment, and one cannot be reached."""
    for number in range(1, 6):
        statuses[f"node-{number}"].update(leader=False, raft=number > without_raft)
    statuses["node-5"] = {"reasons": {"height": "no route"}}
    remedies = [verdict.remedy for verdict in verify(chain(statuses)) if verdict.id == "raft-off"]
    assert [remedy.startswith("stop its unit immediately") for remedy in remedies] == [stops] * without_raft


def test_different_block_n_also_fails_the_continuity_check(statuses):
    statuses["node-3"]["headers"]["10"]["hash"] = "ee" * 32
    assert failed_checks(verify(chain(statuses))) == {("seam", "block", "node-3"), ("hash-differs", "block", "node-3")}


def test_members_that_were_read_one_after_the_other_do_not_lag(statuses):
    for status in statuses.values():
        status["reference_index"] = 9
    statuses["node-1"].update(member(1, height=25), raft_index=20, reference_index=20)
    assert failed_checks(verify(chain(statuses))) == set()


def test_fork_of_the_whole_cluster_is_detected(statuses):
    """All five agree with each other. Only the hash recorded before the freeze shows that N was signed again."""
    verdicts = verify(chain(statuses, last_hash="ee" * 32))
    assert {member for name, _severity, member in failed_checks(verdicts) if name == "seam"} == set(statuses)


def test_without_a_majority_all_members_are_reported(statuses):
    for number in (1, 2):
        statuses[f"node-{number}"]["headers"]["13"]["hash"] = "aa" * 32
    for number in (3, 4):
        statuses[f"node-{number}"]["headers"]["13"]["hash"] = "bb" * 32
    names = {member for name, _severity, member in failed_checks(verify(chain(statuses))) if name == "hash-differs"}
    assert names == set(statuses)


def test_a_silent_member(statuses):
    statuses["node-5"] = {"unreachable": True, "msg": "no route to host"}
    assert failed_checks(verify(chain(statuses))) == {("member-silent", "block", "node-5")}


def test_a_member_without_a_role_is_silent_with_its_reason(statuses):
    statuses["node-5"] = {**dict.fromkeys(statuses["node-5"]), "reasons": {"height": "refused the connection"}}
    (verdict,) = (verdict for verdict in verify(chain(statuses)) if verdict.id == "member-silent")
    assert verdict.found == "refused the connection"


def test_member_that_cannot_start_is_reported_with_its_remedy(statuses):
    reasons = {"height": "refused the connection", "start": "it has executed a block that the others have not"}
    statuses["node-5"] = {**dict.fromkeys(statuses["node-5"]), "reasons": reasons}
    (verdict,) = (verdict for verdict in verify(chain(statuses)) if verdict.id == "member-silent")
    assert verdict.found == reasons["start"] and "evnode_rebuild=node-5" in verdict.remedy


def test_missing_quorum_is_an_error(statuses):
    for number in (3, 4, 5):
        statuses[f"node-{number}"] = {}
    found = failed_checks(verify(chain(statuses)))
    assert ("quorum", "block", "all") in found
    assert {("member-silent", "block", f"node-{number}") for number in (3, 4, 5)} <= found


def test_no_member_responds():
    verdicts = verify(chain({name: {} for name in ("node-1", "node-2", "node-3")}))
    assert is_blocked(verdicts)


def test_cluster_still_at_n_only_warns_about_continuity(statuses):
    for number in range(1, 6):
        statuses[f"node-{number}"].update(member(number, height=SEAM))
    verdicts = verify(chain(statuses, window=[]))
    assert failed_checks(verdicts) == {("seam", "warn", f"node-{number}") for number in range(1, 6)}


@pytest.mark.parametrize(
    ("pruned", "failed"), [(SEAM + 1, set()), (SEAM, {"seam", "hash-unknown"}), (None, {"seam", "hash-unknown"})]
)
def test_the_blocks_of_the_cutover_may_be_missing_only_if_they_were_pruned(statuses, pruned, failed):
    for height in (SEAM, SEAM + 1):
        del statuses["node-2"]["headers"][str(height)]
        statuses["node-2"]["reasons"][f"headers.{height}"] = "not found"
    statuses["node-2"]["pruned_height"] = pruned
    verdicts = verify(chain(statuses))
    assert failed_checks(verdicts) == {(name, "block", "node-2") for name in failed}
    assert ("seam", "ok", "node-2") not in [(each.id, each.severity, each.member) for each in verdicts]


def test_execution_clients(statuses):
    for status in statuses.values():
        status["execution"] = {"height": TOP, "hash": "e14", "hashes": {"10": "e10", "14": "e14"}}
    assert ("execution-equal", "ok") in {(v.id, v.severity) for v in verify(chain(statuses))}
    statuses["node-3"]["execution"]["hashes"]["14"] = "x14"
    assert failed_checks(verify(chain(statuses))) == {("execution-differs", "block", "node-3")}
    statuses["node-3"]["execution"] = {"height": 2, "hash": "e2", "hashes": {"10": None, "14": None}}
    assert failed_checks(verify(chain(statuses))) == {("execution-behind", "block", "node-3")}
    statuses["node-3"]["execution"] = None
    statuses["node-3"]["reasons"] = {"execution": "http://localhost:8545 gave no answer: refused"}
    assert failed_checks(verify(chain(statuses))) == {("execution-silent", "block", "node-3")}
    statuses["node-3"]["reasons"] = {}
    assert failed_checks(verify(chain(statuses))) == set()


def test_hashes_in_any_case_and_integer_heights(statuses):
    """Statuses that never went through JSON have integer keys; a hash may come with 0x and capitals."""
    converted = copy.deepcopy(statuses)
    for status in converted.values():
        status["headers"] = {int(height): found for height, found in status["headers"].items()}
    assert failed_checks(verify(chain(converted, last_hash="0x" + hash_at(SEAM).upper()))) == set()


def test_the_table_shows_the_worst_first_and_counts_the_rest(statuses):
    second_leader(statuses)
    statuses["node-5"].update(member(5, height=SEAM))
    shown = format_table(verify(chain(statuses))).splitlines()
    assert shown[0] == "ERROR  node-1, node-2  [leader] 2 members report that they are the leader."
    assert shown[1].startswith(f"{'':23}Run verify again")
    assert shown[3].startswith("WARN   node-5")
    assert shown[-1].endswith(" ok, 1 warning, 1 error")


def stray(**changes: t.Any) -> dict[str, t.Any]:
    plain = {"pid": 99, "program": "/opt/old", "started_by": "cron.service", "home": "/root/old", "chain_id": "c-1"}
    return {**plain, "aggregator": True, **changes}


@pytest.mark.parametrize(
    ("changes", "blocks"),
    [
        ({}, True),
        ({"aggregator": None}, True),
        ({"chain_id": None}, True),
        ({"aggregator": False}, False),
        ({"chain_id": "another"}, False),
    ],
    ids=["a writer", "of a role that cannot be told", "of a chain that cannot be told", "a full node", "another chain"],
)
def test_node_outside_the_unit_is_reported(statuses: Statuses, changes: dict[str, t.Any], blocks: bool) -> None:
    statuses["node-1"]["strays"] = [stray(**changes)]
    found = [verdict for verdict in verify(chain(statuses)) if verdict.id == "second-node"]
    assert [verdict.severity == "block" for verdict in found] == [blocks]
    if blocks:
        assert found[0].member == "node-1" and "process 99, /opt/old of cron.service" in found[0].found


def test_node_outside_a_stopped_unit_is_also_reported(statuses: Statuses) -> None:
    statuses["node-1"].update(height=None, chain_id=None, strays=[stray()])
    assert ("second-node", "block", "node-1") in {
        (verdict.id, verdict.severity, verdict.member) for verdict in verify(chain(statuses))
    }


def test_leader_whose_height_grew_is_reported_as_producing(statuses: Statuses) -> None:
    earlier = {name: member(1, height=TOP - 2) for name in statuses}
    statuses["node-5"] = {}
    sentence = describe_production(chain(statuses), earlier)
    assert (
        sentence
        == f"The cluster is producing blocks: node-1 is the leader at height {TOP}, and 4 of 5 members respond."
    )


@pytest.mark.parametrize("change", [no_leader, second_leader, lambda statuses: statuses.update({"node-1": {}})])
def test_without_exactly_one_leader_no_producer_is_reported(
    statuses: Statuses, change: Callable[[Statuses], None]
) -> None:
    earlier = {name: member(1, height=TOP - 2) for name in statuses}
    change(statuses)
    assert "is producing blocks" not in describe_production(chain(statuses), earlier)
    assert describe_production(chain(statuses), earlier).startswith("No cluster leader was seen producing blocks")


def test_stalled_leader_is_not_reported_as_producing(statuses: Statuses) -> None:
    assert describe_production(chain(statuses), copy.deepcopy(statuses)).startswith("No cluster leader was seen")
    assert describe_production(chain(statuses), {}).startswith("No cluster leader was seen")


def test_process_that_cannot_read_the_signer_is_only_a_warning(statuses):
    """Any account on a member's host can start a process that looks like a node."""
    statuses["node-3"]["strays"] = [stray(may_sign=False, user="user guest")]
    verdicts = verify(chain(statuses))
    assert failed_checks(verdicts) == {("second-node", "warn", "node-3")}
    assert "started by user guest" in " ".join(format_table(verdicts).split())
    assert not is_blocked(verdicts)


def test_compared_range_of_blocks_is_reported(statuses):
    statuses["node-3"]["history"]["lowest"] = 9
    compared = {verdict.member: verdict.found for verdict in verify(chain(statuses)) if verdict.id == "one-history"}
    assert compared["node-3"] == f"it does, from block 9 to {TOP}"
    assert len(compared) == 5


def test_a_history_that_could_not_be_read_is_a_warning(statuses):
    statuses["node-3"].update(history=None, reasons={"history": "no answer within 2 s"})
    assert failed_checks(verify(chain(statuses))) == {("history-unread", "warn", "node-3")}
