# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`ansible-playbook` with Python's bytecode cache. Ansible's own loader compiles a collection's code in every run."""

from __future__ import annotations

import importlib
import os
import sys
from importlib.machinery import SourceFileLoader
from types import CodeType
from typing import Any

COMMAND = (sys.executable, "-P", __file__)


def main() -> None:
    base = importlib.import_module("ansible.utils.collection_loader._collection_finder")._AnsibleCollectionPkgLoaderBase
    compile_source = base.get_code

    def get_code(loader: Any, name: str) -> CodeType | None:
        path = loader.get_filename(name) or ""
        return SourceFileLoader(name, path).get_code(name) if os.path.isfile(path) else compile_source(loader, name)

    base.get_code = get_code
    sys.argv[0] = os.path.join(os.path.dirname(sys.executable), "ansible-playbook")
    importlib.import_module("ansible.cli.playbook").main()


if __name__ == "__main__":
    main()
