# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let a host compile the files of Ansible's module archives and of root's zipapps once, instead of at every start."""

from __future__ import annotations

from pathlib import Path

# Only for root and for Ansible's archives, so the collection's services start as they do in production.
_HOOK = """
import _imp, marshal, os, zipimport

def compile_once(path, source, *rest, compile_source=zipimport._compile_source):
    if os.geteuid() or not ("_payload.zip/" in path or ".pyz/" in path):
        return compile_source(path, source, *rest)
    entry = "/run/lab-bytecode/" + _imp.source_hash(0, source).hex()
    try:
        with open(entry, "rb") as file:
            code = marshal.loads(file.read())
        _imp._fix_co_filename(code, path)
        return code
    except OSError:
        code = compile_source(path, source, *rest)
    try:
        os.makedirs(os.path.dirname(entry), 0o700, exist_ok=True)
        with open(f"{entry}.{os.getpid()}", "wb") as file:
            marshal.dump(code, file)
        os.replace(file.name, entry)
    except OSError:
        pass
    return code

zipimport._compile_source = compile_once
"""


def install(root: Path) -> None:
    directory = root / "usr/lib/python3/dist-packages"
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "lab-bytecode.pth").write_text(f"import sys; exec({_HOOK!r}, {{}})\n", encoding="ascii")
