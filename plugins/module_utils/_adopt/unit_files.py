# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create a unit's files without overwriting any, and remove them if the move fails, because they hold secrets.

Their names come from the old process's command line, and its account must not choose which file root replaces.
"""

from __future__ import annotations

import contextlib
import json
import os
import sys
from collections.abc import Iterator, Sequence

from .._system import files
from .._system.image_root import root_of
from .._system.trusted_path import TrustedPath, UntrustedPathError, join, require_trusted
from .record import RECORD, RETURNED, AdoptError, load

# Lists what a run is writing. If the run was killed, the next one removes it.
_UNFINISHED = "unfinished.json"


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
    marker = join(record_dir, _UNFINISHED)
    files.write_atomic(marker, json.dumps(list(paths)).encode(), mode=0o600)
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
        if os.path.isdir(path) and not os.path.islink(path):
            files.remove_tree(path)
        else:
            files.remove_files([path])


def _left_behind(record_dir: TrustedPath) -> list[str]:
    """Return the paths that a killed run left behind. Once it has saved its record, they belong to the move instead.

    Earlier versions also left the client's libraries on the host after a rollback.
    """
    marker, record = join(record_dir, _UNFINISHED), join(record_dir, RECORD)
    adoption, content = load(record_dir), files.read_bytes(marker)
    client = adoption.client if adoption and adoption.phase == RETURNED else None
    left: list[str] = [root_of(client.unit)] if client else []
    if content is None or (adoption and os.stat(record).st_mtime_ns >= os.stat(marker).st_mtime_ns):
        return left
    return [*left, *json.loads(content)]
