# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write files for a unit where nothing is yet, and remove them when the move ends otherwise: they hold secrets.

Their names come from the command line of the old process, whose account must not choose which file root replaces.
"""

from __future__ import annotations

import contextlib
import json
import os
import sys
import typing as t

from .._system import files
from .._system.program_root import root_of
from .._system.trusted_path import TrustedPath, UntrustedPathError, join, require_trusted
from .record import RECORD, RETURNED, AdoptError, load

if t.TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

# Lists what a run is writing. If the run was killed, the next one removes it.
_UNFINISHED = "unfinished.json"


def refuse_existing(folder: TrustedPath, paths: Sequence[str]) -> None:
    """Raise AdoptError if there is something at one of the paths that no killed run has left."""
    for path in paths:
        if os.path.lexists(path) and path not in _left_behind(folder):
            raise AdoptError(
                f"{path} already exists, and the new unit needs that path. Move it away, or set evnode_service to "
                "another name for the new unit"
            )


@contextlib.contextmanager
def claim(folder: TrustedPath, paths: Sequence[str]) -> Iterator[None]:
    """Let the caller write at these paths, and remove what is there after any failure. ``folder`` belongs to root."""
    refuse_existing(folder, paths)
    remove(_left_behind(folder))
    files.make_dirs(folder, mode=0o700)
    note = join(folder, _UNFINISHED)
    files.write_atomic(note, json.dumps(list(paths)).encode(), mode=0o600)
    try:
        yield
    except BaseException:
        remove(paths)
        raise
    finally:
        files.remove_files([note])


def remove(paths: Sequence[str]) -> None:
    """Remove files, and directories with all that is in them."""
    for directory, name in map(os.path.split, paths):
        try:
            path = join(require_trusted(directory), name)
        except UntrustedPathError as exc:
            sys.stderr.write(f"{directory}/{name} was not removed. {exc}\n")  # a rollback has to finish all the same
            continue
        files.remove_unfinished(path)
        if os.path.isdir(path) and not os.path.islink(path):
            files.remove_tree(path)
        else:
            files.remove_files([path])


def _left_behind(folder: TrustedPath) -> list[str]:
    """Return what a run that was killed was writing; once it had saved its record, the move owns these files.

    Earlier versions left the client's libraries on the host when it went back.
    """
    note, record = join(folder, _UNFINISHED), join(folder, RECORD)
    adoption, content = load(folder), files.read_bytes(note)
    client = adoption.client if adoption and adoption.phase == RETURNED else None
    left: list[str] = [root_of(client.unit)] if client else []
    if content is None or (adoption and os.stat(record).st_mtime_ns >= os.stat(note).st_mtime_ns):
        return left
    return [*left, *json.loads(content)]
