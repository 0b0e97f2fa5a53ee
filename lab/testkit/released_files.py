# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The small files that a release leaves on the first member and in a backup. Unit tests convert the saved ones."""

from __future__ import annotations

import json
import os
import tarfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from lab.settings import CHECKOUT

DIRECTORY = CHECKOUT / "tests/unit/released/formats"
_PATTERNS = (
    "etc/evnode-ha/**/*",
    "etc/evnode-proxy/**/*",
    "var/lib/evnode-ha/**/*",
    "etc/systemd/system/*.service.d/*evnode-h*.conf",
    *(f"etc/systemd/system/evnode-{kind}-*.service" for kind in ("watch", "guard", "da")),
)


def read_host(root: Path) -> dict[str, Any]:
    """Return each file's mode and text, and each link's target, by path."""
    found: dict[str, Any] = {}
    for path in sorted(path for pattern in _PATTERNS for path in root.glob(pattern)):
        name = str(path.relative_to(root))
        if path.is_symlink():
            found[name] = {"link": str(path.readlink())}
        elif path.is_file():
            found[name] = {"mode": f"{path.stat().st_mode & 0o777:o}", "text": path.read_text(encoding="utf-8")}
    return found


def read_backup(tar: Path) -> dict[str, Any]:
    """Return the files beside the block store."""
    with tarfile.open(tar) as archive:
        members = [each for each in archive if each.isfile() and not each.name.startswith("./store/")]
        files = {each.name.removeprefix("./"): archive.extractfile(each) for each in members}
        return {name: {"text": file.read().decode()} for name, file in sorted(files.items()) if file}


def list_missing(release: str, part: str, files: Mapping[str, Any]) -> list[str]:
    """Return the saved files that the release has not written now. ``RECORD=1`` saves them anew.

    The part ``halted`` has only the files that the part ``running`` lacks.
    """
    path = DIRECTORY / f"{release}.json"
    saved = json.loads(path.read_text(encoding="utf-8")) if path.exists() else {}
    if os.environ.get("RECORD"):
        known = saved["running"] if part == "halted" else {}
        saved[part] = {name: file for name, file in files.items() if name not in known}
        path.write_text(json.dumps(saved, indent=1, sort_keys=True) + "\n", encoding="utf-8")
    return sorted(saved[part].keys() - files.keys())
