# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep what Python compiles of zip files, in a folder that all hosts share and only root writes.

Ansible's modules and the collection's services come as zip files of sources, which Python compiles twice at each start.
Every Python on a host imports this file (``kept_code.pth``), so it imports nothing that is not loaded by then.
"""

from __future__ import annotations

import _imp
import marshal
import os
import sys
import zipimport

# A folder of the lab machine, see lab/machine.py.
FOLDER = "/var/cache/lab-python"

_compile = zipimport._compile_source  # type: ignore[attr-defined]


def compiled(path: str, source: bytes) -> object:
    """Return the code of a source file in a zip file, compiled by this process or by an earlier one."""
    kept = f"{FOLDER}/{sys.implementation.cache_tag}-{len(source)}-{_imp.source_hash(0, source).hex()}"
    try:
        with open(kept, "rb") as file:
            code = marshal.loads(file.read())  # from a file it would take each number in a call of its own
    except (OSError, EOFError):  # the latter where the lab machine has lost its power
        code = _compile(path, source)
        _keep(kept, marshal.dumps(code))
    _imp._fix_co_filename(code, path)  # type: ignore[attr-defined]
    return code


def _keep(path: str, data: bytes) -> None:
    unfinished = f"{path}.{os.urandom(8).hex()}"
    try:
        with open(unfinished, "wb") as file:
            file.write(data)
        os.chmod(unfinished, 0o644)
        os.rename(unfinished, path)
    except OSError:
        return  # a service may only read


zipimport._compile_source = compiled  # type: ignore[attr-defined]
