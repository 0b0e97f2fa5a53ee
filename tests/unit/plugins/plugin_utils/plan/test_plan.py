# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan: its text, the changes that invalidate its fingerprint, and the expected downtime."""

from __future__ import annotations

import copy
import json
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.raft_log import RaftLogEstimate
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan import plan as planning
from tests.unit.plugins.typed_facts import complete

GIVEN_PROFILE: t.Any = {
    "unit": "chain", "user": "svc", "group": "svc", "home": "/srv/chain", "binary": "/opt/chain",
    "binary_sha256": "b1", "chain_id": "c-1", "genesis_sha256": "g1",
    "signer": {"type": "file", "path": "/srv/chain/config"},
    "effective": {"node.block_time": {"value": "1s", "origin": "yaml"}}, "block_time_s": 1.0, "active_state": "active",
}  # fmt: skip
PROFILE: dict[str, t.Any] = complete(Profile, GIVEN_PROFILE)
MEMBERS: list[dict[str, t.Any]] = [
    {"name": f"node-{number}", "node_id": f"node-{number}", "address": f"10.0.0.{number}", "sequencer": number == 1}
    for number in (1, 2, 3)
]
OPTIONS: dict[str, t.Any] = complete(planning.PlanInputs, {
    "state": "single", "seed": "follow", "timings": {"heartbeat_timeout": "350ms"}, "rtt_max_ms": 0.2,
    "membership_differences": ["node-9 is no member of the cluster."], "choices": {"seed": "follow", "extra_peers": []},
    "joining": ["node-2", "node-3"], "seed_from": "node-1", "raft_log": RaftLogEstimate(7700, 1 << 20),
})  # fmt: skip


def plan(profile: t.Any = None, **options: t.Any) -> planning.Plan:
    """Return the plan for a sequencer with this profile, in a run with these options."""
    return planning.build_plan(complete(Profile, {**PROFILE, **(profile or {})}), MEMBERS, {**OPTIONS, **options})


def changed_parts(change: t.Callable[[dict[str, t.Any], list[dict[str, t.Any]], dict[str, t.Any]], None]) -> list[str]:
    """Return the parts of the fingerprint that differ from the approved plan."""
    profile, members, options = copy.deepcopy((PROFILE, MEMBERS, OPTIONS))
    change(profile, members, options)
    return planning.changed_parts(plan().fingerprint, planning.build_plan(profile, members, options).fingerprint)


def rows(profile: t.Any = None, **options: t.Any) -> dict[str, str]:
    return {row[0]: row[1] for row in plan(profile, **options).rows}


def test_plan_lists_what_evnode_overrides_confirms() -> None:
    overrides = {"home": "/srv/chain", "passphrase_file": "/etc/pass"}
    assert "Confirmed" not in rows(choices={"overrides": {}})
    assert rows(choices={"overrides": overrides})["Confirmed"].startswith("home /srv/chain, passphrase_file /etc/pass")


def test_one_step_is_the_cutover_and_its_commit() -> None:
    (cutover,) = [step for step in plan().steps if "commit" in step]
    assert cutover.startswith("5. Cutover: stop node-1")


@pytest.mark.parametrize(("has_proxy", "text"), [(True, "refuses clients"), (False, "node-3 out of service")])
def test_the_plan_of_a_replacement_says_what_its_clients_get(has_proxy: bool, text: str) -> None:
    assert text in dict(plan(state="replace", joining=["node-3"], has_proxy=has_proxy).rows)["Clients"]


def test_the_fingerprint_of_a_released_version_stays_valid() -> None:
    assert planning.fingerprint(GIVEN_PROFILE, MEMBERS, OPTIONS) == (
        "binary-719c8c25c0.chain-20b748c92f.choices-d4bf3f3e58.members-0b839eafcd.service-61d83b1fd0.settings-830bca70e5"
    )


@pytest.mark.parametrize(
    ("options", "headline"),
    [
        ({}, "Migrate node-1 to a 3-member Raft cluster. Expected downtime: 2.0 to 3.5 s."),
        ({"seed": "copy"}, "Expected downtime: 2.0 to 4.0 s for the checkpoint, then 2.0 to 3.5 s for the cutover."),
        ({"state": "replace", "joining": ["node-3"]}, "Replace the lost host of node-3. No downtime is expected."),
        ({"state": "replace", "joining": ["node-3"], "seed": "copy"}, "downtime only if node-1, which stops"),
        ({"state": "cluster", "wiped": "node-3"}, "Stop passing evnode_wiped"),
    ],
)
def test_the_headline_has_the_expected_downtime(options: dict[str, t.Any], headline: str) -> None:
    assert headline in " ".join(plan(**options).headline)


def test_nothing_is_installed_if_members_only_leave() -> None:
    assert plan(state="regroup", joining=[]).steps[0].startswith("1. Roll back")
    assert not {"New members", "Sync"} & rows(state="regroup", joining=[]).keys()


def test_prepared_members_are_one_step() -> None:
    assert len(plan(following=["node-2", "node-3"]).steps) == len(plan().steps) - 1
    assert "already prepared" in plan(following=["node-2", "node-3"]).steps[0]
    assert plan(following=["node-2"]).steps == plan().steps


def test_plan_describes_what_happens_on_failure() -> None:
    before, window, after, later = plan().failures
    assert "node-1 keeps producing" in before and "node-1 resumes" in window and "2 of 3 members" in after
    assert "--tags rollback" in later
    assert plan(state="committed").failures == []


def test_existing_cluster_has_no_steps_and_no_downtime() -> None:
    cluster = plan(state="cluster")
    (only,) = cluster.steps
    assert only.startswith("Already migrated") and cluster.pauses == {} and cluster.failures == []
    # evnode_wiped applies to one replacement, and must not stay set.
    assert (
        plan(state="cluster", wiped="node-4").steps[1].startswith("node-4 is a member again. Stop passing evnode_wiped")
    )


def test_membership_change_goes_through_the_single_sequencer() -> None:
    regroup = plan(state="regroup")
    assert sum("Roll back to node-1" in step for step in regroup.steps) == 1
    assert [line.partition(":")[0] for line in regroup.expected] == [
        "Expected downtime for the rollback",
        "Expected downtime for the cutover",
    ]


@pytest.mark.parametrize(
    ("change", "moved"),
    [
        (lambda profile, _members, _options: profile.update(binary_sha256="b2"), ["binary"]),
        (lambda profile, _members, _options: profile.update(genesis_sha256="g2"), ["chain"]),
        (lambda profile, _members, _options: profile["effective"]["node.block_time"].update(value="2s"), ["settings"]),
        (lambda profile, _members, _options: profile.update(home="/srv/other"), ["service"]),
        (lambda _profile, members, _options: members[2].update(address="10.0.0.9"), ["members"]),
        (lambda _profile, members, _options: members.pop(), ["members"]),
        (lambda _profile, _members, options: options["choices"].update(extra_peers=["x"]), ["choices"]),
        (lambda profile, members, _o: (profile.update(unit="x"), members.pop()), ["members", "service"]),
    ],
    ids=["binary", "genesis", "a setting", "home", "an address", "a member less", "a choice", "two at once"],
)
def test_changed_parts_of_the_plan_are_reported(change: t.Any, moved: list[str]) -> None:
    assert changed_parts(change) == moved


def test_volatile_facts_do_not_change_the_fingerprint() -> None:
    def later(profile: dict[str, t.Any], members: list[dict[str, t.Any]], options: dict[str, t.Any]) -> None:
        profile.update(active_state="activating")
        members[1]["peer_id"] = "12D3KooW"
        options.update(rtt_max_ms=0.4, timings={"heartbeat_timeout": "360ms"})

    assert changed_parts(later) == []


@pytest.mark.parametrize("approved", ["yes", "0123abcd", "chain-0123abcd"])
def test_invalid_fingerprint_approves_nothing(approved: str) -> None:
    assert planning.changed_parts(approved, plan().fingerprint)


def downtime(profile: t.Any = None, direction: str = "to the cluster", **options: t.Any) -> planning.Downtime:
    return plan(profile, state="regroup", **options).pauses[direction]


# Downtimes measured in whole runs on two cores, with the stand-in and with the real node.
@pytest.mark.parametrize(
    ("direction", "gap"),
    [("to the cluster", gap) for gap in (2.07, 2.35, 2.84)]
    + [("to the single sequencer", gap) for gap in (2.3, 3.5, 4.7)],
)
def test_estimate_covers_the_measured_downtime(direction: str, gap: float) -> None:
    estimate = downtime(direction=direction)
    assert estimate.low <= gap <= estimate.high
    assert estimate.high - estimate.low <= 3


def test_slower_blocks_rtt_and_startup_increase_the_estimate() -> None:
    plain, late = downtime(), downtime({"node": {"interval_s": 3.0}})
    assert downtime({"block_time_s": 2.0}).high > plain.high and downtime(rtt_max_ms=80.0).high > plain.high
    assert late.low >= plain.low + 2, "a sequencer that is late with its blocks will be late with the next one"
    lazy = {**PROFILE["effective"], "node.lazy_mode": {"value": True, "origin": "yaml"}}
    assert downtime({"node": {"interval_s": 60.0}, "effective": lazy}) == plain
    # Measured with ExecStartPre=/bin/sleep 10: 11.6 s.
    start = downtime({"start_s": 10.0})
    assert start.low <= 11.6 <= start.high
    # A node whose journal lacks its last block starts twice. Measured with ExecStartPre=/bin/sleep 8 and the log in a
    # file: 22.5 s on a busy machine.
    twice = downtime({"start_s": 8.0, "logs_blocks": False})
    assert twice.low >= 2 * 0.9 * 8 and twice.high >= 22


def test_plan_notes_that_a_lazy_chain_waits_for_transactions() -> None:
    lazy = {"effective": {"node.lazy_mode": {"value": True, "origin": "yaml"}}, "longest_interval_s": 120.0}
    note = "In lazy mode (node.lazy_mode), without transactions, the next block follows after 120 s as usual."
    assert plan(lazy).expected[-1] == plan(lazy).headline[-1] == note


@pytest.mark.parametrize(
    ("profile", "ports", "sentence"),
    [
        ({"client_ports": [9090]}, [], "Refused on TCP port 9090 of all members"),
        ({"client_ports": [9090]}, [80, 81], "Refused on TCP port 80, 81 of all members"),
        (
            {"execution": {"eth_url": "http://127.0.0.1:8545"}},
            [],
            "Pending transactions stay in the execution client on node-1",
        ),
        ({}, [], "Pending transactions on node-1 are lost"),
    ],
)
def test_plan_describes_what_happens_to_accepted_transactions(profile: t.Any, ports: list[int], sentence: str) -> None:
    assert rows(profile, choices={**OPTIONS["choices"], "intake_ports": ports})["Clients"].startswith(sentence)


@pytest.mark.parametrize("seed", ["follow", "copy"])
def test_plan_shows_the_size_of_the_sync(seed: str) -> None:
    assert "(3 GiB per member)" in rows(seed=seed, store_bytes=3 << 30)["Sync"]
    assert "each)" not in rows(seed=seed, store_bytes=None)["Sync"]


@pytest.mark.parametrize(
    ("height", "options", "following", "copying"),
    [
        (1_000, {"store_bytes": 1 << 20}, "1 s", "1 s"),
        (31_500_000, {"store_bytes": 20 << 30}, "5 days", "7 min"),
        (31_500_000, {"store_bytes": None}, "5 days", "7 min"),
        (31_500_000, {"store_bytes": 20 << 30, "bandwidth": 1_000_000}, "5 days", "6 h"),
    ],
)
def test_plan_estimates_both_sync_methods(height: int, options: dict[str, t.Any], following: str, copying: str) -> None:
    follows, copies = (rows({"node": {"height": height}}, seed=seed, **options) for seed in ("follow", "copy"))
    assert follows["Sync"].endswith(f"about {following}, no downtime")
    assert (f"instead: about {copying}," in follows.get("Recommended", "")) == (following != "1 s")
    assert copies["Sync"].endswith(f"about {copying}")
    assert copies["Alternative"] == f"fetch all blocks, about {following} (evnode_seed: follow)"


def test_a_copy_that_is_not_much_faster_is_not_recommended() -> None:
    assert "Recommended" not in rows({"node": {"height": 200_000}}, store_bytes=2 << 30, bandwidth=1_000_000)


@pytest.mark.parametrize(
    ("height", "execution", "client_unit", "seed"),
    [
        (40_000, None, "", "follow"),
        (45_000, None, "", "copy"),
        (1_000, {"eth_url": "x"}, "reth", "follow"),
        (20_000, {"eth_url": "x"}, "reth", "copy"),
        (90_000, {"eth_url": "x"}, "", "follow"),
        (90_000, {"eth_url": "x"}, "reth", "copy"),
        (None, None, "", "follow"),
    ],
)
def test_auto_copies_if_fetching_all_blocks_takes_minutes(
    height: int | None, execution: dict[str, str] | None, client_unit: str, seed: str
) -> None:
    profile = {**PROFILE, "node": {"height": height}, "execution": execution}
    assert planning.chosen_seed("auto", complete(Profile, profile), copies_client=bool(client_unit)) == seed
    assert planning.chosen_seed("follow", profile, copies_client=bool(client_unit)) == "follow"
    assert ("Recommended" in rows(profile, copies_client=bool(client_unit))) == (seed == "copy")


def test_a_copy_costs_a_stop_and_space_for_a_checkpoint() -> None:
    options = {"seed": "copy", "checkpoint_bytes": 3 << 30, "changing_bytes": 1 << 30}
    copy_of_node_1, other = plan(**options), plan(**options, seed_from="node-2")
    assert rows(**options)["Checkpoint"].startswith("3 GiB of disk on node-1")
    assert any("downtime for the checkpoint: " in sentence for sentence in copy_of_node_1.expected)
    assert list(other.pauses) == ["to the cluster"] and any("Stop node-2 once" in step for step in other.steps)
    small, stop = plan(**{**options, "changing_bytes": 0}), "to a checkpoint of the store"
    assert copy_of_node_1.pauses[stop].high > small.pauses[stop].high + 10


def test_plan_notes_that_root_owns_environment_files() -> None:
    files = rows({key: ["-/etc/default/chain"] for key in ("environment_files", "member_environment_files")})["Files"]
    assert files.endswith("/etc/default/chain; mode 0600, owner svc (environment files: root)")
    assert "environment files" not in rows()["Files"]


def test_fingerprint_contains_no_checksum_of_a_token() -> None:
    def choices(token: str) -> str:
        flags = {"node-1": [f"--api-token={token}"]}
        chosen = {"config": {"da.auth_token": token}, "application_flags": flags}
        return planning.fingerprint(PROFILE, [], {**OPTIONS, "choices": json.loads(json.dumps(chosen))})

    assert choices("dragon77") == choices("another")


BARE = {**OPTIONS["footprint"], "raft_ports": [5001, 5002]}
FULL = {
    **BARE, "has_raft_firewall": True, "watch_port": 9310, "proxy_ports": [8545, 9090], "relayed": [8545],
    "own_ports": [9311], "packages": {"node-2": ["haproxy"]},
}  # fmt: skip


def test_plan_lists_only_what_is_installed() -> None:
    bare, full = (rows({"ports": {"p2p": 7676}}, footprint=each, raft_port=5001) for each in (BARE, FULL))
    assert not {"Packages", "Firewall", "Pruning"} & bare.keys()
    assert "guard" in bare["Services"] and "raft-port" not in bare["Services"] and "proxy" not in bare["Accounts"]
    assert bare["Ports to open"] == "TCP, from the other members: 5001, 5002 (Raft), 7676 (P2P)"
    assert "raft-port" in full["Services"] and "intercept" in full["Services"] and "evnode-proxy-" in full["Accounts"]
    assert full["Packages"].startswith("haproxy on node-2")
    assert "evnode_raft_*" in full["Firewall"] and "evnode_proxy_*" in full["Firewall"]
    assert full["Ports to open"].endswith(
        "9090 (clients), 9311 (proxy), 9310 (/leader and /metrics); from Prometheus and load balancers: 9310"
    )


def test_only_a_chain_that_prunes_gets_a_row_about_it() -> None:
    assert "Pruning" in rows({"effective": {"pruning.pruning_mode": {"value": "all", "origin": "yaml"}}})
    assert "Pruning" in rows(choices={"config": {"pruning.pruning_mode": "all"}})


@pytest.mark.parametrize(
    ("profile", "options", "sentences"),
    [
        ({}, {"has_proxy": True}, ["Clients wait for 5 to 8 s."]),
        ({"client_ports": [9090]}, {}, ["Clients are refused for 5 to 8 s."]),
        ({}, {"has_proxy": True, "state": "regroup"}, ["Clients wait for 5 to 10 s, then 5 to 8 s."]),
        ({}, {"has_proxy": True, "is_peered": True}, []),
        ({"block_time_s": 6.0, "longest_interval_s": 6.0}, {"has_proxy": True}, ["Clients wait for 25 to 32 s."]),
        ({}, {}, []),
    ],
)
def test_the_headline_says_how_long_clients_wait(profile: t.Any, options: t.Any, sentences: list[str]) -> None:
    assert plan(profile, **options).headline[2:] == sentences


def test_the_plan_says_which_host_loses_the_signing_key():
    def steps(taken_out):
        return " ".join(
            planning.migration_steps(PROFILE, MEMBERS, {**OPTIONS, "state": "regroup", "taken_out": taken_out})
        )

    assert "Delete the signing key and its passphrase on node-9" in steps(["node-9"])
    assert "Delete the signing key" not in steps([])


def test_the_plan_names_a_host_whose_backups_need_another_path():
    profile = {"db_path": "/srv/data"}
    assert "stays in archives of /srv/data" in rows(profile)["Backups"]
    linked = rows(profile, link_reasons={"node-2": "root may not make a file immutable"})["Backups"]
    assert "On node-2, /srv/data becomes a symlink, because root" in linked and "Add /srv/data.store" in linked
