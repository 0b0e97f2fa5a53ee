# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module da_info."""

from __future__ import annotations

import base64
import json
import os
from collections.abc import Callable

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import da
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import service_account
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


@pytest.mark.skipif(os.geteuid() != 0, reason="switches to another account")
@pytest.mark.parametrize(("user", "uid"), [("daemon", 1), ("", 65534), ("root", 65534), ("no-such-user", 65534)])
def test_root_does_not_send_requests_to_the_da_address(
    run_module: ModuleRun, monkeypatch: pytest.MonkeyPatch, user: str, uid: int
) -> None:
    settings = da_client.DaSettings("http://127.0.0.1:1")
    monkeypatch.setattr(service_account, "BOOTED", "/")
    monkeypatch.setattr(service_account, "show", lambda unit, *_args, **_kwargs: {"User": user * (unit == "a.service")})
    monkeypatch.setattr(da, "read_da_settings", lambda _unit: settings)
    monkeypatch.setattr(da_client, "probe", lambda *_args, **_kwargs: {"result": "unreachable", "uid": os.geteuid()})
    encoded = base64.b64encode(json.dumps(settings._asdict()).encode()).decode()
    result = run_module(da_info, {"settings": encoded, "service": "a", "unit": "a"})
    assert (result["access"]["uid"], result["current_access"]["uid"]) == (uid, uid)
