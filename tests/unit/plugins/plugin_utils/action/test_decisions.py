# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run decides for joiners: whether a client's data is copied, and how much free space they have."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan.approval import _min_free_resources
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.client import client_unit
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.typed_facts import complete_variables


def inventory(hosts: dict[str, dict[str, t.Any]] | None = None, **chain: t.Any) -> Run:
    """An inventory with these results of preflight, in which only the execution client's unit is set."""
    results = {name: {"preflight_host": {"host": host} if host else None} for name, host in (hosts or {}).items()}
    variables = {
        "groups": {"evnode_members": ["node-1", *results]},
        "hostvars": {"node-1": {"evnode_execution_service": "reth"}, **results},
        "discovery_chain": {"joining": list(results), **chain},
    }
    return Run(complete_variables(variables))


@pytest.mark.parametrize(
    ("seed", "execution", "unit"), [("copy", {"url": "x"}, "reth"), ("copy", None, ""), ("follow", {"url": "x"}, "")]
)
def test_only_a_copied_chain_with_a_client_needs_the_clients_unit(seed: str, execution: t.Any, unit: str) -> None:
    assert client_unit(inventory(seed=seed, sequencer={"execution": execution})) == unit


def test_free_resources_are_the_minimum_of_the_joiners_including_their_own_nodes() -> None:
    hosts = {
        "node-2": {"free_bytes": 70, "store_bytes": None, "memory": {"available": 9, "node": None}},
        "node-3": {"free_bytes": 50, "store_bytes": 25, "memory": {"available": 5, "node": 3}},
    }
    assert _min_free_resources(inventory(hosts)) == (70, 8)
    assert _min_free_resources(inventory({"node-2": {}})) is None
    unread = {"free_bytes": None, "store_bytes": None, "memory": {"available": None, "node": None}}
    assert _min_free_resources(inventory({"node-2": unread})) == (0, 0)
