# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Import the collection's files from Ansible's module archive without compiling them twice.

Before Python 3.15, ``zipimporter.get_filename`` compiles a file only to return its name. That takes about a fifth of a
module call.
"""

from __future__ import annotations

import os
import sys
import zipimport

_MODULE_UTILS = os.path.dirname(os.path.dirname(__file__))


class _SourceImporter(zipimport.zipimporter):
    """An importer for a directory that has only source files."""

    def get_filename(self, fullname: str) -> str:
        name = fullname.rpartition(".")[2]
        file = f"{name}/__init__.py" if self.is_package(fullname) else f"{name}.py"
        return os.path.join(self.archive, self.prefix, file)


def _find_importer(path: str) -> _SourceImporter:
    if not path.startswith(_MODULE_UTILS):
        raise ImportError(path)
    return _SourceImporter(path)


def install() -> None:
    """Use that importer for all later imports of host code, if this file is in an archive."""
    if not isinstance(__spec__.loader, zipimport.zipimporter):
        return
    sys.path_hooks.insert(0, _find_importer)
    for path in [path for path in sys.path_importer_cache if path.startswith(_MODULE_UTILS)]:
        del sys.path_importer_cache[path]
