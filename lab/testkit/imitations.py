# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies of the stand-in node that imitate other releases of ev-node. See lab/standin/README.md."""

from __future__ import annotations

import enum
from pathlib import Path

from lab.errors import LabError

_MARKER = b"\nstandin-release="
# In the file itself, because the collection searches a binary for the first. The lengths must not change.
_REWORDED = {
    b"starting poll loop": b"DA polling started",
    b"full node halted successfully": b"the node has stopped normally",
}


class Release(enum.Enum):
    QUIET = "quiet"
    ENCODED = "encoded"
    RENAMED = "renamed"
    STATE_ROOT = "state-root"


def is_standin(binary: Path) -> bool:
    return b"evnode.dev/standin/internal/release" in binary.read_bytes()


def imitate(standin: Path, release: Release, directory: Path, *, untestable: bool = False) -> Path:
    """Write a copy of the stand-in that behaves like the release, and return its path.

    An ``untestable`` copy does not start in the binary test's sandbox, so an upgrade only warns about it.
    """
    if not is_standin(standin):
        raise LabError(f"{standin} cannot imitate a release; run `make standin`, and unset EVNODE_BINARY")
    content = standin.read_bytes()
    if release is Release.QUIET:
        for old, new in _REWORDED.items():
            content = content.replace(old, new)
    name = f"{release.value}-untestable" if untestable else release.value
    path = directory / f"evnode-{name}"
    path.write_bytes(content + _MARKER + f"{name}\n".encode())
    path.chmod(0o755)
    return path
