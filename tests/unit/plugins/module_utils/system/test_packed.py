# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A zipapp contains exactly the listed modules, and they suffice to import it."""

from __future__ import annotations

import io
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import packed
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.packed_modules import MODULES

CHECKOUT = Path(__file__).parents[5]
IMPORT = "import importlib, sys; sys.path.insert(0, sys.argv[1]); importlib.import_module(sys.argv[2]).main"


@pytest.mark.parametrize("entry", MODULES)
def test_every_zipapp_can_be_imported(tmp_path: Path, entry: str) -> None:
    path = tmp_path / "app.pyz"
    path.write_bytes(packed.pack(entry))
    subprocess.run([sys.executable, "-I", "-c", IMPORT, str(path), f"evnode_ha.{entry}"], check=True)


def test_only_listed_files_change_the_zipapp_and_its_version(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    names = ["_a/entry.py", "_a/near.py", "_a/unused.py", "_b/far.py"]
    monkeypatch.setattr(packed, "__file__", str(tmp_path / "_system/packed.py"))

    def pack_with_edit(edited: str | None) -> tuple[bytes, bytes]:
        for name in names:
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_text("# edited\n" if name == edited else "")
        content = packed.pack_modules("_a.entry", {"_a": "entry\n    near", "_b": "far"})
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            return content, archive.read("evnode_ha/__init__.py")

    content, version = pack_with_edit(None)
    assert [name for name in names if pack_with_edit(name)[0] == content] == ["_a/unused.py"]
    assert pack_with_edit("_b/far.py")[1] != version


def test_the_release_is_that_of_the_collection() -> None:
    assert f"\nversion: {packed.RELEASE}\n" in (CHECKOUT / "galaxy.yml").read_text(encoding="utf-8")
