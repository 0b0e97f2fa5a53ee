# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remove the unit and files of a finished handover from this host."""

from __future__ import annotations

import typing as t

from .._system import files
from .._system.process import run as _run
from .._system.trusted_path import join

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .settings import Settings


def remove_handover(settings: Settings, *, run: Runner = _run) -> None:
    """Remove the handover's unit, then its directory: systemd must never start the unit without its code."""
    run(["systemctl", "disable", "--quiet", "--no-reload", "--", settings.own_unit])
    files.remove_files([join(settings.units, settings.own_unit)])
    run(["systemctl", "daemon-reload"])
    files.remove_tree(settings.folder, ignore_errors=True)
