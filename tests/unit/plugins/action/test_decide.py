# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions that a run makes across all members, from the variables that its tasks have registered."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

import pytest
import yaml
from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase
from jinja2 import ChainableUndefined
from jinja2.nativetypes import NativeEnvironment

from ansible_collections.evnode.sequencer_ha.plugins.action import decide, host_info
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan import approval
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.rules import RULES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.specs import specs
from tests.unit.plugins.typed_facts import complete_variables

ROOT = Path(__file__).parents[4]

NAMES = ["node-1", "node-2", "node-3"]
GROUPS = {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1], "evnode_joiners": NAMES[1:]}
PROFILE = {"mode": "single", "home": "/srv/chain", "user": "chain", "group": "chain", "cluster": 0}
MEMBERSHIP = {name: f"10.0.0.{name[-1]}:5001" for name in NAMES}
RAFT = {**PROFILE, "mode": "raft", "cluster": 1, "membership": MEMBERSHIP}
CHAIN = {"joining": [], "cluster": {"quorum": 2}}


def action(plugin: t.Any, arguments: dict[str, t.Any]) -> ActionBase:
    task = mock.Mock(args=arguments, tags=[], async_val=0, action="x", check_mode=False, diff=False)
    connection = mock.Mock()
    connection._shell.tmpdir = "/nowhere"
    instance: ActionBase = plugin.ActionModule(
        task=task,
        connection=connection,
        play_context=mock.Mock(check_mode=False),
        loader=mock.Mock(),
        templar=mock.Mock(),
        shared_loader_obj=mock.Mock(),
    )
    instance._execute_module = mock.Mock(side_effect=AssertionError("no host may be contacted"))
    return instance


def arguments(tasks: t.Any) -> Iterator[dict[str, t.Any]]:
    """Yield what tasks pass to the module decide."""
    for task in tasks if isinstance(tasks, list) else []:
        if "evnode.sequencer_ha.decide" in task:
            yield task["evnode.sequencer_ha.decide"]
        for block in ("block", "rescue", "always"):
            yield from arguments(task.get(block))


ARGUMENTS = {
    given["about"]: given
    for path in [*sorted((ROOT / "roles").glob("*/tasks/*.yml")), ROOT / "roles/restart/tasks/gate.yml"]
    for given in arguments(yaml.safe_load(path.read_text(encoding="utf-8")))
}
"""The arguments of the last task that requests each decision. For `peers_in_sync`, the rolling restart's."""


def run_decision(about: str, hosts: dict[str, dict[str, t.Any]], **variables: t.Any) -> dict[str, t.Any]:
    """Run a decision for hosts that have these variables, in addition to their addresses."""
    names = variables.get("groups", GROUPS)["evnode_members"]
    hostvars = {name: {"ansible_host": f"10.0.0.{name[-1]}", **hosts.get(name, {})} for name in names}
    given = {"groups": GROUPS, "hostvars": hostvars, "ansible_run_tags": ["all"], "ansible_skip_tags": [], **variables}
    passed = {"about": about, **ARGUMENTS.get(about, {})}
    native = NativeEnvironment(undefined=ChainableUndefined)  # as Ansible's own templates
    passed["values"] = {
        name: native.from_string(text).render(variables) for name, text in passed.get("values", {}).items()
    }
    result: dict[str, t.Any] = action(decide, passed).run(task_vars=complete_variables(given))
    assert result["changed"] is False or result["failed"]
    return result


def members(count: int) -> dict[str, list[str]]:
    """Return the groups of an inventory with this many members."""
    names = [f"node-{number}" for number in range(1, count + 1)]
    return {"evnode_members": names, "evnode_sequencer": names[:1], "evnode_joiners": names[1:]}


def discovered_hosts(**profiles: dict[str, t.Any]) -> dict[str, dict[str, t.Any]]:
    return {name.replace("_", "-"): {"discovery_self": {"sequencer": profile}} for name, profile in profiles.items()}


def test_unknown_decision_or_missing_input_is_refused() -> None:
    with pytest.raises(AnsibleError, match="value of about must be one of"):
        run_decision("everything", {})
    hosts = discovered_hosts(node_1=PROFILE, node_2={}, node_3={})
    assert "no member has preflight_host, preflight_rtt." in preflight(hosts)["msg"]
    assert "no member has discovery_chain" in run_decision("plan_run", hosts)["msg"]


def test_a_chain_with_one_sequencer_gets_its_first_cluster() -> None:
    chain = run_decision(
        "describe_chain", discovered_hosts(node_1=PROFILE, node_2={"mode": "absent"}, node_3={"mode": "absent"})
    )
    assert (chain["state"], chain["changes"], chain["joining"]) == ("single", True, ["node-2", "node-3"])
    instance = chain["cluster"]
    assert (instance["number"], instance["port"], instance["handover_port"], instance["raft_dir"]) == (
        1,
        5001,
        5002,
        "/srv/chain/raft",
    )
    assert instance["members"][1] == {
        "name": "node-2",
        "node_id": "node-2",
        "address": "10.0.0.2",
        "raft_address": "10.0.0.2:5001",
        "sequencer": False,
    }


def test_next_cluster_has_its_number_in_all_names() -> None:
    """A member of the old cluster that comes back therefore gets no votes."""
    back = {**PROFILE, "cluster": 1}
    instance = run_decision(
        "describe_chain", discovered_hosts(node_1=back, node_2={"mode": "follower"}, node_3={"mode": "follower"})
    )["cluster"]
    assert (instance["number"], instance["port"], instance["handover_port"]) == (2, 5002, 5001)
    assert instance["raft_dir"] == "/srv/chain/raft-2"
    assert [member["node_id"] for member in instance["members"]] == ["node-1-2", "node-2-2", "node-3-2"]


def test_complete_cluster_needs_no_change() -> None:
    chain = run_decision("describe_chain", discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT))
    assert (chain["state"], chain["joining"], chain["raft_members"], chain["old"]) == ("cluster", [], NAMES, None)
    assert chain["cluster"]["number"] == 1


def test_new_machine_under_an_old_name_requires_a_new_cluster() -> None:
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3={"mode": "absent"})
    chain = run_decision("describe_chain", hosts)
    assert (chain["state"], chain["joining"]) == ("regroup", ["node-3"])
    assert (chain["old"]["number"], chain["cluster"]["number"]) == (1, 2)
    # A read-only run sees the cluster as it is, and a plan shows what a run without tags would do.
    assert run_decision("describe_chain", hosts, ansible_run_tags=["status"])["state"] == "committed"
    assert run_decision("describe_chain", hosts, ansible_run_tags=["preflight", "plan"])["state"] == "regroup"


def test_wiped_host_replaces_its_old_member() -> None:
    for left in ("absent", "follower"):
        hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3={"mode": left})
        chain = run_decision("describe_chain", {name: {**own, "evnode_wiped": "node-3"} for name, own in hosts.items()})
        assert (chain["state"], chain["joining"], chain["cluster"]["number"]) == ("replace", ["node-3"], 1)
        wiped = {name: {**own, "evnode_wiped": "node-3"} for name, own in hosts.items()}
        assert run_decision("describe_chain", wiped, ansible_run_tags=["preflight", "plan"])["state"] == "replace"


@pytest.mark.parametrize("handed_over", [True, False])
def test_evnode_wiped_is_refused_for_a_running_member(handed_over: bool) -> None:
    """The same command can be repeated once the new machine runs, because that took part in no handover."""
    runs = {"sequencer": {**RAFT, "active_state": "active", "handed_over": handed_over}}
    hosts = {name: {"discovery_self": runs, "evnode_wiped": "node-3"} for name in NAMES}
    for tags in (["all"], ["preflight", "plan"]):
        chain = run_decision("describe_chain", hosts, ansible_run_tags=tags)
        if handed_over:
            assert "is node-3, but that member is running in the cluster" in chain["msg"]
        else:
            assert chain["state"] == "cluster"
    assert run_decision("describe_chain", hosts, ansible_run_tags=["rollback"])["state"] == "cluster"


def test_only_stopped_or_disabled_members_are_started() -> None:
    runs = {**RAFT, "active_state": "active"}
    assert run_decision("describe_chain", discovered_hosts(node_1=runs, node_2=runs, node_3=runs))["starting"] == []
    stopped, disabled = {**runs, "active_state": "failed"}, {**runs, "enabled": False}
    assert run_decision("describe_chain", discovered_hosts(node_1=runs, node_2=stopped, node_3=disabled))[
        "starting"
    ] == [
        "node-2",
        "node-3",
    ]
    incomplete = discovered_hosts(node_1=runs, node_2=runs, node_3={"mode": "follower", "active_state": "active"})
    assert run_decision("describe_chain", incomplete)["starting"] == NAMES
    assert run_decision("describe_chain", discovered_hosts(node_1=PROFILE, node_2={}, node_3={}))["starting"] == []


def test_raft_firewall_is_updated_only_on_active_members_that_differ() -> None:
    """Each member accepts the source addresses of the others. Those of an unreachable member are unknown."""
    connects = {name: {other: [f"10.0.0.{name[-1]}"] for other in NAMES if other != name} for name in NAMES}
    accepts = {name: {other: [f"10.0.0.{other[-1]}"] for other in NAMES if other != name} for name in NAMES}

    def compared(**changed: t.Any) -> t.Any:
        hosts = {
            name: {"raft_ports_read": {"is_member": True, "addresses": connects[name], "accepted": accepts[name]}}
            for name in NAMES
        }
        return run_decision("raft_ports", {**hosts, **{name.replace("_", "-"): host for name, host in changed.items()}})

    assert compared() == {"differ": [], "addresses": accepts, "about": "raft_ports", "changed": False}
    open_to_all = {"raft_ports_read": {"is_member": True, "addresses": connects["node-2"], "accepted": {}}}
    assert compared(node_2=open_to_all)["differ"] == ["node-2"]
    no_member = {"raft_ports_read": {**open_to_all["raft_ports_read"], "is_member": False}}
    assert compared(node_2=no_member)["differ"] == []
    silent = compared(node_2=open_to_all, node_3={"raft_ports_read": {"unreachable": True}})
    assert silent["differ"] == ["node-2"]
    assert silent["addresses"]["node-1"] == {"node-2": ["10.0.0.2"], "node-3": []}
    changed_value = {
        "raft_ports_read": {"is_member": True, "addresses": {**connects["node-2"], "node-1": ["10.0.0.9"]}}
    }
    changed_value["raft_ports_read"]["accepted"] = accepts["node-2"]
    assert compared(node_2=changed_value)["differ"] == ["node-1"]


@pytest.mark.parametrize(("seed", "height"), [("copy", 1), ("auto", 1_000_000)])
def test_preparing_never_stops_the_sequencer_for_a_copy(seed: str, height: int) -> None:
    hosts = discovered_hosts(node_1={**PROFILE, "node": {"height": height}}, node_2={"mode": "follower"}, node_3={})
    chosen = {name: {**own, "evnode_seed": seed} for name, own in hosts.items()}
    assert run_decision("describe_chain", chosen)["seed"] == "copy"
    assert "never stops the sequencer" in run_decision("describe_chain", chosen, ansible_run_tags=["prepare"])["msg"]
    elsewhere = {name: {**own, "evnode_seed_from": "node-2"} for name, own in chosen.items()}
    assert run_decision("describe_chain", elsewhere, ansible_run_tags=["prepare"])["seed"] == "copy"


@pytest.mark.parametrize(
    ("count", "height", "chosen", "expected"),
    [
        (5, 1_000_000, {}, ("copy", "node-4")),
        (5, 1_000, {}, ("follow", "node-4")),
        (5, 1_000_000, {"evnode_seed": "follow"}, ("follow", "node-4")),
        (5, 1_000_000, {"evnode_seed_from": "node-3"}, ("copy", "node-3")),
        # Stopping a follower would cost the quorum.
        (3, 1_000_000, {}, ("follow", "node-1")),
        (3, 1_000_000, {"evnode_seed_from": "node-2"}, ("copy", "node-2")),
    ],
)
def test_new_member_copies_from_a_follower_that_can_be_stopped(
    count: int, height: int, chosen: dict[str, str], expected: tuple[str, str]
) -> None:
    """The last host was lost, and node-2 is the leader."""
    names = members(count)["evnode_members"]
    runs = {
        name: {**RAFT, "active_state": "active", "node": {"height": height, "leads": name == "node-2"}}
        for name in names
    }
    membership = {name: f"10.0.0.{number}:5001" for number, name in enumerate(names, 1)}
    profiles = {name: {**profile, "membership": membership} for name, profile in runs.items()}
    profiles[names[-1]] = {"mode": "absent"}
    settings = {"evnode_wiped": names[-1], **chosen}
    hosts = {name: {"discovery_self": {"sequencer": profile}, **settings} for name, profile in profiles.items()}
    chain = run_decision("describe_chain", hosts, groups=members(count))
    assert chain["state"] == "replace", chain
    assert (chain["seed"], chain["seed_from"]) == expected


def test_auto_stops_no_member_of_a_running_cluster() -> None:
    long_chain = {**RAFT, "node": {"height": 1_000_000}}
    hosts = {
        name: {**own, "evnode_seed": "auto"}
        for name, own in discovered_hosts(node_1=long_chain, node_2=RAFT, node_3={"mode": "absent"}).items()
    }
    assert run_decision("describe_chain", hosts)["seed"] == "follow"
    elsewhere = {name: {**own, "evnode_seed_from": "node-2"} for name, own in hosts.items()}
    assert run_decision("describe_chain", elsewhere)["seed"] == "copy"


def read_twice(before: int = 1200, **now: t.Any) -> dict[str, t.Any]:
    """Return two readings of a member's progress: the first with this Raft index, and the second a moment later."""
    status = {"raft": True, "raft_index": before, "height": 400, "execution": {"height": 400}}
    return {"verification_reference": {"status": status}, "verification_current": {"status": {**status, **now}}}


@pytest.mark.parametrize(
    ("second", "in_sync_members"),
    [
        (read_twice(84, raft_index=93), ["node-1", "node-2"]),
        (read_twice(84, raft_index=89), None),
        ({}, None),
        (read_twice(90, raft_index=93, raft=False), None),
    ],
    ids=["level", "it lags", "it is away", "it only follows"],
)
def test_blank_member_joins_only_if_a_quorum_is_in_sync(second: t.Any, in_sync_members: t.Any) -> None:
    hosts = {"node-1": read_twice(90, raft_index=93), "node-2": second}
    decision = run_decision("check_replacement", hosts, discovery_chain={**CHAIN, "joining": ["node-3"]})
    assert decision.get("in_sync") == in_sync_members
    if in_sync_members is None:
        assert "2 other members must have the complete Raft log" in decision["msg"]
        assert "Not in sync: node-2 (" in decision["msg"] and "node-3 was not started" in decision["msg"]


def test_members_of_a_fast_chain_are_in_sync_although_queried_in_turn() -> None:
    """Thirty entries per second, and one second between querying the first member and the last."""
    hosts = {
        name: read_twice(index, raft_index=index + 30, leader=name == "node-1")
        for name, index in zip(NAMES, (1000, 1009, 1030), strict=True)
    }
    assert run_decision("require_spare_member", hosts, discovery_chain=CHAIN)["in_sync"] == NAMES
    hosts["node-3"]["verification_current"]["status"]["raft_index"] = 1029
    refused = run_decision("require_spare_member", hosts, discovery_chain=CHAIN)["msg"]
    assert "2 of 3). Not in sync: node-3 (Raft index 1029 of 1030). Nothing was changed" in refused


@pytest.mark.parametrize(
    ("change", "lag"),
    [
        ({"height": 396}, None),
        ({"height": 200}, "height 200 of 400"),
        ({"execution": {"height": 200}}, "execution client at height 200 of 400"),
        ({"execution": None, "reasons": {"execution": "no answer"}}, "execution client does not respond"),
    ],
    ids=["level", "its node lags", "its client lags", "its client is silent"],
)
def test_member_is_in_sync_only_if_node_and_client_are(change: t.Any, lag: str | None) -> None:
    """ev-node elects members by their Raft log, even those that cannot produce the next block."""
    hosts = {"node-1": read_twice(leader=True), "node-2": read_twice(), "node-3": read_twice(**change)}
    decision = run_decision("require_spare_member", hosts, discovery_chain=CHAIN)
    assert (lag is None) == ("in_sync" in decision)
    assert lag is None or f"2 of 3). Not in sync: node-3 ({lag}). Nothing was changed" in decision["msg"]


@pytest.mark.parametrize(
    ("member", "raft", "refused"),
    [("node-1", True, True), ("node-1", None, False), ("node-3", True, False)],
    ids=["another one lags", "it is down itself", "it is the one that lags"],
)
def test_member_restarts_only_while_all_others_are_in_sync(member: str, raft: bool | None, refused: bool) -> None:
    hosts = {"node-1": read_twice(raft=raft), "node-2": read_twice(), "node-3": read_twice(height=200)}
    decision = run_decision("require_peers_in_sync", hosts, discovery_chain=CHAIN, restart_member=member)
    assert decision.get("failed", False) is refused
    assert not refused or "Not in sync: node-3 (height 200 of 400)" in decision["msg"]
    assert not refused or decision["msg"].startswith("node-1 was not restarted")


@pytest.mark.parametrize(
    ("successor", "lagging", "allowed"),
    [
        ("node-2", [], True),
        ("node-2", ["node-2"], False),
        ("node-2", ["node-3"], False),
        ("node-2", ["node-1"], True),
        ("node-1", ["node-2", "node-3"], True),
    ],
    ids=["all are level", "it lags itself", "no quorum without the leader", "the leader lags", "it leads already"],
)
def test_leadership_is_transferred_only_to_a_member_that_can_produce(
    successor: str, lagging: list[str], allowed: bool
) -> None:
    hosts = {
        name: {
            "evnode_leader": successor,
            **read_twice(leader=name == "node-1", height=200 if name in lagging else 400),
        }
        for name in NAMES
    }
    decision = run_decision("check_leadership_transfer", hosts, discovery_chain=CHAIN)
    assert (decision.get("leader"), decision.get("successor")) == (("node-1", successor) if allowed else (None, None))
    assert allowed or f"Not in sync: {lagging[0]} (height 200 of 400). node-1 still leads" in decision["msg"]


@pytest.mark.parametrize(
    ("leaders", "refusal"),
    [(["node-2"], None), ([], "none"), (["node-1", "node-3"], "node-1, node-3")],
    ids=["one", "none", "two"],
)
def test_drill_requires_exactly_one_leader(leaders: list[str], refusal: str | None) -> None:
    hosts = {name: read_twice(leader=name in leaders) for name in NAMES}
    decision = run_decision("require_spare_member", hosts, discovery_chain=CHAIN)
    assert decision.get("leader") == (None if refusal else leaders[0])
    assert refusal is None or re.search(rf"one leader \(leaders: {refusal}\).* Nothing was changed", decision["msg"])


def drill_decision(first_read: int = 95, heartbeat_ms: float = 350) -> dict[str, t.Any]:
    """Ten blocks per second. The leader failed after block 100."""
    headers = {
        str(height): {"time_ns": height * 10**8 + (height > 100) * 14 * 10**8} for height in range(first_read, 200)
    }
    known = {
        "discovery_self": {"sequencer": {"heartbeat_ms": heartbeat_ms}},
        "verification_current": {"status": {"height": 100, "leader": True}},
        "drill_after": {"status": {"headers": headers, "leader": True}},
    }
    return run_decision("measure_drill", {"node-1": known}, drill_kind="stopped", discovery_chain={"sequencer": RAFT})


@pytest.mark.parametrize(("first_read", "downtime"), [(95, 1.5), (101, None)], ids=["all", "too few"])
def test_a_drill_reads_all_blocks_since_the_fault(first_read: int, downtime: float | None) -> None:
    decision = drill_decision(first_read)
    assert decision.get("longest_s") == downtime
    assert downtime or "the last block before the fault is 100" in decision["msg"]


def test_drill_reports_the_election_delay_and_how_to_shorten_it() -> None:
    cause = "for an unresponsive leader before they started an election."
    assert drill_decision()["lines"][-1] == f"Followers waited 0.35 to 0.7 s {cause}"
    assert drill_decision(heartbeat_ms=2000)["lines"][-1] == (
        f"Followers waited 2 to 4 s {cause} To shorten this to 0.7 to 1.4 s, run {typed_command('repair')}"
    )


def test_quorum_cannot_be_removed() -> None:
    five = {**RAFT, "membership": {f"node-{number}": f"10.0.0.{number}:5001" for number in (1, 6, 7, 8, 9)}}
    refused = run_decision(
        "describe_chain", discovered_hosts(node_1=five, node_2={"mode": "absent"}, node_3={"mode": "absent"})
    )
    assert refused["failed"] and "Cannot change the members of the cluster: node-6, node-7, node-8" in refused["msg"]


@pytest.mark.parametrize(
    "tags",
    [{"ansible_run_tags": ["cutover"]}, {"ansible_skip_tags": ["preflight"]}, {"ansible_skip_tags": ["prepare"]}],
    ids=["cutover alone", "preflight skipped", "preparation skipped"],
)
@pytest.mark.parametrize("count", [1, 2, 4])
def test_cutover_refuses_an_invalid_member_count(tags: dict[str, t.Any], count: int) -> None:
    groups = members(count)
    hosts = discovered_hosts(node_1=PROFILE, node_2={}, node_3={}, node_4={})
    refused = run_decision("describe_chain", hosts, groups=groups, **tags)
    assert refused["failed"] and f"odd number of members, at least 3, but the inventory has {count}" in refused["msg"]
    # Preflight reports it together with its other findings.
    assert run_decision("describe_chain", hosts, groups=groups)["state"] == "single"


def test_membership_change_refuses_an_invalid_member_count() -> None:
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT, node_4={"mode": "absent"})
    refused = run_decision("describe_chain", hosts, groups=members(4), ansible_run_tags=["cutover"])
    assert refused["failed"] and "odd number of members, at least 3, but the inventory has 4" in refused["msg"]
    assert run_decision("describe_chain", hosts, groups=members(4), ansible_run_tags=["status"])["state"] == "committed"


@pytest.mark.parametrize("tag", ["status", "cutover", "restart", "rollback"])
def test_existing_cluster_of_four_can_be_operated(tag: str) -> None:
    names = [f"node-{number}" for number in range(1, 5)]
    raft = {**RAFT, "membership": {name: f"10.0.0.{name[-1]}:5001" for name in names}}
    hosts = {name: {"discovery_self": {"sequencer": raft}} for name in names}
    assert run_decision("describe_chain", hosts, groups=members(4), ansible_run_tags=[tag])["state"] == "cluster"


def test_chain_settings_must_be_equal_on_all_members() -> None:
    hosts = discovered_hosts(node_1=PROFILE, node_2={}, node_3={})
    hosts["node-1"]["evnode_seed"] = "follow"  # the same as the default
    assert run_decision("describe_chain", hosts)["state"] == "single"
    hosts["node-3"] |= {"evnode_seed": "copy", "evnode_config_overrides": {"da.auth_token": "may differ"}}
    message = run_decision("describe_chain", hosts)["msg"]
    assert 'evnode_seed is "copy" on node-3 and "follow" on node-1.' in message
    assert "evnode_config_overrides" not in message


def test_unreadable_members_are_reported_together() -> None:
    hosts = discovered_hosts(node_1=PROFILE)
    hosts["node-2"] = {"discovery_self": {"unreachable": True, "msg": "no route"}}
    hosts["node-3"] = {"discovery_self": {"msg": "No space left"}}
    message = run_decision("describe_chain", hosts, ansible_run_tags=["config"])["msg"]
    assert "node-2: was unreachable: no route; node-3: No space left" in message
    hosts["node-3"] = {"discovery_self": {"msg": "Missing sudo password"}}
    # Preflight has a check result for each of them.
    assert run_decision("describe_chain", hosts)["state"] == "single"
    assert "Missing sudo password" in run_decision("describe_chain", hosts, ansible_skip_tags=["preflight"])["msg"]


@pytest.mark.parametrize(
    ("address", "overrides", "found"),
    [
        ("http://10.0.0.9:7980", {}, [("10.0.0.9", 7980)]),
        ("https://da.example", {}, [("da.example", 443)]),
        ("da.example:26658", {}, [("da.example", 26658)]),
        ("http://[fd00::9]:26658/path", {}, [("fd00::9", 26658)]),
        ("http://10.0.0.9:7980", {"da.address": "http://10.0.0.8:7981"}, [("10.0.0.8", 7981)]),
        ("da.example", {}, []),
        ("http://da.example:port", {}, []),
        ("", {}, []),
    ],
)
def test_da_endpoint_is_parsed_from_the_address(
    address: str, overrides: dict[str, str], found: list[tuple[str, int]]
) -> None:
    hosts = discovered_hosts(node_1={**PROFILE, "effective": {"da.address": {"value": address, "origin": "yaml"}}})
    for name in NAMES:
        hosts.setdefault(name, {})["evnode_config_overrides"] = overrides
    endpoints = run_decision("describe_chain", hosts)["endpoints"]["node-2"]
    assert [(end["address"], end["port"]) for end in endpoints] == found


def chain_of(hosts: dict[str, dict[str, t.Any]]) -> dict[str, t.Any]:
    return {"discovery_chain": run_decision("describe_chain", hosts)}


def preflight(hosts: dict[str, dict[str, t.Any]]) -> dict[str, t.Any]:
    return run_decision("preflight", hosts, **chain_of(hosts))


@pytest.fixture
def preflight_hosts() -> dict[str, dict[str, t.Any]]:
    """Members that preflight has read, without any connection measurements."""
    measured = {"preflight_host": {"host": {"clock": {}}}, "preflight_rtt": {"rtt": [], "ports": []}}
    return {name: {**own, **measured} for name, own in discovered_hosts(node_1=PROFILE, node_2={}, node_3={}).items()}


@pytest.mark.parametrize("tag", ["restart", "lead", "drill", "verify"])
def test_cluster_action_on_a_single_sequencer_does_not_suggest_migrating(tag: str) -> None:
    hosts = discovered_hosts(node_1=PROFILE, node_2={"mode": "absent"}, node_3={"mode": "absent"})
    refused = run_decision("describe_chain", hosts, ansible_run_tags=[tag])["msg"]
    assert refused.startswith(f"The action {tag} needs a cluster, but node-1 runs as a single sequencer. Nothing")
    assert typed_command() not in refused.replace(typed_command("status"), "")
    for tags in (["status"], ["cutover", "verify"], ["status", "verify"]):
        assert run_decision("describe_chain", hosts, ansible_run_tags=tags)["state"] == "single"


REFUSED = "ssh: connect to host 10.0.0.2 port 22: Connection refused"
NOT_SENT = 'Data could not be sent to remote host "10.0.0.2". Make sure this host can be reached over ssh:'


@pytest.mark.parametrize(
    ("result", "reason"),
    [
        ({"failed": True, "msg": "can't start new thread"}, "can't start new thread"),
        ({"unreachable": True, "msg": f"Task failed: {NOT_SENT} {REFUSED}"}, f"was unreachable: {REFUSED}"),
        ({"unreachable": True, "msg": "timed out"}, "was unreachable: timed out"),
        (None, "returned no result"),
    ],
)
def test_unmeasured_connections_stop_a_run(preflight_hosts: t.Any, result: t.Any, reason: str) -> None:
    preflight_hosts["node-2"]["preflight_rtt"] = result
    found = preflight(preflight_hosts)
    unread = [verdict for verdict in found["verdicts"] if verdict["id"] == "network-unread"]
    assert [(verdict["member"], verdict["found"]) for verdict in unread] == [("node-2", reason)]
    assert found["blocked"]


def test_all_members_unreachable_is_reported_without_network_errors() -> None:
    hosts: dict[str, t.Any] = {name: {"discovery_self": {"unreachable": True, "msg": "no route"}} for name in NAMES}
    verdicts = preflight(hosts)["verdicts"]
    assert [verdict["member"] for verdict in verdicts if verdict["id"] == "unreachable"] == [", ".join(NAMES)]
    assert not [verdict for verdict in verdicts if verdict["id"] == "network-unread"]


def test_preflight_reports_unknown_settings(preflight_hosts: t.Any) -> None:
    preflight_hosts["node-1"].update(evnode_colour=2, evnode_seed="follow", evnode_summary="told by an earlier job")
    preflight_hosts["node-2"].update(
        {"evnode_wipd": "node-2", "EVNODE-RAFT-PORT": 5003, "ev_node_service": "x", "evn": 1}
    )
    found = preflight(preflight_hosts)
    assert {verdict["found"] for verdict in found["verdicts"] if verdict["id"] == "unknown-setting"} == {
        "evnode_colour",
        "evnode_wipd (did you mean evnode_wiped?)",
        "EVNODE-RAFT-PORT (did you mean evnode_raft_port?)",
        "ev_node_service (did you mean evnode_service?)",
    }
    assert found["blocked"] and found["table"].startswith("ERROR")


def test_the_defaults_of_all_settings_pass(preflight_hosts: t.Any) -> None:
    reported = {verdict["id"] for verdict in preflight(preflight_hosts)["verdicts"]}
    assert not reported & {"setting-range", "raft-port-range", "port-used-twice", "config-override", "unknown-setting"}


def test_only_ports_opened_for_the_probe_must_be_reachable(preflight_hosts: t.Any) -> None:
    refused = {"peer": "node-2", "address": "10.0.0.2", "port": 5001, "state": "refused", "reason": "refused"}
    preflight_hosts["node-1"]["preflight_rtt"] = {"rtt": [], "ports": [refused]}
    for opened, expected in (([5001], 1), ([], 0)):
        preflight_hosts["node-2"]["preflight_listener"] = {"opened": opened}
        found = preflight(preflight_hosts)["verdicts"]
        assert len([verdict for verdict in found if verdict["id"] == "port-filtered"]) == expected


@pytest.mark.parametrize(
    ("settings", "listed"),
    [
        ({}, "none, all have their defaults"),
        (
            {
                "evnode_config_overrides": {"da.auth_token": "hush", "node.block_time": "2s"},
                "evnode_extra_peers": ["/ip4/127.0.0.1/tcp/1", "/ip4/127.0.0.1/tcp/2"],
                "evnode_node_id": "one",
                "evnode_program": "https://me:hush@host/evnode",
                "evnode_raft_port": "5010",
            },
            "evnode_config_overrides (da.auth_token, node.block_time), evnode_extra_peers (2), "
            "evnode_program https://<hidden>@host/<hidden>, evnode_raft_port 5010",
        ),
    ],
    ids=["a settings file that Ansible does not read", "some"],
)
def test_a_plan_lists_the_settings_that_it_has_read(settings: dict[str, t.Any], listed: str) -> None:
    hosts = {name: {**own, **settings} for name, own in discovered_hosts(node_1=PROFILE, node_2={}, node_3={}).items()}
    assert run_decision("plan_run", hosts, **chain_of(hosts))["settings"] == f"Your settings: {listed}."


OTHER = {
    "bool": lambda default: not default,
    "dict": lambda _default: {"node.block_time": "2s"},
    "float": lambda default: default + 1,
    "int": lambda default: default + 100,
    "list": lambda _default: ["80"],
    "raw": lambda _default: "encrypted",
    "str": lambda _default: "other",
}


@pytest.mark.parametrize("setting", sorted(RULES.keys() - {"evnode_approved_plan"}))
def test_fingerprint_covers_every_setting_that_changes_a_run(setting: str) -> None:
    hosts = discovered_hosts(node_1={**PROFILE, "unit": "chain", "block_time_s": 1.0}, node_2={}, node_3={})
    first = run_decision("plan_run", hosts, **chain_of(hosts))["fingerprint"]
    other = {"evnode_seed": "copy", "evnode_seed_from": "node-2"}.get(setting)
    other = other or OTHER[specs()[setting]["type"]](specs()[setting].get("default"))
    changed = {name: {**variables, setting: other} for name, variables in hosts.items()}
    changed_value = run_decision("plan_run", changed, **chain_of(changed))["fingerprint"]
    own_facts = setting in ("evnode_address", "evnode_node_id")  # the members' names and addresses are in it too
    own_facts |= setting in ("evnode_client_proxy", "evnode_proxy_ports", "evnode_rpc_port")  # only with the proxy
    assert (changed_value != first) is (bool(RULES[setting].planned) or own_facts)
    if changed_value != first:
        refused = {name: {**variables, "evnode_approved_plan": first} for name, variables in changed.items()}
        for about in ("plan_run", "check_start"):
            assert "Nothing was changed" in run_decision(about, refused, **chain_of(refused))["msg"]


@pytest.mark.parametrize(("unit", "bytes_to_copy"), [("reth", 3 + 40), ("", 3)])
def test_plan_counts_the_data_of_a_copied_client(
    preflight_hosts: t.Any, monkeypatch: pytest.MonkeyPatch, unit: str, bytes_to_copy: int
) -> None:
    options: list[t.Any] = []
    plan = approval.build_plan
    monkeypatch.setattr(approval, "build_plan", lambda *given: options.append(given[2]) or plan(*given))
    host = {"clock": {}, "store_bytes": 5, "checkpoint_bytes": 3, "client": {"bytes": 60, "checkpoint_bytes": 40}}
    preflight_hosts["node-1"]["preflight_host"] = {"host": host}
    execution = {"eth_url": "http://127.0.0.1:8545", "engine_url": "http://127.0.0.1:8551"}
    preflight_hosts["node-1"]["discovery_self"] = {"sequencer": {**PROFILE, "execution": execution}}
    chosen = {"evnode_seed": "copy", "evnode_execution_service": unit}
    hosts = {name: {**own, **chosen} for name, own in preflight_hosts.items()}
    run_decision("plan_run", hosts, **chain_of(hosts))
    assert options[0]["checkpoint_bytes"] == bytes_to_copy
    assert options[0]["client_bytes"] == (60 if unit else None)


def test_every_setting_has_rules() -> None:
    assert sorted(RULES) == sorted(specs())


@pytest.mark.parametrize("about", ["plan_run", "check_start"])
def test_there_is_no_plan_for_a_unit_without_a_node(about: str) -> None:
    problem = {"id": "unit-missing", "found": "systemd knows no unit evnode.service", "remedy": ""}
    hosts = discovered_hosts(node_1={**PROFILE, "mode": "absent", "problems": [problem]}, node_2={}, node_3={})
    assert "unit: systemd knows no unit evnode.service" in run_decision(about, hosts, **chain_of(hosts))["msg"]


def status(height: int, **more: t.Any) -> dict[str, t.Any]:
    headers = {
        str(at): {"hash": f"h{at}", "parent": f"h{at - 1}", "time_ns": at, "header_digest": f"d{at}"}
        for at in range(1, height + 1)
    }
    return {
        "height": height,
        "raft": True,
        "raft_index": 9,
        "leader": False,
        "headers": headers,
        "reasons": {},
        "read_at": 9.0,
        **more,
    }


def verified(height: int, *, earlier: int | None = 5, receipt: t.Any = None, **more: t.Any) -> dict[str, t.Any]:
    return {
        "verification_status": {
            "status": status(height, **more), "earlier": {"height": earlier}, "receipt": receipt or {}
        }
    }  # fmt: skip


def test_verify_checks_continuity_and_reports_the_producer() -> None:
    hosts = {name: verified(6) for name in NAMES}
    hosts["node-1"] = verified(6, leader=True, receipt={"n": 5, "hash": "h5"})
    found = run_decision("verify_cluster", hosts)
    assert found["passed"] is True, found["table"]
    assert found["producing"].startswith("The cluster is producing blocks: node-1 is the leader")
    hosts["node-1"] = verified(6, leader=True, receipt={"n": 5, "hash": "x5"})
    assert run_decision("verify_cluster", hosts)["passed"] is False
    hosts["node-3"] = {"verification_status": {"unreachable": True, "msg": "gone"}}
    silent = [
        verdict for verdict in run_decision("verify_cluster", hosts)["verdicts"] if verdict["id"] == "member-silent"
    ]
    assert [(verdict["member"], verdict["found"]) for verdict in silent] == [("node-3", "gone")]


@pytest.mark.parametrize(
    ("interval_s", "earlier", "passes"),
    [(1.0, 6, False), (60.0, 6, True), (1.0, 5, True), (1.0, None, True)],
    ids=["stands still", "a lazy chain", "goes on", "was not up at the first look"],
)
def test_verify_fails_if_the_leader_produces_no_block(interval_s: float, earlier: int | None, passes: bool) -> None:
    """All members agree on the last block, which was produced a minute ago."""
    hosts = {name: verified(6, earlier=earlier, leader=name == "node-2", read_at=60.0) for name in NAMES}
    found = run_decision("verify_cluster", hosts, discovery_chain={"sequencer": {"longest_interval_s": interval_s}})
    assert found["passed"] is passes, found["table"]
    stalled = [verdict["member"] for verdict in found["verdicts"] if verdict["id"] == "no-block"]
    assert stalled == ([] if passes else ["node-2"])


def test_summary_for_later_jobs_includes_the_downtime() -> None:
    hosts = {name: verified(6, leader=name == "node-1") for name in NAMES}
    handover = {"short": "Downtime: 2.0 s after block 5."}
    for outcome in ({}, {"raft_bootstrap_outcome": handover}):
        found = run_decision("verify_cluster", hosts, **outcome)
        summary = " ".join([found["producing"], *([handover["short"]] if outcome else [])])
        assert found["ansible_stats"]["data"]["evnode_summary"] == summary


def test_summary_for_later_jobs_escapes_control_characters() -> None:
    receipt = {"outcome": "aborted", "reason": "no way\x1b[2K\udce9"}
    hosts = {"node-1": {"handover_result": {"receipt": receipt}}}
    reported = run_decision("cutover_outcome", hosts, discovery_chain={"cluster": {"quorum": 2}})["ansible_stats"][
        "data"
    ]
    assert reported["evnode_summary"] == r"Aborted before the commit: no way\x1b[2K\xe9."


def test_membership_change_reports_both_downtimes() -> None:
    times = {"405": 0, "406": 25e8}
    receipt = {"outcome": "committed", "healthy": True, "n": 405, "hash": "aa", "block_time_ns": times}
    hosts = {name: {"handover_result": {"receipt": receipt}} for name in NAMES}
    rollback = {"pause_s": 17.7, "short": "Downtime: 17.7 s after block 389."}
    decision = run_decision(
        "cutover_outcome", hosts, discovery_chain={"cluster": {"quorum": 2}}, rollback_outcome=rollback
    )
    both = "Downtime: 17.7 s after block 389. Downtime: 2.5 s after block 405."
    assert decision["short"] == decision["ansible_stats"]["data"]["evnode_summary"] == both


def test_rollback_is_refused_if_an_unreachable_member_may_be_ahead() -> None:
    hosts = discovered_hosts(node_1=RAFT, node_2=RAFT, node_3=RAFT)
    chain = chain_of(hosts)
    for name in NAMES:
        hosts[name]["rollback_status"] = {"status": status(6), "receipt": {}}
    assert run_decision("check_rollback", hosts, **chain)["floor"] == 6
    hosts["node-3"]["rollback_status"] = {"unreachable": True, "msg": "gone"}
    assert re.fullmatch(
        r"Cannot roll back\..* Nothing was changed\..* -e evnode_rollback_lost=node-3",
        run_decision("check_rollback", hosts, **chain)["msg"],
    )
    # A cluster that this same run created has produced nothing that could be lost.
    assert run_decision("check_rollback", hosts, **chain, rollback_cause="failed_cutover")["floor"] == 6


def test_host_info_records_the_controllers_time() -> None:
    instance = action(host_info, {})
    instance._execute_module = mock.Mock(return_value={"host": {"clock": {"began": 1.0}}})
    clock = instance.run(task_vars={})["host"]["clock"]
    assert clock["controller_before"] <= clock["controller_after"]
    instance._execute_module = mock.Mock(return_value={"failed": True, "msg": "no"})
    assert instance.run(task_vars={})["msg"] == "no"


@pytest.mark.parametrize(("address", "expected"), [("10.0.0.4", {"node-4": "10.0.0.4:5001"}), ("10.0.0.3", {})])
def test_an_interrupted_removal_is_finished_unless_the_host_is_listed_again(address: str, expected: t.Any) -> None:
    hosts = discovered_hosts(node_1={**PROFILE, "cluster": 1}, node_2={}, node_3={})
    assert run_decision("describe_chain", hosts)["removals"] is None
    hosts["node-1"]["discovery_self"]["removals"] = {"cluster": {"number": 1}, "members": {"node-4": f"{address}:5001"}}
    assert run_decision("describe_chain", hosts)["removals"]["members"] == expected
    hosts["node-1"]["discovery_self"]["sequencer"]["cluster"] = 2
    assert run_decision("describe_chain", hosts)["removals"] is None, "that change was abandoned"
