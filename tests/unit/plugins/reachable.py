# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find all code that a function of the collection can run, also on branches that no test takes."""

from __future__ import annotations

import ast
import functools
import typing as t
from collections.abc import Iterator
from pathlib import Path


class Definition(t.NamedTuple):
    """A function, class or constant at the top level of a file."""

    path: Path
    name: str

    @classmethod
    def of(cls, function: t.Any) -> Definition:
        return cls(Path(function.__code__.co_filename).resolve(), function.__name__)


@functools.cache
def _parse(path: Path) -> tuple[dict[str, ast.AST], dict[str, Definition]]:
    """Return what a file defines, and what it imports from the collection, by name."""
    tree = ast.parse(path.read_text(encoding="utf-8") if path.is_file() else "")
    defined: dict[str, ast.AST] = {}
    for node in tree.body:
        if isinstance(node, (ast.FunctionDef, ast.ClassDef)):
            defined[node.name] = node
        elif isinstance(node, (ast.Assign, ast.AnnAssign)):
            stored = [name for name in ast.walk(node) if isinstance(getattr(name, "ctx", None), ast.Store)]
            defined.update({name.id: node for name in stored if isinstance(name, ast.Name)})
    imported = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and node.level:
            source = path.parents[node.level - 1].joinpath(*(node.module or "").split(".")).with_suffix(".py")
            imported.update({alias.asname or alias.name: Definition(source, alias.name) for alias in node.names})
    return defined, imported


def _resolve(path: Path, name: str) -> Definition | None:
    defined, imported = _parse(path)
    if name in defined:
        return Definition(path, name)
    return _resolve(*imported[name]) if name in imported else None


@functools.cache
def _scan(definition: Definition) -> tuple[set[tuple[str, str]], set[Definition]]:
    """Return the attributes that a definition mentions, as (variable, attribute), and the definitions."""
    defined, imported = _parse(definition.path)
    nodes = list(ast.walk(defined[definition.name]))
    attribute_of = {node.value: node.attr for node in nodes if isinstance(node, ast.Attribute)}
    attributes, mentioned = set(), set()
    for node in nodes:
        if not isinstance(node, ast.Name):
            continue
        mentioned.add(_resolve(definition.path, node.id))
        if node in attribute_of:
            attributes.add((node.id, attribute_of[node]))
        if source := imported.get(node.id):
            module = source.path.with_suffix("") / f"{source.name}.py"
            names = [attribute_of[node]] if node in attribute_of else _parse(module)[0]
            mentioned.update(_resolve(module, name) for name in names)
    return attributes, mentioned - {None}


def _walk(start: Definition) -> Iterator[tuple[Definition, str]]:
    routes = {start: start.name}
    queue = [start]
    for definition in queue:
        yield definition, routes[definition]
        for other in sorted(_scan(definition)[1] - routes.keys()):
            routes[other] = f"{routes[definition]} > {other.name}"
            queue.append(other)


def find_attributes(start: Definition, variable: str) -> dict[str, str]:
    """Return the attributes of ``variable`` that are reachable from ``start``, each with the shortest route to it.

    Mentioning a class, or passing a module around, counts as calling everything in it.
    """
    routes: dict[str, str] = {}
    for definition, route in _walk(start):
        for name, attribute in _scan(definition)[0]:
            if name == variable:
                routes.setdefault(attribute, route)
    return routes
