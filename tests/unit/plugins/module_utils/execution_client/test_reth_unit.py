# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight reads the flags of a host's reth, whoever has installed it."""

from __future__ import annotations

import os

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client import reth_unit
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

ARGUMENTS = ["node", "--p2p-secret-key-hex=secret", "--engine.persistence-threshold", "0", "--http"]
BINARIES = {"ev-reth": "/opt/ev-reth", "geth": "/reth/geth", "proxy": "/usr/bin/haproxy"}


@pytest.fixture(autouse=True)
def units(monkeypatch: pytest.MonkeyPatch) -> None:
    def find_unit(url: str, _host: object) -> str:
        if url not in BINARIES:
            raise HaError("no process listens there")
        return url

    monkeypatch.setattr(reth_unit, "find_unit", find_unit)
    raw = {"arguments": ARGUMENTS, "account": {"uid": os.geteuid(), "gid": os.getegid(), "groups": []}}
    monkeypatch.setattr(reth_unit, "read_unit", lambda unit: ({**raw, "binary": BINARIES[unit]}, ""))


@pytest.mark.parametrize(("named", "listening"), [("", "ev-reth"), ("ev-reth", "proxy")])
def test_only_the_checked_flags_leave_the_host(named: str, listening: str) -> None:
    flags = {"engine.persistence-threshold": "0"}
    assert reth_unit.read_reth(named, listening) == {"unit": "ev-reth", "flags": flags, "can_rebuild_block": False}


@pytest.mark.parametrize("listening", ["geth", "proxy", "a container"])
def test_anything_else_is_no_reth(listening: str) -> None:
    assert reth_unit.read_reth("", listening) is None


@pytest.mark.parametrize(
    ("content", "expected"),
    [(b"\0http" + reth_unit.REBUILD_BLOCK_FLAG.encode() + b"ws", True), (b"\0engine.other", False), (b"", False)],
)
def test_the_binary_tells_whether_it_has_the_flag(tmp_path, monkeypatch, content: bytes, expected: bool) -> None:
    (tmp_path / "ev-reth").write_bytes(content)
    monkeypatch.setitem(BINARIES, "ev-reth", str(tmp_path / "ev-reth"))
    assert reth_unit.read_reth("ev-reth", "")["can_rebuild_block"] is expected
