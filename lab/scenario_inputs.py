# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files of the checkout can change the result of a scenario."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

from lab.pass_records import is_code

_TESTKIT_IMPORT = re.compile(r"from lab\.testkit[\w.]* import (?:\([^)]*\)|.*)")
_PAGE = re.compile(r"[\w/.-]*\.md\b")


def build_input_filter(checkout: Path, scenario: str) -> Callable[[str], bool]:
    """Return a function that tells whether a path is an input of a scenario.

    Some scenarios run the commands of the manual. So a page counts if the scenario's code has its name.
    """
    names = set(_PAGE.findall(_read_code(checkout, scenario)))
    # If code builds a name, as in f"{page}.md", any page may be meant.
    endings = tuple(name if name == ".md" else f"/{name.lstrip('/')}" for name in names)

    def is_input(path: str) -> bool:
        if path.startswith("molecule/"):
            is_shared = path.count("/") == 1 or path.endswith(("default/create.yml", "default/destroy.yml"))
            return is_shared or path.startswith(f"molecule/{scenario}/")
        if path.startswith("tests/"):
            return scenario == "released" and path.startswith("tests/unit/released/")
        return is_code(path) or path in names or (path.startswith("docs/") and f"/{path}".endswith(endings))

    return is_input


def _read_code(checkout: Path, scenario: str) -> str:
    """Return the code of a scenario, and of the modules in `lab/testkit` that it imports, also indirectly."""
    testkit = checkout / "lab" / "testkit"
    pending = set((checkout / "molecule" / scenario).glob("*.py"))
    texts = {}
    while pending:
        path = pending.pop()
        texts[path] = path.read_text(encoding="utf-8")
        for word in set(re.findall(r"\w+", " ".join(_TESTKIT_IMPORT.findall(texts[path])))):
            pending |= {*testkit.glob(f"{word}.py"), *testkit.glob(f"{word}/*.py")} - texts.keys()
    return "\n".join(texts.values())
