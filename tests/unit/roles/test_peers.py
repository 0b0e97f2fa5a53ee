# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writing a full node's peers restarts its execution client, and with it the node."""

from __future__ import annotations

import pytest

from .runs import role
from .stub_modules import run_with_stubs


@pytest.mark.parametrize(("tag", "states"), [("clients", ["read", "peered"]), ("repair", ["read"])])
def test_a_repair_of_a_single_sequencer_leaves_the_peers_alone(tmp_path, tag, states):
    task = role("clients", "peers", evnode_client_parts=["peers"], evnode_run_tags=[tag])
    hosts = {"node-1": {"discovery_chain": {"state": "single", "joining": []}}}
    run = run_with_stubs(tmp_path, [task], hosts, {"client_path": {"host": {}, "changes": []}})
    assert [call.arguments["state"] for call in run.calls] == states
