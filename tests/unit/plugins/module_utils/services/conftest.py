# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import functools
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import (
    da_monitor_service,
    drain_service,
    guard_service,
    install,
    mounts,
    needrestart,
    watch_service,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.packed import pack
from tests.unit.plugins.module_utils.services.fake_host import FakeHost

_pack_once = functools.lru_cache(pack)


@pytest.fixture
def host(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> FakeHost:
    monkeypatch.setattr(mounts, "MOUNTS_UNITS", str(tmp_path_factory.mktemp("mounts") / "systemd/system"))
    monkeypatch.setattr(install, "LIBRARY_DIR", str(tmp_path))
    monkeypatch.setattr(needrestart, "DIRECTORY", str(tmp_path / "no-needrestart"))
    monkeypatch.setattr(watch_service, "create_account", lambda *_arguments, check: {})
    for module in (da_monitor_service, drain_service, guard_service, watch_service):
        monkeypatch.setattr(module, "pack", _pack_once)
    config_dir = tmp_path_factory.mktemp("etc")
    (config_dir / "chain").mkdir()
    return FakeHost(tmp_path, str(config_dir))
