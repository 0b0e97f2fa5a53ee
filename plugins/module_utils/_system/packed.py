# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Pack a module and its imports into a zipapp, for code that keeps running on a host after Ansible has left."""

from __future__ import annotations

import hashlib
import io
import os
import sys
import typing as t
import zipfile
from collections.abc import Mapping

from .packed_modules import MODULES

RELEASE = "2.0.0"
"""The version in galaxy.yml, which Ansible does not send to hosts."""


def pack(entry: str) -> bytes:
    """Return a zipapp that calls ``main`` of the module ``entry``, a dotted name below ``module_utils``.

    It contains only that module and what it imports at run time, so an edit to any other file does not change it.
    ``evnode_ha.__version__`` is the release and a checksum of these sources.
    """
    return pack_modules(entry, MODULES[entry])


def pack_modules(entry: str, modules: Mapping[str, str]) -> bytes:
    """Return the zipapp of ``entry`` with these modules: by package, their names with whitespace between them."""
    sources = dict(sorted(_read_sources(modules).items()))
    checksum = hashlib.sha256(b"\0".join(name.encode() + b"\0" + source for name, source in sources.items()))
    files = {
        "__main__.py": f"import sys\nfrom evnode_ha.{entry} import main\nsys.exit(main(sys.argv[1:]))\n".encode(),
        "evnode_ha/__init__.py": f'__version__ = "{RELEASE}+{checksum.hexdigest()[:8]}"\n'.encode(),
        **{f"evnode_ha/{name}": source for name, source in sources.items()},
    }
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for name, content in files.items():
            # ZipInfo has a fixed date, so equal sources give equal bytes.
            archive.writestr(zipfile.ZipInfo(name), content, zipfile.ZIP_DEFLATED)
    return buffer.getvalue()


def _read_sources(modules: Mapping[str, str]) -> dict[str, bytes]:
    """Return the sources of the modules, and an empty one for each package, by path below ``module_utils``."""
    base = os.path.dirname(os.path.dirname(__file__))
    # Ansible sends modules in an archive, which only the loader can read.
    loader = t.cast(t.Any, sys.modules[__name__]).__loader__
    sources: dict[str, bytes] = {}
    for package, names in modules.items():
        sources[f"{package}/__init__.py"] = b""
        for name in names.split():
            path = f"{package}/{name}.py"
            sources[path] = loader.get_data(os.path.join(base, path))
    return sources
