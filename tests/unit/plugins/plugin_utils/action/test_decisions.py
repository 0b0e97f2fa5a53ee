# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run decides for joiners: whether a client's data is copied, and how much free space they have."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.client_unit import find_copied_unit
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.typed_facts import complete_variables


def inventory(**chain: t.Any) -> Run:
    """An inventory in which only the execution client's unit is set."""
    variables = {
        "groups": {"evnode_members": ["node-1"]},
        "hostvars": {"node-1": {"evnode_execution_service": "reth"}},
        "discovery_chain": {"joining": [], **chain},
    }
    return Run(complete_variables(variables))


@pytest.mark.parametrize(
    ("seed", "execution", "unit"), [("copy", {"url": "x"}, "reth"), ("copy", None, ""), ("follow", {"url": "x"}, "")]
)
def test_only_a_copied_chain_with_a_client_needs_the_clients_unit(seed: str, execution: t.Any, unit: str) -> None:
    assert find_copied_unit(inventory(seed=seed, sequencer={"execution": execution})) == (unit or None)
