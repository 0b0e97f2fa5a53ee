# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run makes the Compose changes itself, unless something is in the way. It then prints them."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.compose_block import replace_block
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.client_flags import (
    PERSISTENCE_FLAGS,
    REBUILD_BLOCK_FLAG,
    UNWIND_FLAG,
    parse_flags,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt import compose_steps, compose_yaml
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt.cluster_flags import with_cluster_flags
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt.whole_plan import Planner, WholePlan
from tests.unit.plugins.plugin_utils.adopt.compose_facts import binding, compose_facts, parse_blocks
from tests.unit.plugins.plugin_utils.adopt.test_neighbours import OTHER, SEQUENCER, full_node, other, stack
from tests.unit.plugins.plugin_utils.adopt.test_plan import TARGET


def with_projects(facts: Any) -> Any:
    client = facts["client"]
    others = [each["container"] for each in client["network"]["containers"]]
    facts["network"]["containers"][0]["container"] = client["origin"]["container"]
    return {**facts, "compose": compose_facts(facts["origin"]["container"], client["origin"]["container"], *others)}


def plan(facts: Any, state: str = "adopted", *, edits_compose: bool = True) -> WholePlan:
    return Planner(facts, TARGET, edits_compose=edits_compose).plan(state)


def blocks(steps: Any) -> dict[str, Any]:
    return {step["project"]["path"]: yaml.safe_load(step["block"])["services"] for step in steps}


def faucet_stack() -> Any:
    return with_projects(stack(other(variables={"RPC": "http://reth:8545"}), taken=(8545,)))


def test_the_run_makes_the_changes_that_it_would_print() -> None:
    with pytest.raises(HaError, match="because evnode_edit_compose is false") as raised:
        plan(faucet_stack(), edits_compose=False)
    preparation = plan(faucet_stack()).preparation
    assert blocks(preparation["steps"]) == parse_blocks(raised.value.message)
    assert [step["recreated"] for step in preparation["steps"]] == [{"reth": "chain-reth-1"}, {"app": "app"}]
    assert preparation["connections"] == [{"container": "app", "address": "172.17.0.1", "port": 8547, "is_peer": False}]


def test_the_predicted_move_is_the_one_that_follows() -> None:
    predicted = plan(faucet_stack())
    ports = (binding(8545, 8547, "127.0.0.1"), binding(8545, 8547, "172.17.0.1"))
    facts = with_projects(stack(other(), ports=ports, taken=(8545,)))
    facts["compose"]["projects"] = compose_steps.with_blocks(
        facts["compose"]["projects"], predicted.preparation["steps"]
    )
    actual = plan(facts)
    assert actual.preparation is None and "--http.port=8547" in actual.move.unit_texts["ev-node-client"]
    assert actual.fingerprint == predicted._replace(preparation=None).fingerprint != predicted.fingerprint


def test_the_moved_services_are_disabled_in_the_same_block_and_not_recreated() -> None:
    (step, *_others) = plan(faucet_stack()).finish.steps
    assert blocks([step])[SEQUENCER] == {
        "reth": {"ports": ["127.0.0.1:8547:8545", "172.17.0.1:8547:8545"], "profiles": ["moved"]},
        "sequencer": {"profiles": ["moved"]},
        "explorer": {
            "depends_on": {name: {"condition": "service_started", "required": False} for name in ("reth", "sequencer")}
        },
    }
    assert step["recreated"] == {}


def test_a_secret_is_in_neither_the_block_nor_the_diff() -> None:
    facts = with_projects(stack(full_node("--trusted-peers=enode://ab@reth:30303", "--nodekeyhex=s3cr3t")))
    planned = plan(facts)
    diffs = compose_steps.list_diffs(planned.compose_steps, facts["compose"]["projects"])
    assert planned.secrets == {"APP_COMMAND_SECRET_1": "s3cr3t"}
    assert "s3cr3t" not in repr([planned.steps, planned.preparation, diffs])
    assert [diff["after_header"] for diff in diffs] == [SEQUENCER, OTHER, "/srv/other/.env"]
    assert planned.preparation["connections"][0]["is_peer"]


def test_a_container_in_the_network_of_a_recreated_one_is_recreated_too() -> None:
    facts = faucet_stack()
    containers = facts["compose"]["projects"]["other"]["containers"]
    containers["side"] = {"name": "side-1", "id": "51de", "network_mode": f"container:{containers['app']['id']}"}
    assert plan(facts).preparation["steps"][1]["recreated"] == {"app": "app", "side": "side-1"}


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ({"problem": "/srv/other belongs to user eve"}, "because /srv/other belongs to user eve."),
        ({"outdated": ["app"]}, "because 'docker compose up' in /srv/other would recreate app even now."),
        ({"block": "services: {app: {ports: !reset []}}"}, f"because the marked block in {OTHER} was edited"),
        ({"block": "services: []"}, f"because the marked block in {OTHER} was edited"),
    ],
)
def test_one_project_in_the_way_leaves_all_to_the_operator(change: dict[str, Any], reason: str) -> None:
    facts = faucet_stack()
    facts["compose"]["projects"]["other"].update(change)
    with pytest.raises(HaError) as raised:
        plan(facts)
    assert reason in raised.value.message and [*parse_blocks(raised.value.message)] == [SEQUENCER, OTHER]


@pytest.mark.parametrize(
    ("neighbour", "reason"),
    [
        (other(directory="", connected_ports=[8545]), "Docker Compose has not created container app"),
        (other(arguments=["172.18.0.3:8545"]), "only you can make the last of them"),
    ],
)
def test_a_change_outside_of_compose_is_printed(neighbour: dict[str, Any], reason: str) -> None:
    with pytest.raises(HaError, match=reason):
        plan(with_projects(stack(neighbour)))


def test_the_client_gets_another_port_and_stays_only_if_nobody_can_publish_it() -> None:
    ports = (binding(8545, 8545, "127.0.0.1"), binding(8551, 8551, "127.0.0.1"))
    facts = with_projects(stack(ports=ports, taken=(30303,)))
    assert "--port=30304" in plan(facts).move.unit_texts["ev-node-client"]
    by_hand = plan(facts, edits_compose=False)
    assert by_hand.move.request["client"] is None and "profiles: ['moved']" in "\n".join(by_hand.finish.manual)


def test_a_preparation_without_a_move_can_be_undone() -> None:
    facts = faucet_stack()
    undo = [{**step, "block": ""} for step in plan(facts).preparation["steps"]]
    facts["compose"]["undo"] = undo
    assert plan(facts, "returned").finish.steps == undo
    by_hand = plan(facts, "returned", edits_compose=False)
    assert not by_hand.steps and by_hand.finish.manual[1:] == [f"  {SEQUENCER}", f"  {OTHER}"]


@pytest.mark.parametrize("text", ["1e3", "0o7", "no", "22:22", "it's", " x", "a: b", "#", "ü", "a\n b\n", "", "~"])
def test_every_text_is_quoted_and_an_edit_of_the_block_is_kept(text: str) -> None:
    block = compose_yaml.merge("services: {app: {init: true, ports: ['1:1']}}", {"app": {"command": [text] * 2}})
    assert yaml.safe_load(block) == {"services": {"app": {"init": True, "ports": ["1:1"], "command": [text] * 2}}}
    scalars = [event for event in yaml.parse(block) if isinstance(event, yaml.ScalarEvent)]
    assert all(event.style for event in scalars[-2:])
    assert compose_yaml.merge(f"# mine\n{block}", {"app": {"ports": ["1:1"]}}) == f"# mine\n{block}"


@pytest.mark.parametrize("own", ["services: {}", "services: {}\n", "---\nservices: {}\n...\n", "services: {} # x\r\n"])
def test_the_block_is_a_document_of_its_own(own: str) -> None:
    text = replace_block(own, compose_yaml.merge("", {"app": {"user": "1"}}))
    assert list(yaml.safe_load_all(text)) == [{"services": {}}, {"services": {"app": {"user": "1"}}}]


ALL = (REBUILD_BLOCK_FLAG, *PERSISTENCE_FLAGS)
THRESHOLD, BUFFER = (f"--{name}" for name in PERSISTENCE_FLAGS)


@pytest.mark.parametrize(
    ("arguments", "known", "expected"),
    [
        ([], ALL, [f"--{REBUILD_BLOCK_FLAG}", f"{THRESHOLD}=0", f"{BUFFER}=0"]),
        ([f"--{UNWIND_FLAG}"], (), []),
        ([THRESHOLD, "0"], PERSISTENCE_FLAGS, [THRESHOLD, "0", f"{BUFFER}=0"]),
        ([BUFFER, "2"], PERSISTENCE_FLAGS, [BUFFER, "2"]),
    ],
)
def test_the_unit_gets_the_flags_that_its_binary_knows(arguments: list[str], known: Any, expected: list[str]) -> None:
    words, changes = with_cluster_flags(parse_flags(["node", *arguments]), known, hides_admin=False)
    assert words == ["node", *expected] and bool(changes) == (arguments != expected)


@pytest.mark.parametrize(("hides_admin", "apis"), [(True, "eth"), (False, "admin,eth")])
def test_admin_goes_only_if_the_rpc_will_be_served(*, hides_admin: bool, apis: str) -> None:
    assert with_cluster_flags(parse_flags(["--http.api", "admin,eth"]), (), hides_admin=hides_admin)[0][1] == apis


@pytest.mark.parametrize(("unruled", "is_refused"), [([8545, 30303], True), ([30303], False)])
def test_a_published_rpc_needs_a_rule_in_the_firewall(unruled: list[int], *, is_refused: bool) -> None:
    ports = (binding(8545, 8545), binding(30303, 30303))
    facts = {**with_projects(stack(ports=ports)), "firewall": "ufw", "unruled_ports": unruled}
    refusal = plan(facts).move.firewall_refusal
    assert bool(refusal) is is_refused is ("\nufw allow from any to any proto tcp port 8545\n" in refusal)
