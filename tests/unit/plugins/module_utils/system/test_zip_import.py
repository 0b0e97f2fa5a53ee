# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Host code is compiled once when it is imported from an archive, and gets the same names as with Python's importer."""

from __future__ import annotations

import json
import subprocess
import sys
import zipfile
from pathlib import Path

HOST_CODE = Path(__file__).parents[5] / "plugins" / "module_utils"
IMPORT = """
import collections, json, sys, zipimport
compiled = collections.Counter()
sys.addaudithook(lambda event, values: event == "compile" and compiled.update([values[1]]))
sys.path.insert(0, sys.argv[1])
import host._system
from host._node import rpc
from host._system import files
import other
names = {module.__name__: module.__file__ for module in (host._node, rpc, files)}
counts = {name: compiled[path] for name, path in names.items()}
print(json.dumps([names, counts, type(other.__loader__) is zipimport.zipimporter]))
"""


def test_each_file_is_compiled_once(tmp_path: Path) -> None:
    archive = tmp_path / "payload.zip"
    with zipfile.ZipFile(archive, "w") as packed:
        packed.writestr("host/__init__.py", "")
        packed.writestr("other.py", "")
        for path in HOST_CODE.glob("*/*.py"):
            packed.write(path, f"host/{path.relative_to(HOST_CODE)}")
    done = subprocess.run([sys.executable, "-I", "-c", IMPORT, str(archive)], capture_output=True, check=True)
    names, counts, is_other_untouched = json.loads(done.stdout)
    assert names == {
        "host._node": f"{archive}/host/_node/__init__.py",
        "host._node.rpc": f"{archive}/host/_node/rpc.py",
        "host._system.files": f"{archive}/host/_system/files.py",
    }
    assert counts == dict.fromkeys(names, 1)
    assert is_other_untouched
