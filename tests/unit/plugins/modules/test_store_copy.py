# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy.transfer import Source
from ansible_collections.evnode.sequencer_ha.plugins.modules import store_copy
from tests.unit.plugins.conftest import ModuleRun

PROFILE = {"unit": "chain", "db_path": "/srv/chain/data", "user": "chain", "group": "chain"}


@pytest.mark.parametrize(("limit", "seconds"), [(60, 60), (0, 10**6), (10**9, 10**6)])
def test_server_lifetime_covers_both_copies_and_the_checkpoint(
    run_module: ModuleRun, monkeypatch: pytest.MonkeyPatch, limit: int, seconds: int
) -> None:
    lifetimes: list[int] = []

    def serve(_store: object, _readers: object, address: str, port: int, lifetime: int, _state_dir: str) -> Source:
        lifetimes.append(lifetime)
        return Source(address, port, "chain", "ssh-ed25519 key")

    monkeypatch.setattr(store_copy.transfer, "serve", serve)
    monkeypatch.setattr(store_copy.incomplete_copy, "clean_up", lambda *_host: None)
    monkeypatch.setattr(store_copy.pause, "is_paused", lambda _unit: False)
    arguments: dict[str, t.Any] = {
        "state": "served",
        "profile": PROFILE,
        "address": "10.0.0.1",
        "port": 7,
        "limit": limit,
    }
    assert run_module(store_copy, arguments)["sources"]["chain"]["port"] == 7
    assert lifetimes == [2 * seconds + 7200]


def test_check_mode_copies_nothing_and_returns_no_deprecated_key(run_module: ModuleRun) -> None:
    result = run_module(store_copy, {"state": "copied", "profile": PROFILE}, check=True)
    assert result["changed"] is False and "skipped" not in result
