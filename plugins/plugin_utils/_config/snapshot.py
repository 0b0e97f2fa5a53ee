# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The configuration with which a node starts, in a form in which two of them can be compared and shown."""

from __future__ import annotations

import base64
import contextlib
import shlex
import typing as t
from collections.abc import Collection, Mapping, Sequence

from ...module_utils._node import flags
from ...module_utils._node.da_polling import without_polling
from ...module_utils._node.node_settings import NodeSettings
from ...module_utils._system import unit_file
from ...module_utils._types.config import ModeTexts
from . import effective, node_yaml

APPLICATION_FLAGS = "application flags"
DA_POLLING = "DA polling"
VARIABLE = "variable "
"""Prefix of an environment variable's name among the keys of ``Snapshot.values``."""
LISTENERS = ("rpc.address", "instrumentation.prometheus_listen_addr", "instrumentation.pprof_listen_addr")
_MAX_SHOWN = 2000
_GENERATED = frozenset(
    {
        "db_path", "home", "node.aggregator", "p2p.listen_address", "p2p.peers", "signer.signer_path",
        flags.PASSPHRASE_FLAG, f"{VARIABLE}LIBP2P_TCP_REUSEPORT", *LISTENERS, DA_POLLING,
    }
)  # fmt: skip


class Snapshot(t.NamedTuple):
    """An evnode.yaml, the arguments after the binary, and the variables in args.env."""

    yaml: bytes
    arguments: Sequence[str]
    environment: Mapping[str, str]

    @classmethod
    def from_texts(cls, texts: ModeTexts) -> Snapshot:
        variables = unit_file.parse_environment_file(texts["arguments"])
        arguments = unit_file.split_variable(variables.pop(unit_file.ARGUMENTS_VARIABLE, ""))
        return cls(base64.b64decode(texts["yaml"]), arguments, variables)

    def file_settings(self) -> dict[str, object]:
        """Return the settings in evnode.yaml, with ``da.address`` as the operator wrote it."""
        return _without_polling(self._written_settings())

    def _written_settings(self) -> dict[str, object]:
        """There are none in a file that cannot be parsed, for the node as well."""
        try:
            settings = node_yaml.flatten(node_yaml.load(self.yaml))
        except node_yaml.NodeYamlError:
            return {}
        return {key: value for key, value in settings.items() if value is not None}

    def settings(self) -> dict[str, object]:
        """Return the settings of file and command line. A flag wins over the file."""
        return _without_polling(self._started_settings())

    def _started_settings(self) -> dict[str, object]:
        return {**self._written_settings(), **effective.file_settings(flags.parse(self.arguments).flags)}

    def node_settings(self) -> NodeSettings:
        """Return the record for the code on the node's host."""
        return NodeSettings.select(self._started_settings())

    def values(self) -> dict[str, str]:
        """Return everything that affects the node as text: settings, application flags and variables."""
        line, started = flags.parse(self.arguments), self._started_settings()
        settings = _without_polling(started)
        return {
            **as_texts(settings),
            **({DA_POLLING: "on"} if settings.get("da.address") != started.get("da.address") else {}),
            "home": line.home or "",
            flags.PASSPHRASE_FLAG: line.flags.get(flags.PASSPHRASE_FLAG, ""),
            APPLICATION_FLAGS: shlex.join(line.application),
            **{f"{VARIABLE}{name}": value for name, value in self.environment.items()},
        }


def _without_polling(settings: dict[str, object]) -> dict[str, object]:
    address = settings.get("da.address")
    return {**settings, "da.address": without_polling(address)} if isinstance(address, str) else settings


def is_generated(key: str) -> bool:
    """Return whether the collection sets this key, or adapts it to each member."""
    return key in _GENERATED or key.startswith("raft.")


def as_texts(settings: Mapping[str, object]) -> dict[str, str]:
    """Return settings as text, so that a value is the same in a flag, in a file and in the inventory."""
    texts = {}
    for key, value in settings.items():
        if key in flags.BOOLEAN_FLAGS:
            with contextlib.suppress(effective.SettingError):
                value = effective.boolean(value, key) if value is not None else None
        if value is not None:
            texts[key] = str(value).lower() if isinstance(value, bool) else effective.text_of(value)
    return texts


def differing_keys(before: Mapping[str, str], after: Mapping[str, str]) -> list[str]:
    return sorted(key for key in before.keys() | after.keys() if before.get(key) != after.get(key))


def describe_change(key: str, before: str | None, after: str | None, vaulted: Collection[str]) -> str:
    """Return ``key: before -> after`` with secrets masked. Any variable may hold one, and so do ``vaulted`` keys."""
    old, new = (_shown(key, value, vaulted) for value in (before, after))
    return f"{one_line(key)}: {one_line(old)} -> {one_line(new)}"


def one_line(text: str) -> str:
    """Nothing is cut off or trimmed, because vaulted values are masked later, and only if they are intact."""
    return f"({len(text)} characters)" if len(text) > _MAX_SHOWN else text if text.isprintable() else repr(text)


def _shown(key: str, value: str | None, vaulted: Collection[str]) -> str:
    if not value:
        return "(not set)" if value is None else '""'
    if key.startswith(VARIABLE) or key in vaulted:
        return flags.HIDDEN
    if key == APPLICATION_FLAGS:
        try:
            return " ".join(flags.mask_arguments(shlex.split(value)))
        except ValueError:  # a key of this name in evnode.yaml
            return flags.HIDDEN
    return str(flags.mask_setting(key, value))
