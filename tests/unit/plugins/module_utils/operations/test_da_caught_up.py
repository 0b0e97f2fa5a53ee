# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run reports after it has restarted a member with a frozen DA-included height."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.da import InclusionWait
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import node_states
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError


def wait(monkeypatch, *, advanced, lag):
    monkeypatch.setattr(node_states, "wait_for_inclusion", lambda *_arguments: InclusionWait(advanced, lag, 100))
    return node_states.wait_for_da(SimpleNamespace(name="node-2", profile={"rpc_address": ""}), False, timeout=1)


def test_a_height_that_stays_frozen_is_an_error_with_its_block(monkeypatch):
    with pytest.raises(HaError, match=r"node-2 is still frozen, at block 70, 30 blocks behind\. .* repeat the repair"):
        wait(monkeypatch, advanced=0, lag=30)


def test_a_height_that_advances_is_a_warning_until_it_has_caught_up(monkeypatch):
    assert wait(monkeypatch, advanced=5, lag=30).warnings == ["node-2 has 30 more blocks to find on the DA layer."]
    assert wait(monkeypatch, advanced=35, lag=0).warnings == []
