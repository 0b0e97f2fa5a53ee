# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read ``evnode.yaml`` as ev-node does, and write it so that ev-node reads back the same values.

ev-node reads YAML 1.2 (``no`` is a string, ``1e3`` a number), ignores the case of keys, and splits keys at dots.
It silently treats a file that it cannot parse, such as one with a duplicate key, as empty. PyYAML differs in all this.

The node's account may write the file, and the controller parses it, so size, depth and number of values are limited.
"""

from __future__ import annotations

import copy
import functools
import json
import re
from collections.abc import Iterator, Mapping

import yaml

# Absolute, or pylint does not recognize its subclasses as exceptions.
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

# The node itself writes fewer than 100 settings, about 8 KiB with their comments, on four levels.
MAX_BYTES = 256 << 10
_MAX_VALUES = 10_000
_MAX_DEPTH = 32
_MAX_KEY_LENGTH = 128
_MAX_DIGITS = 3000  # Python refuses to print a number with more than 4300 decimal digits


class NodeYamlError(HaError):
    """ev-node cannot parse this file, and silently uses its defaults instead."""

    consequence = "the node silently ignores this file"


class NodeYamlLimitError(NodeYamlError):
    """ev-node accepts this file, but the collection refuses it, for example because it exceeds a limit."""

    consequence = "the node can read this file, but the collection cannot"


class _Loader(yaml.SafeLoader):
    """The core schema of YAML 1.2, without duplicate keys, and with bounded memory use."""

    def __init__(self, source: str | bytes) -> None:
        super().__init__(source)
        self._levels = self._values = 0

    def compose_node(self, parent: yaml.Node | None, index: yaml.Node | int | None) -> yaml.Node:
        event = self.peek_event()
        line = event.start_mark.line + 1
        if isinstance(event, yaml.AliasEvent):
            raise NodeYamlLimitError(f"it uses a YAML alias (line {line}); replace the alias with its value")
        self._values += 1
        if self._values > _MAX_VALUES:
            raise NodeYamlLimitError(f"it has more than {_MAX_VALUES} keys and values (line {line})")
        if self._levels == _MAX_DEPTH:
            raise NodeYamlLimitError(f"it is nested more than {_MAX_DEPTH} levels deep (line {line})")
        self._levels += 1
        try:
            return super().compose_node(parent, index)
        finally:
            self._levels -= 1


class _Dumper(yaml.SafeDumper):
    """Quotes every string that any YAML version could read as another type."""

    def ignore_aliases(self, data: object) -> bool:
        return True


_Loader.yaml_implicit_resolvers = {}
for _tag, _pattern, _first in (
    ("bool", r"true|True|TRUE|false|False|FALSE", "tTfF"),
    ("null", r"~|null|Null|NULL|", ["~", "n", "N", ""]),
    ("int", r"[-+]?[0-9][0-9_]*|0o[0-7_]+|0x[0-9a-fA-F_]+|0b[01_]+", "-+0123456789"),
    (
        "float",
        r"[-+]?(?:\.[0-9]+|[0-9][0-9_]*(?:\.[0-9_]*)?)(?:[eE][-+]?[0-9]+)?|[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN)",
        "-+.0123456789",
    ),
    ("merge", r"<<", "<"),
):
    _Loader.add_implicit_resolver(f"tag:yaml.org,2002:{_tag}", re.compile(rf"(?:{_pattern})\Z"), list(_first))

_PLAIN = re.compile(r"[A-Za-z/][A-Za-z0-9_./-]*\Z")
_WORDS = {"true", "false", "null", "yes", "no", "on", "off", "y", "n"}


def _construct_mapping(loader: _Loader, node: yaml.MappingNode) -> dict[str, object]:
    seen: set[str] = set()
    for key, _value in node.value:
        name = str(key.value)
        if len(name) > _MAX_KEY_LENGTH:  # every setting below it repeats the key
            line = key.start_mark.line + 1
            raise NodeYamlLimitError(f"it has a key of more than {_MAX_KEY_LENGTH} characters (line {line})")
        if name in seen and name != "<<":
            raise NodeYamlError(f"the key {name[:80]} appears twice (line {key.start_mark.line + 1})")
        seen.add(name)
    loader.flatten_mapping(node)
    return {str(loader.construct_object(key)): loader.construct_object(value, deep=True) for key, value in node.value}


def _construct_int(loader: _Loader, node: yaml.ScalarNode) -> int | float:
    text = str(loader.construct_scalar(node)).replace("_", "")
    if len(text) > _MAX_DIGITS:
        raise ValueError(f"it has more than {_MAX_DIGITS} digits")
    if re.fullmatch(r"[-+]?0[0-7]+", text):
        return int(text, 8)
    try:
        return int(text, 0)
    except ValueError:
        # 08 is not an octal number, so ev-node reads it as a float.
        return float(text)


def _construct_float(loader: _Loader, node: yaml.ScalarNode) -> float:
    return float(str(loader.construct_scalar(node)).replace("_", "").replace(".inf", "inf").replace(".nan", "nan"))


def _represent_text(dumper: _Dumper, text: str) -> yaml.ScalarNode:
    plain = bool(_PLAIN.match(text)) and text.lower() not in _WORDS
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=None if plain else '"')


_Loader.add_constructor("tag:yaml.org,2002:map", _construct_mapping)
_Loader.add_constructor("tag:yaml.org,2002:int", _construct_int)
_Loader.add_constructor("tag:yaml.org,2002:float", _construct_float)
_Dumper.add_representer(str, _represent_text)


def load(source: str | bytes) -> dict[str, object]:
    """Return the mapping in a file; an empty file is an empty mapping.

    Raises NodeYamlError if the node would ignore the file, NodeYamlLimitError if only the collection refuses it.
    """
    return copy.deepcopy(_parse(source))


@functools.lru_cache(maxsize=16)  # one task compares the same few files many times
def _parse(source: str | bytes) -> dict[str, object]:
    if len(source) > MAX_BYTES:
        raise NodeYamlLimitError(f"it is larger than {MAX_BYTES >> 10} KiB")
    try:
        loader = _Loader(source)
        # The node reads the first document only.
        document = loader.get_data() if loader.check_data() else None
    except yaml.reader.ReaderError as exc:
        raise NodeYamlError(
            f"it is not UTF-8 text (position {exc.position + 1}); it may have a control character, or be UTF-16 "
            "without a byte-order mark; save it as UTF-8"
        ) from exc
    except yaml.YAMLError as exc:
        mark = getattr(exc, "problem_mark", None)
        where = f" (line {mark.line + 1})" if mark else ""
        raise NodeYamlError(
            f"it is not valid YAML{where}: {str(getattr(exc, 'problem', None) or 'cannot be parsed')[:200]}"
        ) from exc
    except ValueError as exc:
        raise NodeYamlError(f"it contains an invalid number: {exc}") from exc
    except (LookupError, AttributeError, TypeError, ArithmeticError) as exc:
        # PyYAML does not validate a value with an explicit tag, such as "!!bool x".
        raise NodeYamlError("it contains a value that does not fit its YAML tag") from exc
    if document is None:
        return {}
    if not isinstance(document, dict):
        raise NodeYamlError("it contains a single value or a list instead of a mapping of settings")
    return document


def dump(document: Mapping[str, object]) -> str:
    """Return the text of a mapping, keys in their own order."""
    return str(yaml.dump(_copy(document), Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=4096))


def flatten(document: Mapping[str, object], prefix: str = "") -> dict[str, object]:
    """Return every setting by its dotted key in lower case, as the node looks it up."""
    settings: dict[str, object] = {}
    for key, value in document.items():
        dotted = f"{prefix}{key}".lower()
        if isinstance(value, dict):
            settings.update(flatten(value, f"{dotted}."))
        else:
            settings[dotted] = value
    return settings


def with_settings(document: Mapping[str, object], settings: Mapping[str, object]) -> dict[str, object]:
    """Return the settings of the file with ``settings`` merged in, each key once, however it was spelled before."""
    merged: dict[str, object] = {}
    for dotted, value in {**flatten(document), **settings}.items():
        *sections, name = dotted.split(".")
        parent = merged
        for section in sections:
            inner = parent.get(section)
            if not isinstance(inner, dict):
                inner = parent[section] = {}
            parent = inner
        parent[name] = value
    return merged


def edited(source: bytes, settings: Mapping[str, object]) -> bytes:
    """Return a file with ``settings`` changed. Its comments and layout are kept if it already has all these keys."""
    expected = with_settings(load(source), settings)
    text = source.decode(str(_Loader(source).encoding)).removeprefix("\ufeff")
    loader = _Loader(text)
    try:
        spans = dict(_value_spans(loader.get_node() if loader.check_node() else None, ""))
    finally:
        loader.dispose()
    for key in sorted(settings.keys() & spans.keys(), key=spans.__getitem__, reverse=True):
        start, end = spans[key]
        value = json.dumps(_copy(settings[key]), ensure_ascii=False, default=str)
        text = f"{text[:start]}{' ' if start == end else ''}{value}{text[end:]}"
    try:
        is_correct = flatten(load(text)) == flatten(expected)
    except NodeYamlError:
        is_correct = False
    return (text if is_correct else dump(expected)).encode("utf-8")


def _value_spans(node: yaml.Node | None, prefix: str) -> Iterator[tuple[str, tuple[int, int]]]:
    for key, value in node.value if isinstance(node, yaml.MappingNode) else ():
        dotted = f"{prefix}{key.value}".lower()
        if isinstance(value, yaml.MappingNode):
            yield from _value_spans(value, f"{dotted}.")
        else:
            yield dotted, (value.start_mark.index, value.end_mark.index)


def _copy(value: object) -> object:
    if isinstance(value, dict):
        return {str.__str__(str(key)): _copy(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [_copy(inner) for inner in value]
    # Ansible passes subclasses that remember where a value was written; YAML knows only the plain types.
    if isinstance(value, str):
        return str.__str__(value)
    if isinstance(value, (int, float)) and not isinstance(value, bool):
        return int.__int__(value) if isinstance(value, int) else float.__float__(value)
    return value
