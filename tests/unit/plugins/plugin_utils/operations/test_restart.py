# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restart, leadership transfer and rebuild: what is allowed with members down, and what the run reports."""

from __future__ import annotations

import typing as t

import pytest

from tests.unit.plugins.action.test_decide import RAFT, members, read_twice, run_decision

Hosts = dict[str, dict[str, t.Any]]
UNREACHABLE = {"discovery_self": {"unreachable": True, "msg": "no route"}}
REPLACE = "docs/operate/members.md#replace-a-lost-host"


def cluster(size: int, *unreachable: str, **settings: t.Any) -> Hosts:
    """Return the variables of the hosts of a running cluster."""
    addresses = {f"node-{number}": f"10.0.0.{number}" for number in range(1, size + 1)}
    profile = {
        **RAFT,
        "active_state": "active",
        "raft_timings": {"heartbeat_timeout": "2s"},
        "membership": {name: f"{address}:5001" for name, address in addresses.items()},
        "p2p_peers": [f"/ip4/{address}/tcp/7676/p2p/id-of-{name}" for name, address in addresses.items()],
    }
    running = {"discovery_self": {"sequencer": profile}}
    return {name: {**(UNREACHABLE if name in unreachable else running), **settings} for name in addresses}


def with_profile(hosts: Hosts, name: str, **values: t.Any) -> Hosts:
    profile = {**hosts[name]["discovery_self"]["sequencer"], **values}
    return {**hosts, name: {**hosts[name], "discovery_self": {"sequencer": profile}}}


def decide(about: str, hosts: Hosts, **variables: t.Any) -> dict[str, t.Any]:
    return run_decision(about, hosts, groups=members(len(hosts)), **variables)


def chain(hosts: Hosts, tag: str) -> dict[str, t.Any]:
    return decide("describe_chain", hosts, ansible_run_tags=[tag])


@pytest.mark.parametrize("tag", ["backup", "lead", "restart"])
def test_five_members_can_do_without_one(tag: str) -> None:
    result = chain(cluster(5, "node-4"), tag)
    assert (result["state"], result["down"], result["cluster"]["quorum"]) == ("cluster", ["node-4"], 3)
    assert result["peer_ids"]["node-4"] == "id-of-node-4"


@pytest.mark.parametrize("tag", ["lead", "restart"])
@pytest.mark.parametrize(("size", "down"), [(3, ["node-3"]), (3, ["node-1"]), (5, ["node-2", "node-5"])])
def test_no_restart_without_a_spare_member(tag: str, size: int, down: list[str]) -> None:
    message = chain(cluster(size, *down), tag)["msg"]
    assert f"has {size} members and needs {size // 2 + 1} for a quorum. With {size - len(down)} available" in message
    assert f"{down[0]}: was unreachable: no route" in message and REPLACE in message


def test_timeouts_that_cannot_be_kept_are_not_guessed() -> None:
    hosts = with_profile(cluster(5, "node-4"), "node-2", raft_timings={"heartbeat_timeout": ""})
    assert "lack the Raft timeouts of node-2" in chain(hosts, "restart")["msg"]


@pytest.mark.parametrize(("down", "silent"), [([], ["node-4", "node-5"]), (["node-4"], ["node-5"])])
def test_verify_excuses_only_members_that_the_restart_worked_without(down: list[str], silent: list[str]) -> None:
    hosts = cluster(5, restart_scope={"down": down})
    for name in ("node-1", "node-2", "node-3"):
        hosts[name]["verification_status"] = {"status": {"height": 9, "raft": True, "read_at": 9}}
    verdicts = decide("verify_cluster", hosts)["verdicts"]
    assert [check["member"] for check in verdicts if check["id"] == "member-silent"] == silent


def test_without_records_an_unreachable_sequencer_host_has_to_be_swapped() -> None:
    assert "move node-1 to evnode_joiners" in chain(cluster(5, "node-1"), "lead")["msg"]


@pytest.mark.parametrize("tag", ["drill", "rebuild", "finalize"])
def test_other_actions_need_every_host(tag: str) -> None:
    message = chain(cluster(5, "node-4"), tag)["msg"]
    assert "could not be queried: node-4" in message and REPLACE in message


@pytest.mark.parametrize("tag", ["restart", "lead", "drill", "rebuild"])
@pytest.mark.parametrize("size", [3, 5])
def test_a_member_removed_from_the_inventory_still_counts(tag: str, size: int) -> None:
    hosts = cluster(size)
    del hosts[f"node-{size}"]
    message = chain(hosts, tag)["msg"]
    assert f"Put node-{size} back into the inventory" in message and REPLACE in message
    assert ("restarting one would stop block production" in message) is (size == 3)


def test_finalize_alone_does_not_write_the_peers_of_another_cluster() -> None:
    hosts = cluster(5)
    del hosts["node-4"], hosts["node-5"]
    assert "finalize needs an inventory that matches" in chain(hosts, "finalize")["msg"]
    assert chain(hosts, "all")["state"] == "regroup"


class Restart:
    """The decisions of a restart in which node-1 leads, each with the results of the earlier ones."""

    def __init__(self, size: int, down: t.Sequence[str] = (), stopped: t.Sequence[str] = (), **settings: t.Any) -> None:
        self.hosts: Hosts = {name: dict(settings) for name in members(size)["evnode_members"]}
        for name in self.hosts.keys() - set(down):
            status = {} if name in stopped else {"raft": True, "leader": name == "node-1", "height": 10}
            self.hosts[name]["restart_before"] = {"status": {"raft": None, **status}}
            self.hosts[name]["restart_examined"] = {"restart_reason": ""}
        facts = {"down": list(down), "joining": [], "cluster": {"quorum": size // 2 + 1}, "sequencer": RAFT}
        self.variables: dict[str, t.Any] = {"discovery_chain": facts}
        self.scope = self.variables["restart_scope"] = decide("restart_scope", self.hosts, **self.variables)

    def order(self, **reasons: str) -> dict[str, t.Any]:
        for name, reason in reasons.items():
            self.hosts[name.replace("_", "-")]["restart_examined"]["restart_reason"] = reason
        self.variables["restart_ordered"] = decide("restart_order", self.hosts, **self.variables)
        return t.cast("dict[str, t.Any]", self.variables["restart_ordered"])

    def report(self, seconds_by_height: dict[int, float]) -> list[str]:
        headers = {str(height): {"time_ns": int(time * 1e9)} for height, time in seconds_by_height.items()}
        for name in self.variables["restart_ordered"]["order"]:
            self.hosts[name]["restart_joined"] = self.hosts[name]["restart_examined"]
            self.hosts[name]["restart_after"] = {"status": {"headers": headers}}
        return list(decide("restart_report", self.hosts, **self.variables)["lines"])


def test_a_run_with_nothing_to_apply_visits_no_member() -> None:
    run = Restart(3)
    assert (run.scope["requested"], run.order()["order"]) == ([], [])
    assert run.report({}) == [
        "Nothing to apply: no member needs a restart. To restart them anyway, add -e evnode_restart=all."
    ]


def test_the_report_has_each_restart_and_the_longest_gap_of_the_whole_run() -> None:
    run = Restart(3)
    assert run.order(node_1="log.level changed", node_3="new binary")["order"] == ["node-3", "node-1"]
    run.hosts["node-2"]["restart_shortened"] = {"restart_reason": "evnode.yaml changed"}
    run.hosts["node-1"]["restart_shortened"] = {"skipped": True}
    assert run.report({9: 0, 10: 60, 11: 82.2, 12: 100.4}) == [
        "Restarted node-3: new binary.",
        "Restarted node-1: log.level changed.",
        "Restarted node-2: it got its final Raft timeouts.",
        "All members run with the settings from the inventory. Longest gap between blocks: 22.2 s.",
    ]


NO_PROXY = {"evnode_client_proxy": False}


@pytest.mark.parametrize(
    ("settings", "profile", "clients"),
    [
        ({}, {"client_ports": [9090]}, " Clients wait for 5 to 16 s."),
        (NO_PROXY, {"client_ports": [9090]}, " Clients are refused for 5 to 16 s."),
        (NO_PROXY, {"client_ports": [9090], "block_time_s": 5.0}, " Clients are refused for 21 to 27 s."),
        (
            {},
            {"execution": {"eth_url": "http://127.0.0.1:8545"}},
            " If their ports are drained, clients wait for 5 to 16 s.",
        ),
        (NO_PROXY, {}, ""),
    ],
)
def test_the_plan_has_the_clients_wait(settings: dict[str, t.Any], profile: dict[str, t.Any], clients: str) -> None:
    run = Restart(3, **settings)
    run.variables["discovery_chain"]["sequencer"] = {**RAFT, **profile}
    assert run.order(node_1="changed")["steps"][-1].endswith(f".0 s.{clients}")


def test_the_plan_shows_the_checksum_that_an_administrator_approves():
    run = Restart(3, evnode_program="https://example.com/evm", evnode_program_sha256="a" * 64)
    assert f"https://example.com/evm (SHA-256 {'a' * 64})." in run.order(node_1="changed")["steps"][0]


def test_the_plan_of_a_reboot_warns_of_unavailable_addresses() -> None:
    assert "address is unavailable while it boots" in Restart(3, evnode_reboot=True).order()["steps"][-1]


def test_the_report_has_the_clients_longest_wait() -> None:
    run = Restart(3)
    run.order(node_1="changed")
    times = {"downtime_s": 2.0, "client_wait_s": 5.12, "is_held": True}
    run.hosts["node-1"]["restart_examined"]["transfer"] = times
    run.hosts["node-2"]["restart_transferred"] = {"transfer": {**times, "client_wait_s": 6.04}}
    assert run.report({10: 0, 11: 2})[-1].endswith("between blocks: 2.0 s. The proxy held requests for 6.0 s.")


@pytest.mark.parametrize(
    ("blocks", "text"), [({50: 0, 51: 2}, "between the last 2 blocks: 2.0 s"), ({}, "The downtime is unknown")]
)
def test_the_report_claims_no_downtime_that_it_has_not_measured(blocks: dict[int, float], text: str) -> None:
    run = Restart(3)
    run.order(node_2="changed")
    assert text in run.report(blocks)[-1]


def test_only_the_named_member_is_restarted_and_the_others_stay_pending() -> None:
    run = Restart(3, evnode_restart="node-2")
    assert run.scope["requested"] == ["node-2"]
    assert run.order(node_2="requested", node_3="log.level changed")["order"] == ["node-2"]
    lines = run.report({10: 0, 11: 1})
    assert lines[1].startswith("node-2 runs with")
    assert lines[2].startswith("Restart pending on node-3: log.level changed.") and "--tags restart" in lines[2]


def test_all_means_every_member_that_is_up() -> None:
    run = Restart(5, down=["node-4"], evnode_restart="all")
    assert run.scope["requested"] == ["node-1", "node-2", "node-3", "node-5"]
    run.order(node_2="requested")
    lines = run.report({10: 0, 11: 1})
    assert "All members" not in " ".join(lines)
    assert lines[-1].startswith("node-4 could not be queried and was not updated.")


def test_a_stopped_member_is_started_first() -> None:
    run = Restart(3, stopped=["node-3"])
    assert run.order(node_1="a", node_2="b", node_3="c")["order"] == ["node-3", "node-2", "node-1"]


def test_no_member_is_restarted_if_one_could_not_start() -> None:
    run = Restart(3)
    run.hosts["node-1"]["restart_examined"]["start_error"] = "the passphrase is missing"
    assert run.order(node_1="a", node_2="b")["msg"] == "the passphrase is missing. No member was restarted."


@pytest.mark.parametrize(
    ("size", "down", "stopped", "named", "error"),
    [
        (3, [], ["node-3"], "node-2", "Members are down: node-3. The cluster has 3 members"),
        (3, [], ["node-3"], "node-3", None),
        (5, [], ["node-3"], "node-2", None),
        (5, ["node-5"], ["node-3"], "", "Members are down: node-5, node-3."),
        (5, ["node-5"], [], "node-5", "Cannot restart node-5"),
        (7, ["node-5"], ["node-3"], "node-3", "To start stopped members, run"),
    ],
)
def test_stopped_members_count_as_down(
    size: int, down: list[str], stopped: list[str], named: str, error: str | None
) -> None:
    scope = Restart(size, down, stopped, evnode_restart=named).scope
    assert error in scope["msg"] if error else scope["selected"] == [named]


@pytest.mark.parametrize(
    ("lagging", "down", "error"),
    [
        (["node-5"], ["node-5"], None),
        (["node-5"], [], "all other members must be in sync first"),
        (["node-4", "node-5"], ["node-4", "node-5"], "would have no quorum"),
    ],
    ids=["down from the start", "failed during the run", "too many"],
)
def test_each_restart_needs_a_quorum_of_the_others(lagging: list[str], down: list[str], error: str | None) -> None:
    hosts = {name: {} if name in lagging else read_twice() for name in members(5)["evnode_members"]}
    facts = {"joining": [], "cluster": {"quorum": 3}, "down": down}
    result = decide(
        "require_peers_in_sync", hosts, discovery_chain=facts, restart_member="node-2", restart_scope={"down": down}
    )
    assert error in result["msg"] if error else result["in_sync"] == ["node-1", "node-3", "node-4"]


def test_an_unreadable_member_may_be_the_leader() -> None:
    hosts = {name: {"evnode_leader": "node-2", **read_twice()} for name in members(4)["evnode_members"]}
    facts = {"joining": [], "cluster": {"quorum": 3}, "down": ["node-5"]}
    assert (
        "could not be queried (node-5)"
        in decide("check_leadership_transfer", {**hosts, "node-5": {}}, discovery_chain=facts)["msg"]
    )


@pytest.mark.parametrize("member", ["node-1", "node-3"])
@pytest.mark.parametrize("mode", ["raft", "follower"])
def test_a_rebuild_is_a_replacement_and_can_be_resumed(member: str, mode: str) -> None:
    result = chain(with_profile(cluster(3, evnode_rebuild=member), member, mode=mode), "rebuild")
    assert (result["state"], result["joining"], result["outdated"]) == ("replace", [member], None)
    assert result["seed"] == "follow" and result["seed_from"] != member


def test_one_member_is_rebuilt_at_a_time() -> None:
    hosts = with_profile(cluster(5, evnode_rebuild="node-3"), "node-2", mode="follower")
    assert "node-2 is in mode follower" in chain(hosts, "rebuild")["msg"]


def rebuild(
    node_2: dict[str, t.Any],
    leader: str = "node-1",
    failed: t.Sequence[str] = (),
    everywhere: dict[str, t.Any] | None = None,
    by_host: dict[str, t.Any] | None = None,
    **facts: t.Any,
) -> dict[str, t.Any]:
    """Decide about rebuilding node-3. ``failed``: the id of a failed check, and its member."""
    hosts = {
        name: {**variables, **read_twice(leader=name == leader, head_hash="ab"), "verification_status": {"status": {}}}
        for name, variables in cluster(3).items()
    }
    for name, variables in hosts.items():
        variables.update(everywhere or {}, **(by_host or {}).get(name, {}))
    hosts["node-2"].update(node_2)
    checks = [{"id": failed[0], "member": failed[1], "severity": "block", "message": "Bad"}] if failed else []
    known = {
        "joining": ["node-3"],
        "cluster": {"quorum": 2},
        "sequencer": RAFT,
        "seed": "follow",
        "seed_from": "node-2",
    }
    return decide("rebuild", hosts, discovery_chain={**known, **facts}, rebuild_verified={"verdicts": checks})


def test_a_member_that_does_not_respond_can_be_rebuilt() -> None:
    result = rebuild({}, failed=("member-silent", "node-3"))
    assert (result["height"], result["hash"]) == (400, "ab")


def test_a_pruned_chain_is_copied_unless_the_operator_has_chosen_to_sync_it() -> None:
    pruned = {"verification_status": {"status": {"pruned_height": 90}}}
    message = rebuild({}, everywhere=pruned)["msg"]
    assert "-e evnode_rebuild=node-3 -e evnode_seed=copy" in message and "Nothing was changed" in message
    assert rebuild({}, everywhere=pruned, seed="copy")["height"] == 400
    assert rebuild({}, everywhere={**pruned, "evnode_seed": "follow"})["height"] == 400
    assert rebuild(pruned)["height"] == 400


def test_an_unreadable_block_is_no_fork() -> None:
    pruned = {"verification_status": {"status": {"reasons": {"headers.8": "not found"}}}}
    assert rebuild(pruned, failed=("seam", "node-2"))["height"] == 400


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ({"leader": "node-3"}, "because it is the leader"),
        ({"leader": ""}, "does not have exactly one leader"),
        ({"node_2": read_twice(raft_index=1199)}, "node-2 (Raft index 1199 of 1200)"),
        ({"failed": ("hash-differs", "node-3")}, "during an unresolved fork"),
        ({"failed": ("seam", "node-2")}, "during an unresolved fork"),
        ({"failed": ("raft-off", "node-3")}, "during an unresolved fork"),
        ({"sequencer": {"execution": {"eth_url": "x"}}}, "-e evnode_seed=copy"),
        ({"seed": "copy", "seed_from": "node-3"}, "Cannot copy the block store from node-3"),
    ],
)
def test_a_rebuild_is_refused_while_the_data_may_be_needed(arguments: dict[str, t.Any], error: str) -> None:
    message = rebuild(**{"node_2": {}, **arguments})["msg"]
    assert error in message and "Nothing was changed" in message
