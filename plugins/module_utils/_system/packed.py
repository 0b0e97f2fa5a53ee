# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Pack a module and its imports into a zipapp, for code that keeps running on a host after Ansible has left."""

from __future__ import annotations

import ast
import hashlib
import io
import os
import sys
import typing as t
import zipfile
from collections.abc import Iterator

RELEASE = "1.3.0"
"""The version in galaxy.yml, which Ansible does not send to hosts."""


def pack(entry: str) -> bytes:
    """Return a zipapp that calls ``main`` of the module ``entry``, a dotted name below ``module_utils``.

    It contains only that module and what it imports at run time, so an edit to any other file does not change it.
    ``evnode_ha.__version__`` is the release and a checksum of these sources.
    """
    sources = dict(sorted(_collect_sources(entry).items()))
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


def _collect_sources(entry: str) -> dict[str, bytes]:
    """Return the sources of a module and of all that it imports, by path below ``module_utils``."""
    base = os.path.dirname(os.path.dirname(__file__))
    # Ansible sends modules in an archive, which only the loader can read.
    loader = t.cast(t.Any, sys.modules[__name__]).__loader__
    sources: dict[str, bytes] = {}
    pending = [tuple(entry.split("."))]
    while pending:
        package, module = pending.pop()
        path = f"{package}/{module}.py"
        if path not in sources:
            sources[path] = loader.get_data(os.path.join(base, path))
            sources[f"{package}/__init__.py"] = b""
            pending += _find_imports(ast.parse(sources[path]), package)
    return sources


def _find_imports(node: ast.AST, package: str) -> Iterator[tuple[str, str]]:
    """Yield package and module of each relative import, also in functions, except those for the type checker."""
    if isinstance(node, ast.ImportFrom) and node.level:
        parts = ([package] if node.level == 1 else []) + (node.module.split(".") if node.module else [])
        yield from ((parts[0], module) for module in parts[1:] or [alias.name for alias in node.names])
    is_for_types = isinstance(node, ast.If) and ast.unparse(node.test).endswith("TYPE_CHECKING")
    for child in node.orelse if isinstance(node, ast.If) and is_for_types else ast.iter_child_nodes(node):
        if not isinstance(child, ast.expr):
            yield from _find_imports(child, package)
