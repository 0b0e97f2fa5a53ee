# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which members get which chain file, and when that is refused or reverted. node-1 leads, at block 1000."""

from __future__ import annotations

import codecs
import hashlib
import json
import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client.chain_rules import parse_rules
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations import chain_file
from tests.unit.plugins.plugin_utils.operations.test_restart import Restart, decide

NOW, HEIGHT = 1_800_000_000, 1000
NAMES = ("node-1", "node-2", "node-3")


def encode(config=None, **fields):
    return json.dumps({"config": {"chainId": 7, "pragueTime": 0, **(config or {})}, **fields}).encode()


def sha256(content):
    return hashlib.sha256(content).hexdigest()


def fee_sink(height):
    return encode({"evolve": {"baseFeeSink": "0x01", "baseFeeRedirectActivationHeight": height}})


OLD, FORK = encode(), encode({"osakaTime": NOW + 600})
IMMINENT, PASSED = encode({"osakaTime": NOW + 60}), encode({"osakaTime": NOW - 60})


def client(loaded, on_disk=None, **more):
    """Return the rules of a client that has loaded a file, or None for one whose rules are unknown."""
    content = on_disk or loaded
    file = {
        "path": "/g.json",
        "sha256": sha256(content),
        "rules": parse_rules(content),
        "error": None,
        "fixed_reason": None,
    }
    return {
        "file": {**file, **more.pop("file", {})}, "is_running": True, "loaded": loaded and parse_rules(loaded),
        "height": HEIGHT, "timestamp": NOW, "read_at": NOW, **more,
    }  # fmt: skip


@pytest.fixture
def plan(tmp_path):
    def run(clients, content=None, *, about="plan_chain_file", leader="node-1", down=(), joining=(), **settings):
        if content:
            (tmp_path / "new.json").write_bytes(content)
            settings["evnode_execution_chain_file"] = str(tmp_path / "new.json")
        restart = Restart(len(clients), down, evnode_execution_service="reth", **settings)
        facts = restart.variables["discovery_chain"]
        facts.update(state="cluster", joining=list(joining))
        facts["sequencer"] = {**facts["sequencer"], "execution": {"eth_url": "x"}, "block_time_s": 1.0}
        for (name, host), each in zip(restart.hosts.items(), clients, strict=True):
            rules = client(each) if isinstance(each, bytes) else each
            roles = {"is_voting": True, "is_leader": name == leader, "has_leftovers": False}
            if name not in down:
                host["restart_chain_compared"] = {"rules": {**roles, **rules}}
        run.restart = restart
        restart.variables["restart_chain"] = decide(about, restart.hosts, **restart.variables)
        return restart.variables["restart_chain"]

    return run


@pytest.mark.parametrize("saved", [FORK, codecs.BOM_UTF8 + FORK, FORK.decode().encode("utf-16")])
def test_a_fork_reaches_all_members_and_the_last_follower_proves_it(plan, saved):
    result = plan([OLD] * 3, saved)
    assert result["due"] == dict.fromkeys(NAMES, sha256(FORK)) and result["previous"] == dict.fromkeys(
        NAMES, sha256(OLD)
    )
    ordered = plan.restart.order(**dict.fromkeys(NAMES, "another chain file"))
    assert (ordered["order"][-1], ordered["canary"]) == ("node-1", ordered["order"][-2])
    assert ordered["steps"][0].endswith("adds osakaTime at 2027-01-15 08:10:00 UTC, in about 10 min.")
    assert "every full node" in plan.restart.report({10: 1, 11: 2})[-1]


@pytest.mark.parametrize(
    ("loaded", "content", "error"),
    [
        (OLD, encode({"osakaTime": NOW + 600}, gasLimit=1), "changes block 0"),
        (OLD, encode({"chainId": 8}), "chainId at block 0, which the chain has passed"),
        (OLD, PASSED, "which the chain has passed"),
        (PASSED, OLD, "drops osakaTime"),
        (PASSED, FORK, "moves osakaTime"),
        (OLD, IMMINENT, "in 60 s. The rollout can take 6 min, and has to end before that"),
        (IMMINENT, FORK, "or halt the chain"),
        (OLD, fee_sink(HEIGHT), "which the chain has passed"),
        (OLD, fee_sink(HEIGHT + 300), "or halt the chain"),
        (OLD, encode({"evolve": {"baseFeeSink": "0x01"}}), "A change without one needs a halt"),
        (OLD, b"{", "is not a chain file: it is not valid JSON"),
        (OLD, json.dumps({"genesisHash": "0x1", "genesis": json.loads(FORK)}).encode(), "is a light file"),
    ],
    ids=range(12),
)
def test_a_file_is_refused(plan, loaded, content, error):
    message = plan([loaded] * 3, content)["msg"]
    assert error in message and "Nothing was changed" in message


@pytest.mark.parametrize(("loaded", "content"), [(OLD, fee_sink(HEIGHT + 600)), (FORK, OLD)])
def test_a_later_change_is_accepted(plan, loaded, content):
    assert 500 < plan([loaded] * 3, content)["activates_at"] - time.time() <= 600


def test_a_missing_file_and_a_large_one_are_refused(plan, monkeypatch):
    assert "no readable file /nonexistent" in plan([OLD] * 3, evnode_execution_chain_file="/nonexistent")["msg"]
    monkeypatch.setattr(chain_file, "MAX_FILE_BYTES", 5)
    assert "is larger than" in plan([OLD] * 3, FORK)["msg"]


def test_a_chain_whose_time_is_ahead_of_the_clock_counts_by_its_blocks(plan):
    assert "The rollout can take" in plan([client(OLD, timestamp=NOW + 500)] * 3, FORK)["msg"]


def test_a_client_without_a_replaceable_file_is_refused_only_if_it_needs_one(plan):
    fixed = client(OLD, file={"fixed_reason": "a script starts it"})
    assert "on node-3: a script starts it" in plan([OLD, OLD, fixed], FORK)["msg"]
    assert "node-3 has no chain file" in plan([OLD, OLD, {**fixed, "file": None}], FORK)["msg"]
    assert plan([OLD, OLD, fixed])["due"] == {}


def test_new_rules_are_not_given_to_some_members(plan):
    assert "would leave out node-1, node-3" in plan([OLD] * 3, FORK, evnode_restart=["node-2"])["msg"]


def test_a_member_that_is_down_is_named(plan):
    assert len(plan([OLD] * 5, FORK, down=["node-5"])["due"]) == 4
    plan.restart.order(node_1="another chain file")
    assert any(line.startswith("WARNING: node-5 missed the chain file") for line in plan.restart.report({}))


@pytest.mark.parametrize("rules", [FORK, IMMINENT, PASSED])
@pytest.mark.parametrize("has_setting", [False, True])
@pytest.mark.parametrize("leader", ["node-1", "node-3"])
def test_a_member_that_lacks_the_clusters_rules_always_gets_them(plan, rules, has_setting, leader):
    result = plan([rules, rules, OLD], rules if has_setting else None, leader=leader)
    assert (result["due"], result["activates_at"]) == ({"node-3": sha256(rules)}, 0)
    assert result["source"] == (None if has_setting else "node-1")


def test_after_the_activation_the_rules_of_the_latest_block_count(plan):
    stuck = client(OLD, height=HEIGHT - 1)
    assert plan([PASSED, stuck, stuck], leader=None)["uploads"] == ["node-2", "node-3"]
    assert "which the chain has passed" in plan([PASSED, stuck, stuck], OLD, leader=None)["msg"]
    assert plan([OLD, OLD, client(PASSED, height=5)])["uploads"] == ["node-3"]


def test_one_member_that_still_keeps_up_cannot_take_a_fork_back(plan):
    assert "which the chain has passed" in plan([PASSED, PASSED, OLD], OLD)["msg"]


def test_an_edit_on_all_members_is_checked_and_loaded(plan):
    result = plan([client(OLD, FORK), client(OLD, FORK + b" "), FORK])
    assert result["due"] == {"node-1": sha256(FORK), "node-2": sha256(FORK + b" ")} and result["uploads"] == []
    assert "The edited /g.json adds osakaTime" in plan([client(OLD, PASSED)] * 3)["msg"]
    assert "cannot check" in plan([client(None, FORK)] * 3)["lines"][0]


@pytest.mark.parametrize("edited", [client(OLD, FORK), client(FORK)])
def test_an_edit_on_one_member_is_neither_spread_nor_overwritten(plan, edited):
    assert "that of node-2 has osakaTime" in plan([OLD, edited, OLD])["msg"]
    assert plan([OLD, edited, OLD], evnode_restart=["node-3"])["due"] == {}
    assert plan([OLD, edited, OLD], OLD)["uploads"] == ["node-2"]


def test_a_broken_file_is_replaced_only_on_request(plan):
    broken = client(OLD, file={"rules": None, "error": "it is not valid JSON"})
    assert "would not start again with /g.json" in plan([OLD, OLD, broken])["msg"]
    assert plan([OLD, OLD, broken], OLD)["uploads"] == ["node-3"]


def fail_after_one_member(plan, remaining_s):
    result = plan([OLD] * 3, FORK)
    result["activates_at"] = time.time() + remaining_s
    restart = plan.restart
    restart.order(**dict.fromkeys(NAMES, "another chain file"))
    restart.hosts["node-2"]["restart_joined"] = {"restart_reason": "another chain file"}
    restart.hosts["node-3"]["restart_joined"] = {"failed": True, "msg": "it exits"}
    return restart, decide("plan_revert", restart.hosts, **restart.variables)


def test_a_failure_reverts_the_other_members_too(plan):
    restart, revert = fail_after_one_member(plan, 500)
    assert revert["chains"] == {"node-2": sha256(OLD)}
    restart.hosts["node-2"]["restart_restored"] = {"restart_reason": "another chain file"}
    message = decide("report_revert", restart.hosts, restart_revert=revert, **restart.variables)["msg"]
    assert message == "it exits.\nnode-2 runs with its previous chain file again."


def test_a_failed_canary_is_reverted_first(plan):
    """The others may be restarted only once it is in sync again."""
    restart, _revert = fail_after_one_member(plan, 500)
    restart.hosts["node-3"].update(restart_joined={"restart_reason": "a file"}, restart_led={"failed": True})
    assert list(decide("plan_revert", restart.hosts, **restart.variables)["chains"]) == ["node-3", "node-2"]


def test_nothing_is_reverted_close_to_the_activation(plan):
    restart, revert = fail_after_one_member(plan, 50)
    assert revert["chains"] == {}
    message = decide("report_revert", restart.hosts, restart_revert=revert, **restart.variables)["msg"]
    assert "Only node-2 loaded" in message and "evnode_execution_chain_file=/" in message


@pytest.mark.parametrize(
    ("remaining_s", "leader", "stops"), [(500, "node-1", False), (50, "node-1", True), (-5, "node-2", False)]
)
def test_a_late_rollout_continues_only_if_the_leader_has_the_rules(plan, remaining_s, leader, stops):
    restart, _revert = fail_after_one_member(plan, remaining_s)
    for name, host in restart.hosts.items():
        host["verification_current"] = {"status": {"leader": name == leader}}
    assert (
        "taken too long" in decide("require_time_for_restart", restart.hosts, **restart.variables).get("msg", "")
    ) is stops


def test_only_members_that_do_not_vote_get_the_rules_outside_a_rollout(plan):
    idle = client(OLD, is_voting=False)
    assert plan([PASSED, PASSED, idle], about="plan_missing_rules")["due"] == {"node-3": sha256(PASSED)}
    assert plan([PASSED, PASSED, OLD], about="plan_missing_rules")["due"] == {}
    assert plan([OLD, OLD, client(OLD, FORK, is_voting=False)], about="plan_missing_rules")["due"] == {}


def test_new_members_do_not_outvote_the_cluster(plan):
    idle = client(OLD, is_voting=False)
    assert plan([FORK, idle, idle], about="plan_missing_rules", joining=NAMES[1:])["uploads"] == list(NAMES[1:])
