# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The page of checks omits a reason only if the operator has nothing to weigh."""

from __future__ import annotations

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import RULES, WARN
from lab.docs import DOCS, LISTED_ERRORS


def test_checks_without_a_row_are_simple_errors() -> None:
    page = (DOCS / "reference" / "checks.md").read_text(encoding="utf-8")
    omitted = [rule for rule in RULES.values() if f'<a id="{rule.id}">' not in page and f"### {rule.id}\n" not in page]
    assert [rule.id for rule in omitted if WARN in rule.severities or rule.steps] == []


def test_listed_errors_exist() -> None:
    assert set(LISTED_ERRORS) <= RULES.keys()
