# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert inventory values to plain types, and mask those from Ansible Vault."""

from __future__ import annotations

import contextlib
import json
import re
import typing as t
from collections.abc import Iterable, Iterator, Mapping
from urllib.parse import urlsplit

from ansible.errors import AnsibleError
from ansible.plugins.test.core import vault_encrypted

from ...module_utils._node.da_polling import with_polling
from ...module_utils._node.flags import HIDDEN

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_LONG = 6
_T = t.TypeVar("_T")
_VERBATIM = object()

Verbatim = t.Annotated[_T, _VERBATIM]
"""A value that later tasks act on, such as a host name or a path. Masking would make it unusable."""


def plain(value: t.Any) -> t.Any:
    """Return a value in plain types: those of Ansible differ between its versions, and YAML and JSON know none."""
    if isinstance(value, t.Mapping):
        return {plain(key): plain(inner) for key, inner in value.items()}
    if vault_encrypted(value):
        return str.__str__(str(value))
    if isinstance(value, str):
        return str.__str__(value)
    if isinstance(value, (list, tuple)):
        return [plain(inner) for inner in value]
    if isinstance(value, int) and not isinstance(value, bool):
        return int.__int__(value)
    return float.__float__(value) if isinstance(value, float) else value


def vaulted_texts(variables: Mapping[str, t.Any], names: Iterable[str]) -> set[str]:
    """Return the decrypted text of each vaulted value in the named variables and those that their templates use.

    ``variables`` are those of one host before templating, because a rendered template does not show where its parts
    come from.
    """
    secrets: set[str] = set()
    for name in named_by(variables, names) & variables.keys():
        for value in _scalars(variables[name]):
            if vault_encrypted(value):
                # A value that cannot be decrypted cannot be in a message either.
                with contextlib.suppress(AnsibleError):
                    secrets.add(plain(value))
    return secrets


def named_by(variables: Mapping[str, t.Any], names: Iterable[str]) -> set[str]:
    """Return ``names`` and all names in the templates of these variables, recursively; some may be no variables."""
    waiting, seen = list(names), set()
    while waiting:
        name = waiting.pop()
        if name not in seen:
            seen.add(name)
            for value in _scalars(variables.get(name)):
                if isinstance(value, str) and "{{" in value:
                    waiting += _NAME.findall(value)
    return seen


def _scalars(value: t.Any) -> Iterator[t.Any]:
    if isinstance(value, t.Mapping):
        for inner in value.values():
            yield from _scalars(inner)
    elif isinstance(value, (list, tuple)):
        for inner in value:
            yield from _scalars(inner)
    else:
        yield value


class Hider:
    """Masks secret texts anywhere in plain data."""

    def __init__(self, secrets: Iterable[str]) -> None:
        spellings: set[str] = set()
        for secret in secrets:
            spellings |= {secret, secret.strip(), json.dumps(secret)[1:-1], repr(secret)[1:-1]}
            spellings.add(with_polling(secret.strip()))  # as a DA address is in a member's files
            with contextlib.suppress(ValueError):
                parts = urlsplit(secret)
                if parts.scheme and parts.netloc:
                    spellings |= {parts.netloc, parts.hostname or ""}
        # Longest first, because a secret may contain another one. A short secret is masked as a whole word only.
        ordered = sorted(spellings - {""}, key=len, reverse=True)
        patterns = [
            re.escape(text) if len(text) >= _LONG else rf"(?<![A-Za-z0-9]){re.escape(text)}(?![A-Za-z0-9])"
            for text in ordered
        ]
        self._pattern = re.compile("|".join(patterns)) if patterns else None

    def __call__(self, data: t.Any) -> t.Any:
        if self._pattern is None:
            return data
        if isinstance(data, str):
            return self._pattern.sub(HIDDEN, data)
        if isinstance(data, t.Mapping):
            return {key: self(value) for key, value in data.items()}
        return [self(value) for value in data] if isinstance(data, (list, tuple)) else data


def mask_result(result: Mapping[str, t.Any], kind: t.Any, hide: Hider) -> dict[str, t.Any]:
    """Return a result in which everything is masked that its type ``kind`` does not declare ``Verbatim``."""
    fields = t.get_type_hints(kind, include_extras=True) if t.is_typeddict(kind) else {}
    return {
        key: value if _VERBATIM in t.get_args(fields.get(key, kind)) else hide(value) for key, value in result.items()
    }
