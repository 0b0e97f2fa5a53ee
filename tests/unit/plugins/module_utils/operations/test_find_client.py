# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An action gets the unit of the execution client that really serves the node."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import find_client, halt, states

MEMBER = Member({"unit": "chain", "execution": {"eth_url": ""}}, {}, "a")


@pytest.mark.parametrize(
    ("pid", "height", "unit"),
    [(7, 70, "reth"), (0, None, "reth"), (0, 70, None)],
    ids=["running", "stopped, but recorded", "replaced by a container"],
)
def test_a_recorded_unit_counts_unless_another_client_serves(
    monkeypatch: pytest.MonkeyPatch, pid: int, height: int | None, unit: str | None
) -> None:
    monkeypatch.setattr(find_client, "read_execution_unit", lambda *_arguments: SimpleNamespace(unit="reth", pid=pid))
    monkeypatch.setattr(find_client, "read_facts", lambda _url: {"height": height})
    result = states.STATES["client_found"](MEMBER, False)
    assert (result.changes, result.returned["client_unit"], bool(result.returned["reason"])) == ([], unit, not unit)


def test_resume_starts_a_recorded_client_that_a_killed_backup_has_paused(monkeypatch: pytest.MonkeyPatch) -> None:
    resumed: list[str] = []
    monkeypatch.setattr(halt, "block_start", lambda *_arguments, **_options: True)
    monkeypatch.setattr(halt, "end_drain", lambda _unit: None)
    monkeypatch.setattr(halt, "read_peers", lambda *_arguments: SimpleNamespace(client_unit="reth"))
    monkeypatch.setattr(halt, "pause", SimpleNamespace(is_paused=lambda _unit: True, resume=resumed.append))
    halt.lift(MEMBER, False)
    assert resumed == ["reth"]
