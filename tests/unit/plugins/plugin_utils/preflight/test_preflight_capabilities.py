# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight warns about a port that only the sequencer's capabilities allow."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.preflight import run_preflight
from tests.unit.plugins.plugin_utils.preflight.test_preflight_causes import Chain
from tests.unit.plugins.typed_facts import make_evidence


@pytest.mark.parametrize(
    ("user", "port", "found"),
    [("chain", 443, ["RPC port 443"]), ("chain", 1024, []), ("root", 443, [])],
)
def test_a_low_port_needs_root(user, port, found):
    chain = Chain()
    profile = {**chain.profile(), "user": user, "ports": {"p2p": 7676, "rpc": port, "raft": None}}
    members = [{"name": name, "node_id": name, "address": f"10.0.0.{name[-1]}"} for name in chain.hosts]
    results = run_preflight(
        make_evidence(profile, chain.hosts, members, ["node-1"], chain.joiners, {}, {}, chain.options)
    )
    assert [result.found for result in results if result.id == "privileged-port"] == found
