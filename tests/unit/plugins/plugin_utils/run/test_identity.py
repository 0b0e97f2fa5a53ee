# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member is who its host says, whatever name, address or position the inventory gives it."""

from __future__ import annotations

import base64
import json
import re
import typing as t
from collections.abc import Mapping

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_writer import arguments_file
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan.fingerprints import current_fingerprint
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.actions import ACTIONS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.halt import read_halts
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.maintenance import in_maintenance
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.action.test_decide import PROFILE, RAFT, run_decision
from tests.unit.plugins.plugin_utils.health.test_health import UNREACHABLE, findings, node
from tests.unit.plugins.typed_facts import complete_variables

Variables = dict[str, t.Any]
Inventory = Mapping[str, Variables]

NAMES = ("node-1", "node-2", "node-3")
RENAMED = ("seq-c", "seq-b", "seq-a")
SWAPPED = ("node-1", "node-3", "node-2")
TAGS = sorted({*ACTIONS, "all", "plan", "preflight", "verify", "config"} - {"status", "repair", "adopt", "restore"})


def list_members(position: int, number: int) -> dict[str, str]:
    suffix = "" if number == 1 else f"-{number}"
    return {f"node-{each}{suffix}": f"10.0.0.{each}:{5001 + (number - 1) % 2}" for each in (position, 1, 2, 3)}


def host(position: int, *, number: int = 1, runs: bool = True, **profile: t.Any) -> Variables:
    """Return the variables of the host that has joined the cluster as node-<position>."""
    membership = list_members(position, number)
    identity = {"cluster": number, "node_id": next(iter(membership)), "membership": membership, **profile}
    mode = profile.get("mode", "raft")
    state = {"height": 520, "raft": True, "leader": position == 1, "raft_index": 526}
    if not runs:
        state = {"height": None, "unit_active": False}
    report = {"report": {"mode": mode, "runs": runs, "cluster": number, "log": 9, "recorded": {}, "obstacles": []}}
    return {
        "ansible_host": f"10.0.0.{position}",
        "discovery_self": {"sequencer": {**RAFT, "active_state": "active" if runs else "inactive", **identity}},
        "verification_health": node(mode, profile={**identity, "final": True}, **state),
        "recovery_recorded": report,
        "recovery_outage": report,
    }


def down(position: int) -> Variables:
    return {"ansible_host": f"10.0.0.{position}", "discovery_self": UNREACHABLE, "verification_health": UNREACHABLE}


def blank(position: int, mode: str = "absent") -> Variables:
    return {"ansible_host": f"10.0.0.{position}", "discovery_self": {"sequencer": {**PROFILE, "mode": mode}}}


def cluster(names: t.Sequence[str], **state: t.Any) -> dict[str, Variables]:
    return {name: host(position, **state) for position, name in enumerate(names, 1)}


def describe_run(hosts: Inventory, tag: str) -> Variables:
    first, *others = hosts
    groups = {"evnode_members": list(hosts), "evnode_sequencer": [first], "evnode_joiners": others}
    return {"groups": groups, "ansible_run_tags": [tag]}


def decide(about: str, hosts: Inventory, tag: str, **variables: t.Any) -> Variables:
    """Only the last decision of a run has the results of the health check."""
    unneeded = "discovery_self" if about == "summarize_run" else "verification_health"
    read = {name: {key: value for key, value in own.items() if key != unneeded} for name, own in hosts.items()}
    return run_decision(about, read, **{**describe_run(hosts, tag), **variables})


def after_discovery(about: str, hosts: Inventory, tag: str = "repair") -> Variables:
    return decide(about, hosts, tag, discovery_chain=decide("describe_chain", hosts, tag))


def status(hosts: Inventory) -> Variables:
    return decide("summarize_run", hosts, "status")


def run_of(hosts: Inventory, tag: str = "repair", **variables: t.Any) -> Run:
    return Run(complete_variables({**describe_run(hosts, tag), "hostvars": hosts, **variables}))


def list_ids(chain: Variables) -> dict[str, str]:
    return {member["name"]: member["node_id"] for member in chain["cluster"]["members"]}


def with_config(variables: Variables, name: str, *, is_lost: bool = False) -> Variables:
    """Return a host whose files were written for this inventory name."""
    profile = variables["discovery_self"]["sequencer"]
    (node_id, address), *peers = profile["membership"].items()
    settings = {"node_id": node_id, "raft_addr": address, "peers": ",".join("@".join(peer) for peer in peers)}
    header = f"# Written by evnode.sequencer_ha for {name}, mode raft, from the sequencer's evnode.yaml.\n"
    files = {
        "arguments": arguments_file(["start", *(f"--evnode.raft.{key}={value}" for key, value in settings.items())]),
        "yaml": base64.b64encode(header.encode()).decode(),
    }
    if is_lost:
        profile = {**profile, "mode": "lost", "node_id": None, "membership": {}}
    config = {"raft": None if is_lost else files, "applied": json.dumps({"files": files})}
    return {"ansible_host": variables["ansible_host"], "discovery_self": {"sequencer": profile, "config": config}}


def follow_remedy(message: str, hosts: Inventory) -> dict[str, Variables]:
    """Return the inventory with the printed entries. Each leads to the host at its ansible_host."""
    entries = re.search(r"Correct these entries of the inventory: (.*?\})\.", message)
    assert entries, message
    machines = {f"10.0.0.{position}": host(position) for position in (1, 2, 3)}
    machines |= {variables["ansible_host"]: variables for variables in hosts.values()}
    corrected = yaml.safe_load(entries[1].replace("; ", "\n"))
    return {**hosts, **{name: {**machines[each["ansible_host"]], **each} for name, each in corrected.items()}}


@pytest.mark.parametrize("number", [1, 2])
@pytest.mark.parametrize("tag", ["all", "repair", "restart", "lead", "backup", "rollback"])
def test_renamed_hosts_keep_their_node_ids(tag: str, number: int) -> None:
    chain = decide("describe_chain", cluster(RENAMED, number=number), tag)
    assert (chain["state"], chain["membership_differences"]) == ("cluster", [])
    assert list_ids(chain) == dict(zip(RENAMED, list_members(1, number), strict=True))


@pytest.mark.parametrize("names", [RENAMED, SWAPPED])
def test_repair_starts_the_members_of_a_stopped_chain(names: t.Sequence[str]) -> None:
    hosts = {**cluster(names, runs=False), names[0]: host(1)}
    assert decide("describe_chain", hosts, "repair")["outage"]
    assert after_discovery("recover_from_outage", hosts)["start"] == list(names[1:])


def test_an_outdated_log_is_compared_with_the_record_of_its_own_member() -> None:
    hosts = {**cluster(SWAPPED, runs=False), "node-1": host(1)}
    hosts["node-1"]["recovery_recorded"] = {"report": {"recorded": {"node-2": 50}}}
    assert after_discovery("recover_from_outage", hosts)["start"] == ["node-2"]  # the host of node-3


def test_one_host_under_two_names_is_no_quorum() -> None:
    hosts = {"node-1": down(1), "node-2": host(3, runs=False), "node-3": host(3, runs=False)}
    assert after_discovery("recover_from_outage", hosts)["start"] == []


def test_a_renamed_host_that_is_down_is_recognized_by_its_address() -> None:
    hosts = {**cluster(RENAMED), "seq-a": down(3)}
    assert findings(status(hosts)) == [("unreachable", "seq-a")]
    assert not after_discovery("check_repair", hosts).get("failed")


def test_a_renamed_host_that_is_down_and_has_a_dns_name_needs_its_node_id() -> None:
    hosts = {**cluster(RENAMED), "seq-a": {**down(3), "ansible_host": "a.example"}}
    line = re.search(
        r"If seq-a is that host under a new name, set '(.*?)'", after_discovery("check_repair", hosts)["msg"]
    )
    assert line
    hosts["seq-a"] |= yaml.safe_load(line[1])
    assert not after_discovery("check_repair", hosts).get("failed")


def test_renamed_hosts_that_have_all_lost_their_configuration_keep_their_node_ids() -> None:
    hosts = {new: with_config(host(int(old[-1])), old, is_lost=True) for old, new in zip(NAMES, RENAMED, strict=True)}
    assert run_of(hosts).ids == dict(zip(RENAMED, NAMES, strict=True))


@pytest.mark.parametrize("mode", ["absent", "follower"])
def test_a_renamed_member_can_be_replaced(mode: str) -> None:
    hosts = {
        name: {**own, "evnode_wiped": "seq-a"} for name, own in (cluster(RENAMED) | {"seq-a": blank(3, mode)}).items()
    }
    chain = decide("describe_chain", hosts, "all")
    assert (chain["state"], list_ids(chain)["seq-a"]) == ("replace", "node-3")


@pytest.mark.parametrize("mode", ["absent", "follower"])
def test_a_new_host_at_the_address_of_a_member_joins_a_new_cluster(mode: str) -> None:
    chain = decide("describe_chain", {**cluster(NAMES[:2]), "node-4": blank(3, mode)}, "all")
    assert (chain["state"], chain["joining"]) == ("regroup", ["node-4"])


def test_the_next_cluster_has_the_names_of_the_inventory() -> None:
    """One new host has the former name of a member."""
    chain = decide("describe_chain", {**cluster(RENAMED), "node-2": blank(4), "node-5": blank(5)}, "all")
    assert (chain["state"], chain["taken_out"], chain["joining"]) == ("regroup", {}, ["node-2", "node-5"])
    assert list_ids(chain) == {name: f"{name}-2" for name in (*RENAMED, "node-2", "node-5")}
    old = {member["name"]: member["node_id"] for member in chain["old"]["members"]}
    assert old["seq-b"] == "node-2" != old["node-2"]


def test_the_records_of_other_members_follow_a_rename() -> None:
    hosts = {**cluster(RENAMED), "seq-a": down(3)}
    halt = {"stopped": list(NAMES), "stored_heights": {"node-3": 7}}
    hosts["seq-c"]["discovery_self"] |= {"maintenance": {"is_on": False, "members": ["node-3"]}, "halt": halt}
    run = run_of(hosts)
    assert in_maintenance(run) == ["seq-a"]
    assert read_halts(run)["seq-c"] == {"stopped": list(RENAMED), "stored_heights": {"seq-a": 7}}


def test_the_proxy_and_the_peers_of_renamed_hosts_are_no_finding() -> None:
    hosts = cluster(RENAMED)
    clients = {
        "proxy": {"ports": [8545], "leaders": ["node-1"], "unreached": {name: [] for name in NAMES}},
        "peers": {"enodes": {name: f"enode://a@10.0.0.{name[-1]}:30303" for name in NAMES}, "connected": list(NAMES)},
    }
    for variables in hosts.values():
        variables["verification_health"]["status"]["clients"] = clients
    assert findings(status(hosts)) == []
    clients["proxy"]["leaders"] = ["node-2"]
    assert "sends requests to seq-b, but seq-c produces" in status(hosts)["lines"][0]


def swap(variable: str, values: t.Sequence[str]) -> dict[str, Variables]:
    return {name: {**own, variable: value} for (name, own), value in zip(cluster(NAMES).items(), values, strict=True)}


MIXED_UP = {
    "swapped": (cluster(SWAPPED), "The host that it calls node-2 (10.0.0.3) says that it is node-3."),
    "sequencer": (
        {"node-1": host(2), "node-2": host(1), "node-3": host(3)},
        "The host that it calls node-1 (10.0.0.2) says that it is node-2.",
    ),
    "down": ({**cluster(SWAPPED), "node-2": down(3)}, "node-2 has the address of node-3, 10.0.0.3."),
    "twice": ({**cluster(NAMES), "node-2": host(3)}, "node-2 (10.0.0.3) and node-3 both say that they are node-3."),
    "evnode_address": (
        swap("evnode_address", ["10.0.0.1", "10.0.0.3", "10.0.0.2"]),
        "It gives node-2 the address of node-3, 10.0.0.3.",
    ),
    "evnode_node_id": (
        swap("evnode_node_id", SWAPPED),
        "The host that it calls node-2 (10.0.0.2) says that it is node-3.",
    ),
}


@pytest.mark.parametrize("case", MIXED_UP)
def test_every_run_reports_a_mix_up_with_a_remedy_that_works(case: str) -> None:
    hosts, cause = MIXED_UP[case]
    messages = {tag: decide("describe_chain", hosts, tag)["msg"] for tag in TAGS}
    messages["repair"] = after_discovery("check_repair", hosts)["msg"]
    result = status(hosts)
    messages["status"] = " ".join(result["lines"])
    assert [tag for tag, message in messages.items() if cause not in message] == []
    unreachable = [("unreachable", "node-3")] if case == "down" else []
    assert (result["health"]["state"], findings(result)) == ("degraded", [("inventory-mismatch", None), *unreachable])
    for message in messages.values():
        corrected = follow_remedy(message, hosts)
        assert findings(status(corrected)) == unreachable
        assert not after_discovery("check_repair", corrected).get("failed")


def test_status_shows_swapped_members_under_their_own_names() -> None:
    hosts = {"node-1": host(2, runs=False), "node-2": host(1), "node-3": host(3)}
    result = status(hosts)
    assert findings(result) == [("inventory-mismatch", None), ("member-stopped", "node-2")]
    assert (result["health"]["producer"], result["health"]["in_sync"]) == ("node-1", ["node-1", "node-3"])
    assert {row["member"]: row["height"] for row in result["members"]} == {"node-1": 520, "node-2": None, "node-3": 520}


def test_a_swap_is_found_after_a_rename_too() -> None:
    hosts = {name: with_config(host(position), name) for position, name in enumerate(RENAMED, 1)}
    assert run_of(hosts).mix_up is None
    swapped = {**hosts, "seq-b": hosts["seq-a"], "seq-a": hosts["seq-b"]}
    mix_up = run_of(swapped).mix_up
    assert mix_up and "calls seq-a (10.0.0.2) says that it is seq-b" in mix_up.cause
    assert run_of(follow_remedy(mix_up.remedy, swapped)).mix_up is None


def test_a_clone_is_not_a_new_member() -> None:
    clone = {**host(3, lost_address="10.0.0.3"), "ansible_host": "10.0.0.4"}
    message = decide("describe_chain", {**cluster(NAMES), "a-clone": clone, "node-5": blank(5)}, "all")["msg"]
    assert "Remove a-clone from the inventory" in message and "Correct these" not in message


def test_hosts_that_have_exchanged_their_addresses_can_get_a_new_cluster() -> None:
    hosts = {
        "node-1": host(1),
        "node-2": {**host(2, lost_address="10.0.0.2"), "ansible_host": "10.0.0.3"},
        "node-3": {**host(3, lost_address="10.0.0.3"), "ansible_host": "10.0.0.2"},
    }
    assert decide("describe_chain", hosts, "all")["state"] == "regroup"


@pytest.mark.parametrize("setting", [{"evnode_node_id": "third"}, {"evnode_address": "10.0.9.3"}])
def test_a_new_node_id_or_address_is_reported_until_migrate_applies_it(setting: Variables) -> None:
    hosts = {**cluster(NAMES), "node-3": {**host(3), **setting}}
    result = status(hosts)
    assert findings(result) == [("inventory-mismatch", "node-3")]
    assert "matches the Raft membership" in decide("describe_chain", hosts, "restart")["msg"]
    chain = decide("describe_chain", hosts, "all")
    assert (chain["state"], chain["taken_out"]) == ("regroup", {})
    line = re.search(r"Set '(.*?)' for node-3", result["lines"][1])
    assert line
    hosts["node-3"] |= yaml.safe_load(line[1])
    assert findings(status(hosts)) == []


@pytest.mark.parametrize("number", [1, 2])
@pytest.mark.parametrize("position", [1, 3])
def test_every_run_names_a_missing_host(position: int, number: int) -> None:
    hosts = cluster(NAMES, number=number)
    del hosts[f"node-{position}"]
    groups = {"evnode_members": list(hosts), "evnode_joiners": [name for name in hosts if name != "node-1"]}
    groups["evnode_sequencer"] = [name for name in hosts if name == "node-1"]
    messages = [
        decide("describe_chain", hosts, tag, groups=groups)["msg"]
        for tag in ("all", "plan", "verify", "restart", "lead", "backup", "rebuild")
    ]
    chain = decide("describe_chain", hosts, "repair", groups=groups)
    messages.append(decide("check_repair", hosts, "repair", groups=groups, discovery_chain=chain)["msg"])
    result = decide("summarize_run", hosts, "status", groups=groups)
    assert [reason for reason, _member in findings(result)] == ["not-in-inventory"]
    for message in (*messages, result["lines"][1]):
        assert f"Put node-{position} back into the inventory, at 10.0.0.{position}," in message
        assert "ansible-playbook" not in message  # two hosts cannot form a new cluster


@pytest.mark.parametrize("is_migrated", [True, False])
def test_the_order_of_the_inventory_changes_neither_the_members_nor_the_fingerprint(is_migrated: bool) -> None:
    hosts = cluster(NAMES) if is_migrated else {"node-1": blank(1, "single"), "node-2": blank(2), "node-3": blank(3)}
    results = []
    for order in (NAMES, SWAPPED):
        ordered = {name: hosts[name] for name in order}
        chain = decide("describe_chain", ordered, "all")
        results.append((chain["cluster"], current_fingerprint(run_of(ordered, "all", discovery_chain=chain))))
    assert results[0] == results[1]


@pytest.mark.parametrize("tag", ["repair", "rollback"])
def test_an_unknown_setting_does_not_move_the_raft_directory(tag: str) -> None:
    files = {"arguments": arguments_file(["start", "--evnode.raft.raft_dir=/srv/raft-2"]), "yaml": ""}
    hosts = {name: {**own, "evnode_raft_dir": "/srv/raft"} for name, own in cluster(NAMES, number=2).items()}
    for own in hosts.values():
        own["discovery_self"]["config"] = {"mode": "raft", "cluster": 2, "raft": files}
    assert decide("describe_chain", hosts, tag)["cluster"]["raft_dir"] == "/srv/raft-2"
