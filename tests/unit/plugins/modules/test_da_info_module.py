# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module da_info, as a drill calls it."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable

from ansible_collections.evnode.sequencer_ha.plugins.modules import da_info
from tests.unit.plugins.conftest import ModuleRun, RecordedNode


def test_it_waits_for_the_submission_of_the_latest_block(
    run_module: ModuleRun, recorded_node: Callable[[str], RecordedNode]
) -> None:
    node = recorded_node("raft")
    arguments = {"rpc_address": node.address, "submission_timeout": 0}
    pending = run_module(da_info, arguments)["submission"]
    assert not pending["done"] and pending["height"] > pending["submitted"]

    body = json.dumps({"value": base64.b64encode(pending["height"].to_bytes(8, "little")).decode()})
    for part in ("header", "data"):
        request = {"key": f"last-submitted-{part}-height"}
        node.put("POST", "/evnode.v1.StoreService/GetMetadata", request, {"status": 200, "body": body})
    assert run_module(da_info, arguments)["submission"]["done"]
