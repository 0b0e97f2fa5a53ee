# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host with the files that a release has left, below a temporary directory."""

from __future__ import annotations

import json
import sys
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import paths
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._upgrade import formats, records

UNIT = "ev-node"
SAVED = {path.stem: json.loads(path.read_text()) for path in sorted(Path(__file__).with_name("formats").glob("*.json"))}
_ROOTS = ("CONFIG_DIR", "STATE_DIR", "PROXY_DIR", "UNITS")


class OldHost:
    def __init__(self, root: Path, monkeypatch, release: str, *parts: str) -> None:
        self.root = root
        self.config_dir, self.state_dir, self.proxy_dir, self.unit_dir = (
            f"{root}{getattr(paths, name)}" for name in _ROOTS
        )
        self.config, self.state = Path(self.config_dir, UNIT), Path(self.state_dir, UNIT)
        for part in ("running", *parts):
            for name, file in SAVED[release][part].items():
                path = root / name
                path.parent.mkdir(parents=True, exist_ok=True)
                if "link" in file:
                    path.symlink_to(file["link"])
                else:
                    path.write_text(file["text"])
                    path.chmod(int(file["mode"], 8))
        originals = {name: getattr(paths, name) for name in _ROOTS}
        for module in [module for name, module in sys.modules.items() if ".module_utils._" in name]:
            for name, path in originals.items():
                if module is not paths and getattr(module, name, None) == path:
                    monkeypatch.setattr(module, name, f"{root}{path}")
        monkeypatch.setattr(formats, "STATE_DIR", self.state_dir)
        moved = tuple(each._replace(root=f"{root}{each.root}") for each in records.CONVERSIONS)
        monkeypatch.setattr(records, "CONVERSIONS", moved)

    def files(self) -> dict[str, tuple[bytes, int]]:
        found = (path for path in self.root.rglob("*") if path.is_file() and not path.is_symlink())
        return {str(path.relative_to(self.root)): (path.read_bytes(), path.stat().st_mode & 0o777) for path in found}
