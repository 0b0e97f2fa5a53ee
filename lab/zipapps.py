# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Generate the list of modules in each zipapp from the imports of the host code, so that no host has to parse it."""

from __future__ import annotations

import ast
import functools
import itertools
import re
import textwrap
from collections.abc import Iterator
from pathlib import Path

HOST_CODE = Path(__file__).parents[1] / "plugins/module_utils"
GENERATED = HOST_CODE / "_system/packed_modules.py"
_HEADER = '''\
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules in each zipapp, by entry module and package. Do not edit: ``make zipapps`` generates this file."""

from __future__ import annotations

'''
_TEXT_WIDTH = 116  # the line length, without the closing quotes and the comma


def find_entries(source: str) -> set[str]:
    """Return the entry modules that a source file packs."""
    return set(re.findall(r'\bpack\(\s*"(_[\w.]+)"', source))


def find_modules(entry: str, root: Path = HOST_CODE) -> dict[str, str]:
    """Return a module and all that it imports at run time, in the form that ``packed.pack_modules`` takes."""
    package, module = entry.split(".")
    pending, found = [(package, module)], set()
    while pending:
        package, module = pending.pop()
        if (package, module) not in found:
            found.add((package, module))
            pending += _read_imports(root, package, module)
    by_package = itertools.groupby(sorted(found), key=lambda pair: pair[0])
    return {package: " ".join(module for _package, module in pairs) for package, pairs in by_package}


@functools.cache
def _read_imports(root: Path, package: str, module: str) -> list[tuple[str, str]]:
    return list(_find_imports(ast.parse((root / package / f"{module}.py").read_bytes()), package))


def _find_imports(node: ast.AST, package: str) -> Iterator[tuple[str, str]]:
    """Yield package and module of each relative import, also in functions, except those for the type checker."""
    if isinstance(node, ast.ImportFrom) and node.level:
        parts = ([package] if node.level == 1 else []) + (node.module.split(".") if node.module else [])
        yield from ((parts[0], module) for module in parts[1:] or [alias.name for alias in node.names])
    is_for_types = isinstance(node, ast.If) and ast.unparse(node.test).endswith("TYPE_CHECKING")
    for child in node.orelse if isinstance(node, ast.If) and is_for_types else ast.iter_child_nodes(node):
        if not isinstance(child, ast.expr):
            yield from _find_imports(child, package)


def render() -> str:
    """Return the text that ``GENERATED`` must have."""
    entries = {entry for path in HOST_CODE.glob("*/*.py") for entry in find_entries(path.read_text(encoding="utf-8"))}
    lines = ["MODULES = {"]
    for entry in sorted(entries):
        lines.append(f'    "{entry}": {{')
        for package, modules in find_modules(entry).items():
            key = f'        "{package}": '
            text = textwrap.fill(modules, _TEXT_WIDTH, initial_indent=f'{key}"""', subsequent_indent=" " * 12)
            lines.append(f'{text}""",' if "\n" in text else f'{key}"{modules}",')
        lines.append("    },")
    return _HEADER + "\n".join([*lines, "}\n"])


if __name__ == "__main__":
    GENERATED.write_text(render(), encoding="utf-8")
