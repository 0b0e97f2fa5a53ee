# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.client_apis import (
    list_admin_flags,
    without_admin,
)

ALL = "debug,eth,net,trace,txpool,web3,rpc,reth,ots,flashbots,miner,mev"


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (["--http.api", "admin,eth,net"], ["--http.api", "eth,net"]),
        (["--ws.api=eth, Admin ,net"], ["--ws.api=eth,net"]),
        (["-http.api=eth,admin", "--ws.api", "admin,net"], ["-http.api=eth", "--ws.api", "net"]),
        (["--http.api=ALL"], [f"--http.api={ALL}"]),
        (["--http.api", "all,admin"], ["--http.api", ALL]),
        (["--http.api=admin,"], ["--http.api=rpc"]),
    ],
)
def test_admin_is_removed(before: list[str], after: list[str]) -> None:
    assert without_admin(["node", *before, "--ws"]) == ["node", *after, "--ws"]
    assert [word for flag in list_admin_flags(["node", *before]) for word in flag.arguments] == before
    assert list_admin_flags(after) == []


def test_other_arguments_stay() -> None:
    arguments = ["node", "admin", "--datadir", "admin", "--http.api", "eth, net", "--ws.api=eth,all", "--http.api"]
    assert without_admin(arguments) == arguments
