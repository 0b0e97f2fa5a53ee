# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A client that ev-node can use is not reported as silent."""

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import execution, http_client


@pytest.mark.parametrize(("code", "height"), [(4444, 9), (-32603, None)], ids=["pruned", "broken"])
def test_a_client_without_web3_and_block_0(monkeypatch: pytest.MonkeyPatch, code: int, height: int | None) -> None:
    def request(_server: object, json_body: t.Any, **_options: object) -> tuple[int, bytes]:
        if json_body["params"][:1] == ["latest"]:
            return 200, json.dumps({"result": {"number": "0x9", "hash": "0xab"}}).encode()
        return 200, json.dumps({"error": {"code": code if json_body["params"] else -32601}}).encode()

    monkeypatch.setattr(http_client.Server, "request", request)
    facts = execution.read_facts("http://127.0.0.1:1")
    assert (facts["version"], facts["genesis_hash"], facts["height"]) == (None, None, height)
