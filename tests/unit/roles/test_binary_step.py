# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One member tests a binary, unless any member has run it."""

from __future__ import annotations

from pathlib import Path

import pytest

from .runs import role, synced_members
from .stub_modules import run_with_stubs


@pytest.mark.parametrize(("has_run", "testers"), [(False, ["node-2"]), (True, [])])
def test_only_a_new_binary_is_tested(tmp_path: Path, has_run: bool, testers: list[str]) -> None:
    hosts, answers = synced_members(leader="node-1")
    answers["member_binary"] = {name: {"has_run": has_run and name == "node-3"} for name in hosts}
    step = role("restart", "test_binary", restart_binary_host="node-2", restart_binary_sha256="aa")
    run = run_with_stubs(tmp_path, [step], hosts, answers)
    assert [call.host for call in run.of("member_binary", "binary_tested")] == testers, run.shown
