# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sections of the docs that messages name are there."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]


@pytest.mark.parametrize(("page", "name"), [("runbook.md", "the runbook"), ("reference/checks.md", "docs/verdicts.md")])
def test_sections_that_messages_name_are_there(page: str, name: str) -> None:
    headings = re.findall(r"^#+ (.+)$", (ROOT / "docs" / page).read_text(encoding="utf-8"), re.MULTILINE)
    sources = [path.read_text(encoding="utf-8") for path in (ROOT / "plugins").rglob("*.py")]
    named = {section for text in sources for section in re.findall(rf"{name}, section '([^']+)'", text)}
    assert named and named <= set(headings)
