# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fence: a file that prevents systemd from starting a node during a handover."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator

from .._drain.drain_mark import reopen_ports
from .._system import files, systemd
from .._system.errors import HaError
from .._system.paths import fence_path, handover_unit
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, join, parent


class FenceError(HaError):
    """A running handover still needs its fence."""


@contextlib.contextmanager
def hold(unit: str, run_dir: TrustedPath) -> Iterator[None]:
    """Prevent systemd from starting the unit within the context. A reboot or a later run removes a stale fence."""
    fence = fence_path(unit, run_dir)
    files.make_dirs(parent(fence), mode=0o700)
    files.write_atomic(fence, b"", mode=0o600)
    try:
        yield
    finally:
        files.remove_files([fence])


def lift(unit: str, config_dir: TrustedPath, run_dir: TrustedPath, *, run: Runner = _run) -> list[str]:
    """Remove a fence and reopen the intake ports that were closed with it. Return the changes made.

    The mode link is flushed to disk first, because other hosts take the start of a member as proof of the commit.
    """
    fence = fence_path(unit, run_dir)
    if not os.path.exists(fence):
        return []
    if systemd.active_state(handover_unit(unit), run=run) not in systemd.STOPPED_STATES:
        raise FenceError(
            f"The fence file {fence} keeps {unit}.service stopped during a handover. Run the playbook again when the "
            "handover has ended"
        )
    files.fsync_dir(join(config_dir, unit))
    files.remove_files([fence])
    reopen_ports(unit, run=run)
    return [f"remove {fence}"]
