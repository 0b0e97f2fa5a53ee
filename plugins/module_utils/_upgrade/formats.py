# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The number of a host's data format.

Formats 1 to 10 have no number on the host. They differ only in what they lack, so one conversion serves them all.
"""

from __future__ import annotations

import os

from .._system import files
from .._system.errors import HaError
from .._system.paths import STATE_DIR
from .._system.trusted_path import TrustedPath, join, parent

FORMAT = 11
UNNUMBERED = 10


def format_path(unit: str) -> TrustedPath:
    return join(STATE_DIR, unit, "format")


def read_format(unit: str) -> int:
    """A damaged number counts as none, because a conversion can be repeated.

    Only root can read it. The services need no conversion, because the records are upgraded before them.
    """
    try:
        return int(files.read_bytes(format_path(unit)) or b"")
    except ValueError:
        return UNNUMBERED
    except files.FileError:
        return FORMAT if os.geteuid() else UNNUMBERED


def describe_newer(host: str, number: int) -> str:
    return (
        f"A later version of the collection has written data format {number} on {host}, and this version knows formats "
        f"up to {FORMAT}. Upgrade the collection, and run the same command again. Nothing was changed."
    )


def refuse_newer(unit: str) -> None:
    if (number := read_format(unit)) > FORMAT:
        raise HaError(describe_newer("this host", number))


def write_format(unit: str) -> None:
    files.make_dirs(parent(format_path(unit)), mode=0o700, uid=os.geteuid(), gid=os.getegid())
    files.write_atomic(format_path(unit), f"{FORMAT}\n".encode(), mode=0o600)


def remove_unused_format(unit: str) -> None:
    """Leave no trace on a host on which a run has written nothing else."""
    state = parent(format_path(unit))
    if os.path.isdir(state) and os.listdir(state) == [os.path.basename(format_path(unit))]:
        files.remove_files([format_path(unit)])
        files.remove_empty_dir(state)
        files.remove_empty_dir(STATE_DIR)
