# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard reports once whether it can kill the node, and does not alert on a node that restarts."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard import kill_check

if t.TYPE_CHECKING:
    from pathlib import Path

DOWN, HIDDEN, FOUND, RESTARTED = (None, None), ("1", None), ("1", 7), ("2", 8)


@pytest.mark.parametrize(
    ("polls", "expected", "is_marked"),
    [
        ([DOWN] * 3, [], False),
        ([FOUND, FOUND, DOWN, RESTARTED], ["process 7.", "process 8."], False),
        ([HIDDEN, DOWN, HIDDEN, RESTARTED], ["process 8."], False),
        ([HIDDEN] * 5, ["ALERT"], True),
        ([HIDDEN, HIDDEN, RESTARTED], ["ALERT", "process 8."], False),
    ],
    ids=["down", "restart", "exit during the check", "not found", "recovery"],
)
def test_each_change_is_logged_once(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    caplog: pytest.LogCaptureFixture,
    polls: list[tuple[str | None, int | None]],
    expected: list[str],
    is_marked: bool,
) -> None:
    sockets: dict[int, set[str]] = {}
    pid: int | None = None
    monkeypatch.setattr(kill_check, "listening_sockets", lambda: dict(sockets))
    check = kill_check.KillCheck(5001, lambda: pid, str(tmp_path))
    caplog.set_level("INFO")
    for state in polls:
        inode, pid = state
        sockets[5001] = {inode} if inode else set()
        check.poll()
    logged = caplog.messages
    assert len(logged) == len(expected)
    assert all(part in message for part, message in zip(expected, logged))
    assert (tmp_path / kill_check.CANNOT_KILL).exists() is is_marked
