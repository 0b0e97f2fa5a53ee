# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the DA monitor has its repair unit record the execution client's rules."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.disks import Directories
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.rules_record import LoadedRules
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair import client_rules


@pytest.mark.parametrize(
    ("client_unit", "pid", "invocation", "is_repairing", "requests"),
    [
        ("reth", "7", "new", False, [42]),
        ("reth", "7", "recorded", False, []),
        ("reth", "0", "new", False, []),
        ("reth", "7", "new", True, []),
        (None, "7", "new", False, []),
    ],
)
def test_each_start_is_recorded_once(monkeypatch, client_unit, pid, invocation, is_repairing, requests):
    """The request keeps the DA start height, and does not cancel a repair."""
    sent = []
    monkeypatch.setattr(client_rules.systemd, "show", lambda *_unit: {"MainPID": pid, "InvocationID": invocation})
    for name, value in {
        "read_directories": Directories(client_unit=client_unit),
        "is_member": True,
        "has_recent_repair_request": is_repairing,
        "read_record": LoadedRules("recorded"),
        "read_start_height": 42,
    }.items():
        monkeypatch.setattr(client_rules, name, lambda _unit, value=value: value)
    monkeypatch.setattr(client_rules, "send_request", lambda _unit, height: sent.append(height))
    client_rules.request_record("chain")
    assert sent == requests
