# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which member acts as the sequencer host, and what a repair and a rollback then do."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.config import OnDisk
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.installed import InstalledSettings
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.original import Original
from tests.unit.plugins.action.test_decide import members, run_decision
from tests.unit.plugins.plugin_utils.operations.test_restart import UNREACHABLE, cluster
from tests.unit.plugins.plugin_utils.plan.test_approval import member
from tests.unit.plugins.typed_facts import complete

BLANK = {"mode": "absent", "cluster": 0, "membership": {}, "active_state": "inactive", "raft_timings": {}}
LEFT = {"mode": "follower", "membership": {}, "rolled_back_to": "node-3"}
ROLLED_BACK = {"node_2": LEFT, "node_3": {**LEFT, "mode": "single"}, "node_4": LEFT, "node_5": LEFT}
RECORD = Original("node-1", "10.0.0.1", b"", ["start"], [], {}).to_json()
STOPPED = {"active_state": "inactive"}


def hosts_with(size: int = 5, **changes: t.Any) -> dict[str, t.Any]:
    """None makes a host unreachable. ``record`` is its original configuration."""
    hosts = {}
    for name, variables in cluster(size).items():
        own = changes.get(name.replace("-", "_"), {})
        profile = {**variables["discovery_self"]["sequencer"], "enabled": True, **(own or {})}
        config = {"mode": profile["mode"], "cluster": profile["cluster"], "original": profile.pop("record", RECORD)}
        reading = {"sequencer": profile, "config": complete(OnDisk, config)}
        hosts[name] = UNREACHABLE if own is None else {"discovery_self": reading}
    return hosts


class Discovery:
    """Runs the first decisions of a run in order, until one fails."""

    def __init__(self, tag: str, hosts: dict[str, t.Any], **settings: t.Any) -> None:
        self.hostvars = {name: {"ansible_host": f"10.0.0.{name[-1]}", **own, **settings} for name, own in hosts.items()}
        self.variables: dict[str, t.Any] = {"groups": members(len(hosts)), "ansible_run_tags": [tag]}
        self.error = ""
        self.hostvars["localhost"] = {"discovery_request": self.decide("request")}
        self.reference = self.variables["discovery_reference"] = self.decide("choose_reference")
        self.chain = self.variables["discovery_chain"] = self.decide("describe_chain")

    def decide(self, about: str) -> dict[str, t.Any]:
        result = {} if self.error else run_decision(about, {}, hostvars=self.hostvars, **self.variables)
        self.error = self.error or result.get("msg", "")
        return result


@pytest.mark.parametrize("first", [None, BLANK], ids=["unreachable", "blank"])
@pytest.mark.parametrize("tag", ["backup", "lead", "restart", "maintenance", "repair"])
def test_the_first_host_is_down_like_any_other(tag: str, first: t.Any) -> None:
    settings = {"evnode_leader": "node-3", "evnode_maintenance": "node-3"}
    for down, reference in (("node-1", "node-2"), ("node-4", "node-1")):
        run = Discovery(tag, hosts_with(**{down.replace("-", "_"): first}), **settings)
        assert (run.error, run.reference["name"]) == ("", reference)
        assert (run.chain["state"], run.chain["down"], run.chain["peer_ids"][down]) == (
            "cluster",
            [down],
            f"id-of-{down}",
        )
        assert [member["name"] for member in run.chain["cluster"]["members"] if member["sequencer"]] == [reference]


def test_the_receipt_of_an_earlier_cluster_is_no_disagreement() -> None:
    run = Discovery("backup", hosts_with(node_1=None, node_3={"rolled_back_to": "node-1-7"}))
    assert (run.error, run.reference["name"]) == ("", "node-2")


def test_a_stand_in_has_a_running_node_and_a_record() -> None:
    run = Discovery("backup", hosts_with(node_1=None, node_2=STOPPED, node_3={"record": None}))
    assert run.reference["name"] == "node-4" and "records of node-4" in run.reference["notice"]


@pytest.mark.parametrize(
    "others",
    [
        {f"node_{number}": {"record": None} for number in range(2, 6)},
        {"node_3": {"record": RECORD.replace("node-1", "node-2")}},
        {"node_3": {"membership": {"node-3": "10.0.0.3:5001"}}},
        {"node_3": {"mode": "single", "membership": {}}},
        {"node_3": {**LEFT, "rolled_back_to": "node-1"}},
        {name: {**LEFT, "rolled_back_to": None} for name in ("node_2", "node_3")},
    ],
    ids=["missing", "records differ", "members differ", "single", "rolled back", "left without a receipt"],
)
def test_records_that_are_missing_or_disagree_are_refused(others: dict[str, t.Any]) -> None:
    assert "are missing or disagree" in Discovery("backup", hosts_with(node_1=None, **others)).error


@pytest.mark.parametrize("first", [BLANK, {**BLANK, "mode": "follower"}], ids=["blank", "interrupted"])
def test_the_first_host_is_replaced_from_a_stand_in(first: dict[str, t.Any]) -> None:
    run = Discovery("all", hosts_with(node_1=first), evnode_wiped="node-1")
    assert (run.reference["name"], run.chain["state"], run.chain["joining"]) == ("node-2", "replace", ["node-1"])


@pytest.mark.parametrize(
    ("first", "error"),
    [
        (BLANK, "are missing or disagree"),
        ({"mode": "unmanaged", "membership": {}}, "has the unit of a single sequencer"),
    ],
)
def test_the_first_host_is_not_replaced_from_itself(first: dict[str, t.Any], error: str) -> None:
    assert error in Discovery("all", hosts_with(node_1=first, node_2={"record": "other"}), evnode_wiped="node-1").error


def test_a_stand_in_coordinates_no_handover() -> None:
    assert "Cannot change the members of the cluster without node-1" in Discovery("all", hosts_with(node_1=BLANK)).error
    larger = Discovery(
        "all", {**hosts_with(node_1=None), **dict(list(hosts_with(7, node_6=BLANK, node_7=BLANK).items())[5:])}
    )
    assert (larger.chain["state"], larger.chain["old"], larger.chain["outage"]) == ("committed", None, True)
    assert Discovery("rollback", hosts_with(node_1=None)).reference["name"] == "node-1"


def test_the_automatic_rollback_keeps_its_coordinator() -> None:
    run = Discovery("all", hosts_with())
    run.hostvars["node-1"] = {"ansible_host": "10.0.0.1", **UNREACHABLE}
    assert run.decide("choose_reference")["name"] == "node-1"


@pytest.mark.parametrize("snapshot", [{"mode": "unmanaged", "cluster": 0, "membership": {}}, {"cluster": 1}])
def test_a_restored_snapshot_is_still_detected(snapshot: dict[str, t.Any]) -> None:
    newer = {f"node_{number}": {"cluster": 2} for number in range(2, 6)}
    run = Discovery("repair", hosts_with(node_1=snapshot, **newer))
    assert run.reference["name"] == "node-1" and "has outdated state" in run.decide("check_repair")["msg"]


@pytest.mark.parametrize("setting", ["evnode_rollback_to", "evnode_rollback_trust"])
def test_a_named_rollback_equals_one_with_an_edited_inventory(setting: str) -> None:
    hosts = hosts_with(node_1=None)
    named = Discovery("rollback", hosts, evnode_rollback_lost="node-1", **{setting: "node-3"})
    others = ["node-2", "node-3", "node-4", "node-5"]
    groups = {"evnode_members": others, "evnode_sequencer": ["node-3"], "evnode_joiners": others[:1] + others[2:]}
    edited = run_decision("describe_chain", hosts, groups=groups, ansible_run_tags=["rollback"])
    assert (named.chain["missing"], named.chain["away"]) == (["node-1"], 1)
    assert {**named.chain, "run": ""} == {**edited, "run": ""}


@pytest.mark.parametrize(
    ("tag", "settings", "error"),
    [
        ("rollback", {"evnode_rollback_to": "node-9"}, "evnode_rollback_to names 'node-9'"),
        ("rollback", {"evnode_rollback_trust": "node-9"}, "evnode_rollback_trust names 'node-9'"),
        ("rollback", {"evnode_rollback_lost": "node-2,node-9"}, "evnode_rollback_lost names 'node-9'"),
        ("rollback", {"evnode_rollback_lost": "node-1"}, "node-1 is the target of the rollback"),
        (
            "rollback",
            {"evnode_rollback_to": "node-2", "evnode_rollback_lost": "node-3, node-2"},
            "node-2 is the target",
        ),
        ("rollback", {"evnode_rollback_to": "node-2", "evnode_rollback_trust": "node-3"}, "Name only the member"),
    ],
)
def test_an_unclear_target_is_refused(tag: str, settings: dict[str, str], error: str) -> None:
    assert error in Discovery(tag, hosts_with(), **settings).error


def test_lost_members_count_only_in_a_rollback() -> None:
    run = Discovery("restart", hosts_with(), evnode_rollback_lost="node-2", evnode_rollback_to="node-3")
    assert (run.reference["name"], len(run.chain["cluster"]["members"])) == ("node-1", 5)


SNAPSHOT = {"mode": "unmanaged", "cluster": 0, "membership": {}}


@pytest.mark.parametrize("first", [None, BLANK, {}, STOPPED, LEFT, SNAPSHOT])
def test_the_records_name_the_new_sequencer_whatever_the_old_host_does(first: t.Any) -> None:
    hosts = hosts_with(node_1=first, **ROLLED_BACK)
    for tag in ("rollback", "repair"):
        run = Discovery(tag, hosts)
        assert (run.reference["name"], run.chain["state"]) == ("node-3", "single")
        assert not run.chain["outage"] and not run.chain["starting"]
    for tag in ("all", "cutover", "remove", "rotate", "plan"):
        assert (
            "move node-3 to evnode_sequencer"
            in Discovery(tag, hosts, evnode_new_passphrase_file=__file__ if tag == "rotate" else "").error
        )
    if first != SNAPSHOT:
        assert "could fork the chain" in Discovery("rollback", hosts, evnode_rollback_trust="node-1").error


@pytest.mark.parametrize("tag", ["repair", "all"])
def test_a_majority_is_not_started_beside_a_stopped_single_sequencer(tag: str) -> None:
    single = {**STOPPED, "mode": "unmanaged", "membership": {}}
    hosts = hosts_with(node_1=single, node_3=STOPPED, node_4=STOPPED, node_5=STOPPED)
    chain = Discovery(tag, hosts, evnode_approved_plan="none").chain
    assert (chain["state"], chain["outage"], chain["starting"]) == ("unknown", False, [])


@pytest.mark.parametrize("target", ["node-1", "node-2", None])
def test_a_majority_that_missed_a_forced_rollback_is_not_started(target: str | None) -> None:
    """The single sequencer is unreachable. Without a target, node-3 is a full node for another reason."""
    hosts = hosts_with(7, node_1=None, node_2=None, node_3={**LEFT, "rolled_back_to": target})
    stopped = ["node-4", "node-5", "node-6", "node-7"]
    for name in stopped:
        reading = {"report": {"mode": "raft", "runs": False, "cluster": 1, "log": 9, "recorded": {}}}
        hosts[name] = {**hosts[name], "recovery_recorded": reading, "recovery_outage": reading}
    recovery = Discovery("repair", hosts).decide("recover_from_outage")
    assert recovery["start"] == ([] if target else stopped)
    assert ("according to node-3, a rollback has ended their cluster" in recovery["sentence"]) == bool(target)


def test_repair_needs_the_recorded_sequencer() -> None:
    run = Discovery("repair", hosts_with(node_1=STOPPED, node_2=LEFT, node_3=None, node_4=LEFT, node_5=LEFT))
    assert (run.reference["name"], run.chain["starting"]) == ("node-3", [])
    assert "Bring node-3 back" in run.decide("check_repair")["msg"]


def test_a_sequencer_that_was_restored_since_the_rollback_is_the_inventorys() -> None:
    restored = {"mode": "single", "membership": {}}
    assert (
        Discovery("all", hosts_with(**{**ROLLED_BACK, "node_1": restored, "node_3": None})).reference["name"]
        == "node-1"
    )


@pytest.mark.parametrize("tag", ["rollback", "repair", "all"])
def test_a_full_node_is_never_called_the_single_sequencer(tag: str) -> None:
    run = Discovery(tag, hosts_with(node_1={"mode": "follower", "membership": {}}))
    assert (run.chain["state"], run.chain["outdated"]) == ("committed", None)


def test_repair_plans_no_migration() -> None:
    run = Discovery("repair", hosts_with(3, node_1=SNAPSHOT, node_2=BLANK, node_3=BLANK), evnode_client_proxy=True)
    assert (run.chain["joining"], run.chain["starting"], run.chain["down"]) == ([], [], ["node-2", "node-3"])
    assert "starts no node and no migration" in run.decide("check_repair")["lines"][0]


def test_repair_starts_members_but_changes_no_membership() -> None:
    hosts = {**hosts_with(5, node_4=BLANK, node_5=BLANK), **hosts_with(3, node_2=STOPPED)}
    run = Discovery("repair", hosts)
    assert (run.chain["outage"], run.chain["old"], run.chain["joining"]) == (True, None, [])
    assert "To change the members to those of the inventory, run ansible-playbook" in run.decide("check_repair")["msg"]


def test_repair_names_the_replacement_of_a_blank_host() -> None:
    lines = Discovery("repair", hosts_with(node_1=BLANK, node_4=None)).decide("check_repair")["lines"]
    assert [line.partition(" -e ")[2] for line in lines] == ["", "evnode_wiped=node-1"]


@pytest.mark.parametrize(("first", "is_refused"), [(None, True), ({}, False)])
def test_repair_changes_the_watch_port_only_with_all_members(first: t.Any, is_refused: bool) -> None:
    profile = cluster(5)["node-1"]["discovery_self"]["sequencer"]
    hosts = {
        name: member(installed={**complete(InstalledSettings, {"watch_port": 9310}), "has_services": True}, **profile)
        for name in cluster(5)
    }
    run = Discovery("repair", {**hosts, **({"node-4": UNREACHABLE} if first is None else {})}, evnode_watch_port=9400)
    assert ("evnode_watch_port: 9400, which all members" in run.decide("check_repair").get("msg", "")) == is_refused


def test_repair_touches_no_running_node_while_a_host_is_down() -> None:
    run = Discovery(
        "repair", hosts_with(node_1=None, node_2=STOPPED, node_3={"enabled": False}, node_4={"mode": "lost"})
    )
    assert (run.chain["outage"], run.chain["starting"]) == (True, ["node-2"])


@pytest.mark.parametrize(("approved", "first"), [("none", True), ("", False)])
def test_stopped_members_start_before_an_approval_can_refuse_the_run(approved: str, first: bool) -> None:
    assert Discovery("all", hosts_with(node_2=STOPPED), evnode_approved_plan=approved).chain["outage"] is first
