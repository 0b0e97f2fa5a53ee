# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every plugin is announced in the release of its version_added, and every upgrade has numbered steps."""

from __future__ import annotations

import ast
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[3]
RELEASES = yaml.safe_load((ROOT / "changelogs" / "changelog.yaml").read_text(encoding="utf-8"))["releases"]


def version_added(path):
    """Return the version_added in a plugin's documentation, or None for a file without documentation."""
    text = path.read_text(encoding="utf-8")
    if path.suffix == ".yml":
        return yaml.safe_load(text)["DOCUMENTATION"]["version_added"]
    for node in ast.parse(text).body:
        if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") == "DOCUMENTATION":
            return yaml.safe_load(node.value.value)["version_added"]
    return None


@pytest.mark.parametrize("release", RELEASES)
@pytest.mark.parametrize(
    ("kind", "pattern"),
    [("modules", "modules/[!_]*.py"), ("callback", "callback/[!_]*.py")],
)
def test_release_announces_its_new_plugins(kind, pattern, release):
    entry_of_release = RELEASES[release]
    names = [entry["name"] for entry in {**entry_of_release, **entry_of_release.get("plugins", {})}.get(kind, [])]
    added = {path.stem for path in (ROOT / "plugins").glob(pattern) if version_added(path) == release}
    # Some plugins have been removed since.
    assert added <= set(names) and len(names) == len(set(names))
    readable = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8").replace("\\", "")
    assert [name for name in names if f"evnode.sequencer_ha.{name} - " not in readable] == []


@pytest.mark.parametrize("release", [release for release in RELEASES if release != "1.0.0"])
def test_release_summary_numbers_its_upgrade_steps(release):
    assert "\n\n1. " in RELEASES[release]["changes"]["release_summary"]
