# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A full node beside an adopted member gets all members as peers, and keeps its other peers."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt.compose_steps import ManualEditError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt.full_nodes import PeerPlan, plan_peers
from tests.unit.plugins.plugin_utils.adopt.compose_facts import compose_facts, neighbour, program

NODES = [f"/ip4/10.0.0.{number}/tcp/7676/p2p/ID{number}" for number in (1, 2, 3, 4)]
ENODES = [f"enode://{number}{number}@10.0.0.{number}:30303" for number in (1, 2, 3, 4)]
AT_GATEWAY, STRANGER = "/ip4/172.17.0.1/tcp/7676/p2p/ID1", "/dns4/seed.example/tcp/1/p2p/OTHER"


def plan(*arguments: str, members: Any = (0, 1, 2), earlier: Any = (), **project: Any) -> PeerPlan:
    container = neighbour("app")["container"]
    compose = {**compose_facts(container), "peers": earlier}
    compose["projects"]["chain"].update(project)
    facts = {
        "containers": [{"container": container, "program": program("/usr/bin/app", *arguments)}],
        "enodes": {f"node-{number}": ENODES[number] for number in members},
        "compose": compose,
    }
    return plan_peers(facts, [NODES[number] for number in members])


def command(planned: PeerPlan) -> list[str]:
    (step,) = planned.request["steps"]
    return yaml.safe_load(step["block"])["services"]["app"]["command"]


def test_the_missing_members_are_added_and_tested() -> None:
    planned = plan("start", "--evnode.p2p.peers", f"{STRANGER},{AT_GATEWAY}", "--home=/x")
    assert command(planned) == [
        "start",
        "--evnode.p2p.peers",
        ",".join([STRANGER, AT_GATEWAY, *NODES[1:3]]),
        "--home=/x",
    ]
    assert [(each["address"], each["port"]) for each in planned.request["connections"]] == [
        ("10.0.0.2", 7676),
        ("10.0.0.3", 7676),
    ]


def test_a_member_that_has_left_is_removed() -> None:
    planned = plan(f"--trusted-peers={','.join(ENODES[:3])}", members=(0, 1, 3), earlier=ENODES[:3])
    assert command(planned) == [f"--trusted-peers={ENODES[0]},{ENODES[1]},{ENODES[3]}"]


def test_a_full_node_with_all_members_is_not_recreated() -> None:
    planned = plan(f"--rollkit.p2p.peers={','.join([AT_GATEWAY, *NODES[1:3]])}", earlier=NODES[:3], outdated=["app"])
    assert (planned.containers, planned.request["steps"]) == (["app"], [])


@pytest.mark.parametrize("argument", [f"--evnode.p2p.peers={STRANGER}", "--trusted-peers=", f"--bootnodes={ENODES[0]}"])
def test_a_node_of_another_chain_is_left_alone(argument: str) -> None:
    planned = plan(argument)
    assert (planned.containers, planned.request["steps"]) == ([], [])


def test_a_pending_edit_of_the_operator_is_not_applied() -> None:
    with pytest.raises(ManualEditError, match="would recreate app"):
        plan(f"--evnode.p2p.peers={AT_GATEWAY}", outdated=["app"])
