# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create a unit's files without overwriting any, and remove them if the move fails, because they hold secrets.

Their names come from the old process's command line, and its account must not choose which file root replaces.
"""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Iterator, Sequence

from .._records.store import Record, texts
from .._system import files
from .._system.image_root import root_of
from .._system.trusted_path import TrustedPath, UntrustedPathError, join, require_trusted
from .record import RECORD, RETURNED, AdoptError, load

# Lists what a run is writing. If the run was killed, the next one removes it.
_UNFINISHED = Record("unfinished.json", texts, remedy="Remove it")


def refuse_existing(record_dir: TrustedPath, paths: Sequence[str]) -> None:
    """Raise AdoptError if one of the paths exists, unless a killed run left it behind."""
    for path in paths:
        if os.path.lexists(path) and path not in _left_behind(record_dir):
            raise AdoptError(
                f"{path} already exists, and the new unit needs that path. Move it away, or set evnode_service to "
                "another name for the new unit"
            )


@contextlib.contextmanager
def claim(record_dir: TrustedPath, paths: Sequence[str]) -> Iterator[None]:
    """Reserve these paths for the caller, and remove them after any failure. Root must own ``record_dir``."""
    refuse_existing(record_dir, paths)
    remove(_left_behind(record_dir))
    files.make_dirs(record_dir, mode=0o700)
    marker = _UNFINISHED.path(record_dir)
    files.write_atomic(marker, _UNFINISHED.encode(list(paths)), mode=0o600)  # its time counts, so it is always written
    try:
        yield
    except BaseException:
        remove(paths)
        raise
    finally:
        files.remove_files([marker])


def remove(paths: Sequence[str]) -> None:
    """Remove files and directory trees."""
    for directory, name in map(os.path.split, paths):
        try:
            path = join(require_trusted(directory), name)
        except UntrustedPathError as exc:
            sys.stderr.write(f"{directory}/{name} was not removed. {exc}\n")  # a rollback has to finish anyway
            continue
        files.remove_temp_files(path)
        files.remove_path(path)


def _left_behind(record_dir: TrustedPath) -> list[str]:
    """Return the paths that a killed run left behind. Once it has saved its record, they belong to the move instead.

    The client's libraries count too, if they are still there after an undo.
    """
    marker, record = _UNFINISHED.path(record_dir), join(record_dir, RECORD)
    adoption, content = load(record_dir), _UNFINISHED.read(record_dir)
    client = adoption.client if adoption and adoption.phase == RETURNED else None
    left: list[str] = [root_of(client.unit)] if client else []
    if content is None or (adoption and os.stat(record).st_mtime_ns >= os.stat(marker).st_mtime_ns):
        return left
    return [*left, *content]
