# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An execution client does not stay paused after a halt."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import halt


def test_resume_starts_a_recorded_client_that_a_killed_backup_has_paused(monkeypatch: pytest.MonkeyPatch) -> None:
    resumed: list[str] = []
    monkeypatch.setattr(halt, "block_start", lambda *_arguments, **_options: True)
    monkeypatch.setattr(halt, "end_drain", lambda _unit: None)
    monkeypatch.setattr(halt, "read_peers", lambda *_arguments: SimpleNamespace(client_unit="reth"))
    monkeypatch.setattr(halt, "pause", SimpleNamespace(is_paused=lambda _unit: True, resume=resumed.append))
    halt.lift(Member({"unit": "chain", "execution": {"eth_url": ""}}, {}, "a"), False)
    assert resumed == ["reth"]
