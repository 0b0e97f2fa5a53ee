# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages import only from those below them, as ``ARCHITECTURE.md`` lists them."""

from __future__ import annotations

import ast
import graphlib
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
_MANUAL = (ROOT / "ARCHITECTURE.md").read_text(encoding="utf-8").partition("### Controller code")
_PACKAGE = re.compile(r"^\| `(_\w+)/` \|", re.MULTILINE)
FROM_TOP = {"module_utils": _PACKAGE.findall(_MANUAL[0]), "plugin_utils": _PACKAGE.findall(_MANUAL[2])}
"""By tree, the packages for hosts and those for the controller, from the top."""


def imported_packages(path: Path) -> set[str]:
    """Return the packages that a file imports from, for type checks as well: Ansible sends these to the host too."""
    packages = set()
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.ImportFrom) and node.level == 2:
            packages.update([node.module.split(".")[0]] if node.module else [alias.name for alias in node.names])
    return packages


@pytest.mark.parametrize("tree", FROM_TOP)
def test_the_manual_lists_every_package(tree: str) -> None:
    code = ROOT / "plugins" / tree
    packages = {path.parent.name for path in code.glob("*/*.py")}
    assert sorted(FROM_TOP[tree]) == sorted(packages)
    assert not list(code.glob("*.py"))


@pytest.mark.parametrize(("tree", "package"), [(tree, package) for tree in FROM_TOP for package in FROM_TOP[tree]])
def test_a_package_imports_only_from_those_below_it(tree: str, package: str) -> None:
    below = set(FROM_TOP[tree][FROM_TOP[tree].index(package) + 1 :])
    for path in (ROOT / "plugins" / tree / package).glob("*.py"):
        assert imported_packages(path) <= below, path.name


@pytest.mark.parametrize("package", [f"{tree}/{name}" for tree in FROM_TOP for name in FROM_TOP[tree]])
def test_the_files_of_a_package_have_no_import_cycle(package: str) -> None:
    imports = {
        path.stem: {
            node.module or alias.name
            for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
            if isinstance(node, ast.ImportFrom) and node.level == 1
            for alias in node.names
        }
        for path in (ROOT / "plugins" / package).glob("*.py")
    }
    if package == "module_utils/_system":
        for name in ("trust", "trusted_path"):
            imports[name].remove("as_account")  # only the type Account, for the type checker
    assert set(graphlib.TopologicalSorter(imports).static_order()) == set(imports)
