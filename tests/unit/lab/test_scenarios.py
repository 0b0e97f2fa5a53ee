# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which scenarios a command runs."""

from __future__ import annotations

import pytest

from lab.scenarios import select

KNOWN = ["ports", "migrate", "gates"]


@pytest.mark.parametrize(
    ("argv", "selected"),
    [([], ["migrate", "gates"]), (["gates", "ports"], ["ports", "gates"]), (["--extended"], KNOWN)],
)
def test_an_extended_scenario_runs_only_on_request(argv, selected):
    assert select(KNOWN, argv) == selected
