# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Links lead somewhere, and commands that a reader may copy are there."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._settings.request import STAGES, VERBS

CHECKOUT = Path(__file__).parents[3]
PAGES = [CHECKOUT / name for name in ("README.md", "CONTRIBUTING.md", "SECURITY.md", "awx/README.md", "lab/README.md")]
PAGES += sorted((CHECKOUT / "docs").rglob("*.md"))
TEXTS = {page: page.read_text(encoding="utf-8") for page in PAGES}


def anchors(text: str) -> set[str]:
    """What headings and rows of tables can be linked by."""
    heads = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    rows = re.findall(r'<a id="([^"]+)"></a>', text)
    return {re.sub(r"[^\w\- ]", "", head.lower()).replace(" ", "-") for head in heads} | set(rows)


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_every_link_leads_somewhere(page: Path) -> None:
    for link in re.findall(r"\]\(([^)\s]+)\)", TEXTS[page]):
        if "://" in link:
            continue
        path, _hash, anchor = link.partition("#")
        target = (page.parent / path).resolve() if path else page
        assert target.exists(), link
        if anchor:
            assert anchor in anchors(target.read_text(encoding="utf-8")), link


def test_every_command_of_make_exists() -> None:
    targets = set(re.findall(r"^([a-z][\w-]*):", (CHECKOUT / "Makefile").read_text(encoding="utf-8"), re.MULTILINE))
    named = {
        name for text in TEXTS.values() for name in re.findall(r"`make ([a-z-]+)|^ *make ([a-z-]+)", text, re.MULTILINE)
    }
    assert {one or other for one, other in named} <= targets


def test_every_command_of_ansible_finds_its_stages() -> None:
    commands = {
        found.partition(" #")[0].strip()
        for text in TEXTS.values()
        for found in re.findall(r"ansible-playbook (migrate\.yml -i inventory[^`\n]*)", text)
    }
    assert len(commands) > 8
    tags = {tag for command in commands for tag in re.findall(r"--(?:skip-)?tags ([\w,]+)", command)}
    assert {tag for some in tags for tag in some.split(",")} <= STAGES | VERBS | {"prepare"}


def test_what_is_asked_for_takes_the_place_of_the_last_stage() -> None:
    program = Path(sys.executable).parent / "ansible-playbook"
    argv = [str(program), "migrate.yml", "-i", "inventory.example", "--list-tasks", "--tags", "rollback"]
    shown = subprocess.run(argv, cwd=CHECKOUT, capture_output=True, text=True, timeout=600, check=False)
    assert shown.returncode == 0, shown.stderr
    assert "Let other runs in again" not in shown.stdout.rpartition("play #")[2].splitlines()[0]


def test_the_manual_lists_every_scenario() -> None:
    listed = re.findall(r"^\| `(\w+)` \|", TEXTS[CHECKOUT / "docs" / "testing.md"], re.MULTILINE)
    assert sorted(listed) == sorted(path.parent.name for path in (CHECKOUT / "molecule").glob("*/molecule.yml"))
