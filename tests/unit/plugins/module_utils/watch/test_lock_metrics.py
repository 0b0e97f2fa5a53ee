# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import re
import time
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import metrics
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig


@pytest.mark.parametrize(("age_s", "suspended"), [(0, 1), (601, 0)])
def test_a_lock_suspends_self_repair_until_it_expires(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, age_s: int, suspended: int
) -> None:
    (tmp_path / "lock.json").write_text(json.dumps({"run": "a-run", "renewed": time.monotonic() - age_s}))
    monkeypatch.setattr(metrics, "lock_path", lambda _unit: str(tmp_path / "lock.json"))
    text = metrics.render_metrics(WatchConfig("", 0, "127.0.0.1:1", "127.0.0.1:1"))
    values = dict(re.findall(r"^evnode_ha_(\w+) (\d+)$", text, re.MULTILINE))
    assert int(values["repair_suspended"]) == suspended
    assert int(values["run_lock_age_seconds"]) >= age_s
