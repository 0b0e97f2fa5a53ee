# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A planned transfer while the leader is at its pending limit, where no drain can empty it."""

from __future__ import annotations

import pytest

from tests.unit.plugins.action.test_decide import CHAIN, NAMES, read_twice, run_decision

OK, DOWN = {"result": "ok"}, {"result": "unreachable"}


def decide(about, *accesses, height=400):
    hosts = {}
    for name, access in zip(NAMES, accesses, strict=True):
        hosts[name] = read_twice(leader=name == "node-1", height=height)
        hosts[name]["verification_reference"]["status"]["da"] = {"height": 400, "submitted": 350, "access": access}
        hosts[name] |= {"evnode_leader": "node-3", "evnode_maintenance": "node-1"}
        hosts[name]["evnode_config_overrides"] = {"node.max_pending_headers_and_data": 50}
    return run_decision(
        about, hosts, restart_member="node-1" if about == "require_peers_in_sync" else "", discovery_chain=CHAIN
    )


@pytest.mark.parametrize("about", ["check_leadership_transfer", "require_peers_in_sync", "check_maintenance_stop"])
def test_it_is_refused_unless_it_ends_the_pause(about):
    for access in (DOWN, OK):
        assert "node-1 has paused after block 400" in decide(about, *[access] * 3)["msg"]
    assert decide(about, DOWN, DOWN, OK)["successor"] == "node-3"


def test_a_chain_that_has_only_touched_its_limit_is_not_paused():
    assert decide("check_leadership_transfer", OK, OK, OK, height=401)["successor"] == "node-3"
