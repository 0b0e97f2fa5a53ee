# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write a host's records. Each is a JSON file with one type, and is replaced atomically.

A reader always gets the current format, also on a host that has not been upgraded. It ignores unknown keys, so a
record can gain a field while a service with the previous code is still running.
"""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .._system import files
from .._system.errors import HaError
from .._system.trusted_path import TrustedPath, join, parent
from .._upgrade.records import convert

T = t.TypeVar("T")

# By the name in an annotation. Python 3.9 cannot evaluate one such as ``int | None``.
_JSON_TYPES: dict[str, type | tuple[type, ...]] = {
    "None": type(None),
    "bool": bool,
    "int": int,
    "float": (int, float),
    "str": str,
    **dict.fromkeys(("list", "Sequence"), list),
    **dict.fromkeys(("dict", "Mapping"), dict),
}


class RecordError(HaError):
    """A record is damaged, or cannot be read or written."""


def build(kind: t.Callable[..., T], fields: t.Mapping[str, t.Any]) -> T:
    """Return a NamedTuple or TypedDict from the keys that it knows. Raises TypeError for a missing or unfit value."""
    known = {name: fields[name] for name in kind.__annotations__ if name in fields.keys()}  # noqa: SIM118 - not a list
    if missing := set(getattr(kind, "__required_keys__", ())) - known.keys():
        raise TypeError(f"{min(missing)} is missing")
    for name, value in known.items():
        annotation = kind.__annotations__[name]
        names = str(getattr(annotation, "__forward_arg__", annotation)).split(" | ")
        if not isinstance(
            value, tuple(_JSON_TYPES.get(each.partition("[")[0].removeprefix("t."), object) for each in names)
        ):
            raise TypeError(f"{name} has the wrong type")
    return kind(**known)


def texts(value: object) -> list[str]:
    """The type of a record that is a list of strings."""
    if not isinstance(value, list) or not all(isinstance(each, str) for each in value):
        raise TypeError("it is not a list of strings")
    return value


def _fields_of(value: t.Any) -> dict[str, t.Any]:
    """Return those of a dataclass. Importing that module would slow down the start of every service."""
    return {name: getattr(value, name) for name in value.__dataclass_fields__}


class Record(t.Generic[T]):
    """A kind of record. ``name`` is its path below a directory that is named after the node's unit.

    ``kind`` is a class for ``build``, or a function that takes the parsed JSON. ``remedy`` follows "is damaged".
    """

    def __init__(
        self, name: str, kind: t.Callable[..., T], *, mode: int = 0o600, remedy: str = "Restore it from a backup"
    ) -> None:
        self.name, self.mode = name, mode
        self._kind, self._remedy = kind, remedy

    def path(self, directory: TrustedPath) -> TrustedPath:
        return join(directory, *self.name.split("/"))

    def read(self, directory: TrustedPath) -> T | None:
        """Return the record, None if there is none. Raises RecordError, without any of its content."""
        path = self.path(directory)
        try:
            fields = convert(directory, self.name, files.read_bytes(path))
            if fields is None:
                return None
            is_class = isinstance(self._kind, type) and self._kind is not dict
            return build(self._kind, fields) if is_class else self._kind(fields)
        except HaError as exc:
            raise RecordError(exc.message) from exc
        except (AttributeError, LookupError, TypeError, ValueError):
            raise RecordError(f"{path} is damaged. {self._remedy}") from None

    def find(self, directory: TrustedPath) -> T | None:
        """Return the record, None if it is missing or damaged. This is for a caller that can do without it."""
        with contextlib.suppress(RecordError):
            return self.read(directory)
        return None

    def encode(self, value: T) -> bytes:
        fields = value._asdict() if hasattr(value, "_asdict") else value
        return (json.dumps(fields, default=_fields_of) + "\n").encode()

    def write(self, directory: TrustedPath, value: T, *, check: bool = False) -> list[str]:
        """Write the record, and return the changes. The directory of a private record is private too."""
        path, content = self.path(directory), self.encode(value)
        if not files.needs_write(path, content, mode=self.mode):
            return []
        if not check:
            try:
                mode = 0o755 if self.mode & 0o044 else 0o700
                files.make_dirs(parent(path), mode=mode, uid=os.geteuid(), gid=os.getegid())
                files.write_atomic(path, content, mode=self.mode)
            except files.FileError as exc:
                raise RecordError(exc.message) from exc
        return [f"write {path}"]

    def remove(self, directory: TrustedPath, *, check: bool = False) -> list[str]:
        path = self.path(directory)
        if not os.path.lexists(path):
            return []
        if not check:
            files.remove_files([path])
            files.fsync_dir(parent(path))
        return [f"remove {path}"]
