# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA position and the repairs share one request file."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair import position, request


@pytest.fixture(autouse=True)
def member(monkeypatch, tmp_path, fake_clock):
    monkeypatch.setattr(request, "request_path", lambda _unit: str(tmp_path / "request.json"))
    monkeypatch.setattr(request, "SYSTEM_CLOCK", fake_clock)
    for name, result in {"is_member": True, "has_start_height": False, "find_start_height": 7}.items():
        monkeypatch.setattr(position, name, lambda *_arguments, result=result: result)
    monkeypatch.setattr(position, "read_start_height", lambda _unit: 5)


@pytest.mark.parametrize("cause", request.CAUSES)
def test_a_new_position_waits_until_the_repair_unit_could_read_a_repair_request(fake_clock, cause):
    request.send_request("chain", None, cause, "node-2")

    fake_clock.sleep(2)
    position.update_position("chain", None, None)
    assert request.read_request("chain")[1:] == (None, cause, "node-2")

    fake_clock.sleep(position.POLL_INTERVAL_S)
    position.update_position("chain", None, None)
    assert request.read_request("chain")[1:] == (7, None, None)


def test_a_new_position_replaces_an_earlier_one():
    request.send_request("chain", 6)
    position.update_position("chain", None, None)
    assert request.read_request("chain").start_height == 7
