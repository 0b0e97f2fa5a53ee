# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The page of checks omits a reason only if the operator has nothing to weigh."""

from __future__ import annotations

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import RULES, WARN
from lab.docs import SELF_EXPLANATORY


def test_checks_without_a_row_exist_and_are_simple_errors() -> None:
    assert [name for name in SELF_EXPLANATORY if WARN in RULES[name].severities or RULES[name].steps] == []
