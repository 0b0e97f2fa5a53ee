# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The handover's persistent state on this host. It is written before it is reported, and a restart resumes from it."""

from __future__ import annotations

import contextlib
import typing as t

from .._records.store import Record, texts
from .._system import files
from .._system.errors import HaError
from .._system.paths import HANDOVER_FOLDER
from .._system.trusted_path import parent
from .protocol import Begin

if t.TYPE_CHECKING:
    from .settings import Settings

OPEN, PROMISED, COMMITTED = "open", "promised", "committed"


class _Progress(t.NamedTuple):
    state: str
    n: int
    hash: str


_PROGRESS = Record(f"{HANDOVER_FOLDER}/record.json", _Progress)
_HEARD = Record(f"{HANDOVER_FOLDER}/heard.json", texts)


def write(settings: Settings, state: str, n: int = 0, digest: str = "") -> None:
    """Replace the record, and return once it is on disk."""
    _PROGRESS.write(settings.state, _Progress(state, n, digest))


def begin(settings: Settings) -> Begin:
    """Return the state machine's first event.

    On the coordinator the mode link decides; the record only adds height and hash.
    """
    progress = _PROGRESS.read(settings.state)
    if progress is None:
        return Begin()
    state, n, digest = progress
    mode = files.read_link(settings.current)
    if settings.leads:
        state = COMMITTED if mode == settings.after else OPEN
    elif settings.after == "raft":
        state = COMMITTED if mode == "raft" else OPEN
    # What was read may not be durable yet, and other members rely on a commit or a promise.
    for directory in (settings.folder, parent(settings.current)):
        files.fsync_dir(directory)
    return Begin(state, n, digest)


def heard(settings: Settings, members: set[str]) -> set[str]:
    """Record that ``members`` know the outcome, and return all that do. A restart does not wait for them again."""
    recorded = set(_HEARD.find(settings.state) or ())
    if members - recorded:
        with contextlib.suppress(HaError):  # a full disk only costs a wait after the next restart
            _HEARD.write(settings.state, sorted(recorded | members))
    return recorded | members
