# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follow Python's types through Jinja expressions, to find keys and state names that do not exist.

The type of an expression is a list of alternatives, and empty if it is unknown. Each is an annotation, a dictionary
with the alternatives of each key, or ``Items``.
"""

from __future__ import annotations

import enum
import typing as t
from collections.abc import Mapping, Sequence

from jinja2 import nodes

from tests.unit.plugins.typed_facts import alternatives, fields

Kinds = list[t.Any]
HOST = object()
"""The variables of a host."""
_OPTIONAL_BOOL = object()
_SAME_TYPE = {"default", "list", "sort", "unique", "reverse", "select", "reject", "selectattr", "rejectattr"}


class Items(t.NamedTuple):
    """A list, or a dictionary with arbitrary keys."""

    kinds: Kinds


def resolve(annotation: t.Any) -> Kinds:
    """Return the alternatives of an annotation, without None. Only a boolean keeps it, for conditions."""
    if {*alternatives(annotation)} == {bool, type(None)}:
        return [_OPTIONAL_BOOL]
    return [_resolve_one(kind) for kind in alternatives(annotation) if kind is not type(None)]


def _resolve_one(kind: t.Any) -> t.Any:
    if t.is_typeddict(kind):
        return {key: resolve(inner) for key, inner in fields(kind).items()}
    if t.get_origin(kind) in (Mapping, Sequence, dict, list):
        return Items(resolve(t.get_args(kind)[-1]))
    if isinstance(kind, enum.EnumMeta):
        return t.Literal[tuple(member.value for member in kind)]
    return kind


def _items(kinds: Kinds) -> Kinds:
    return [inner for kind in kinds if isinstance(kind, Items) for inner in kind.kinds]


def _strings(node: nodes.Node) -> list[str]:
    constants = node.items if isinstance(node, (nodes.List, nodes.Tuple)) else [node]
    return [each.value for each in constants if isinstance(each, nodes.Const) and isinstance(each.value, str)]


class Checker:
    """``aliases``: the expressions that define further variables. ``run_values``: the types of that lookup."""

    def __init__(
        self, variables: Mapping[str, Kinds], aliases: Mapping[str, list[nodes.Node]], run_values: Mapping[str, Kinds]
    ) -> None:
        self.variables, self.aliases, self.run_values = {**variables, "hostvars": [Items([HOST])]}, aliases, run_values
        self.problems: set[str] = set()

    def find_problems(self, template: nodes.Template) -> list[str]:
        self.problems = set()
        for node in template.find_all((nodes.Getattr, nodes.Getitem, nodes.Filter, nodes.Test)):
            self._infer(node)
        for node in template.find_all(nodes.Compare):
            left, right = node.expr, node.ops[0].expr
            self._compare(self._infer(left), _strings(right))
            kinds = self._infer(right)
            self._compare(_items(kinds) or kinds, _strings(left))
        return sorted(self.problems)

    def may_be_none(self, condition: nodes.Node) -> bool:
        """Whether a condition can pass on the None of an optional boolean. ansible-core 2.19 refuses that result."""
        match condition:
            case nodes.And():
                return self.may_be_none(condition.left) or self.may_be_none(condition.right)
            case nodes.Or():
                return self.may_be_none(condition.right)
        return _OPTIONAL_BOOL in self._infer(condition)

    def _infer(self, node: nodes.Node) -> Kinds:
        match node:
            case nodes.Name(name=name):
                return self._variable(name)
            case nodes.Getattr(attr=key) | nodes.Getitem(arg=nodes.Const(value=str(key))):
                return self._read(self._infer(node.node), key)
            case nodes.Getitem(arg=nodes.Slice()):
                return self._infer(node.node)
            case nodes.Getitem() | nodes.Filter(name="first" | "last"):
                return _items(self._infer(node.node))
            case nodes.Or():
                return self._infer(node.left) + self._infer(node.right)
            case nodes.CondExpr():
                return self._infer(node.expr1) + self._infer(node.expr2)
            case nodes.Call(args=[nodes.Const(value="evnode.sequencer_ha.run_value"), nodes.Const(value=name)]):
                return self.run_values[name]
            case nodes.Test(args=[value]):
                self._compare(self._infer(node.node), _strings(value))
            case nodes.Filter():
                return self._filter(node, self._infer(node.node))
        return []

    def _filter(self, node: nodes.Filter, kinds: Kinds) -> Kinds:
        match node.name, [*node.args, *node.kwargs]:
            case "map", [nodes.Keyword(key="attribute", value=nodes.Const(value=path)), *_others]:
                return [Items(self._read(_items(kinds), *path.split(".")))]
            case "map", [nodes.Const(value="extract"), container, *path]:
                return [Items(self._read(_items(self._infer(container)), *(_strings(path[0]) if path else [])))]
            case "default", [_fallback, nodes.Const(value=True)]:
                return [kind for kind in kinds if kind is not _OPTIONAL_BOOL]
            case "dict2items", []:
                return [Items([{"key": [], "value": _items(kinds)}])]
            case "selectattr" | "rejectattr", [nodes.Const(value=path), *test]:
                self._compare(self._read(_items(kinds), *path.split(".")), _strings(test[1]) if test[1:] else [])
            case "select" | "reject", [_test, value]:
                self._compare(_items(kinds), _strings(value))
        return kinds if node.name in _SAME_TYPE else []

    def _variable(self, name: str) -> Kinds:
        if name not in self.variables:
            self.variables[name] = []  # a definition may refer to itself
            self.variables[name] = [kind for node in self.aliases.get(name, []) for kind in self._infer(node)]
        return self.variables[name]

    def _read(self, kinds: Kinds, *path: str) -> Kinds:
        for key in path:
            if key in ("keys", "values", "items"):
                return []
            records = [kind for kind in kinds if isinstance(kind, dict)]
            if records and not any(key in record for record in records):
                self.problems.add(f"unknown key {key}")
            found = [inner for record in records for inner in record.get(key, [])]
            kinds = self._variable(key) if HOST in kinds else found + _items(kinds)
        return kinds

    def _compare(self, kinds: Kinds, values: list[str]) -> None:
        names = {name for kind in kinds if t.get_origin(kind) is t.Literal for name in t.get_args(kind)}
        for value in filter(None, values):
            if names and value not in names:
                self.problems.add(f"unknown name {value}")
            elif not names and str in kinds:
                self.problems.add(f"free text is compared with {value}")
