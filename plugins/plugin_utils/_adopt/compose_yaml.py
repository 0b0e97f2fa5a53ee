# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the collection's part of a Compose file, and merge changes into it."""

from __future__ import annotations

import math
import typing as t
from collections.abc import Mapping

import yaml

from ...module_utils._system.errors import HaError
from ...module_utils._types.compose import Services

_APPENDED_KEYS = ("ports", "extra_hosts")
_MAX_INLINE_CHARACTERS = 50


class _Dumper(yaml.SafeDumper):
    """Quotes every value, because Compose takes other texts for numbers than this library does.

    Single quotes need no escapes in the JSON of Ansible's default output.
    """

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, False)

    def ignore_aliases(self, data: object) -> bool:
        return True

    def represent_text(self, text: str) -> yaml.Node:
        return self.represent_scalar("tag:yaml.org,2002:str", str(text), style="|" if "\n" in text else "'")

    def represent_items(self, items: list[object]) -> yaml.Node:
        return self.represent_sequence("tag:yaml.org,2002:seq", items, len(str(items)) <= _MAX_INLINE_CHARACTERS)

    def represent_keys(self, mapping: Mapping[str, object]) -> yaml.Node:
        node = self.represent_mapping("tag:yaml.org,2002:map", list(mapping.items()))
        for key, _value in node.value:
            if key.value[:1].isalpha():
                key.style = None
        return node


_Dumper.yaml_representers = {
    kind: each for kind, each in _Dumper.yaml_representers.items() if kind not in (str, list, dict)
}
_Dumper.add_multi_representer(str, _Dumper.represent_text)
_Dumper.add_multi_representer(list, _Dumper.represent_items)
_Dumper.add_multi_representer(dict, _Dumper.represent_keys)


def render(document: Mapping[str, object]) -> str:
    return yaml.dump(document, Dumper=_Dumper, width=math.inf, allow_unicode=True)


def merge(block: str, services: Services) -> str:
    """Return a block with these changes, as Compose would merge them. Raises HaError if it is not valid YAML."""
    try:
        document = yaml.safe_load(block) or {}
        merged = _merge_keys(document, {"services": services})
    except (yaml.YAMLError, AttributeError, TypeError):
        raise HaError("it is not a single YAML document with services, or has a tag such as !reset") from None
    return block if merged == document else f"---\n{render(merged)}"


def _merge_keys(old: Mapping[str, t.Any], new: Mapping[str, t.Any]) -> dict[str, t.Any]:
    merged = dict(old)
    for key, value in new.items():
        if isinstance(value, Mapping):
            merged[key] = _merge_keys(dict(old.get(key, {}).items()), value)
        elif key in _APPENDED_KEYS:
            merged[key] = [*dict.fromkeys([*old.get(key, ()), *value])]
        else:
            merged[key] = value
    return merged
