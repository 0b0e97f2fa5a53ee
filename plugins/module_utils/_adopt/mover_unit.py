# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The temporary unit in which a host moves its sequencer or changes its Compose projects, without the controller."""

from __future__ import annotations

import sys

from .._system import files, systemd, unit_writer
from .._system.paths import UNITS
from .._system.process import Runner
from .._system.trusted_path import TrustedPath, join, parent
from .._system.unit_writer import Command


def name(unit: str) -> str:
    return f"evnode-adopt-{unit}.service"


def install(unit: str, path: TrustedPath, zipapp: bytes, *, purpose: str, needs_docker: bool, run: Runner) -> None:
    """Write a zipapp to ``path``, and the unit that runs it with that file's directory as its argument."""
    # The previous job may still be removing its unit, and starting that unit would then have no effect.
    systemd.stop_and_reset(name(unit), run=run)
    text = unit_writer.unit(
        {
            "Unit": [
                ("Description", purpose),
                *([("After", "docker.service")] if needs_docker else []),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("Type", "exec"),
                ("ExecStart", Command([sys.executable, "-I", path, parent(path)])),
                ("Restart", "on-failure"),
                ("RestartSec", "1"),
                ("UMask", "0077"),
                ("Nice", "-5"),
                ("OOMScoreAdjust", "-900"),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        }
    )
    files.make_dirs(parent(path), mode=0o700)
    files.write_atomic(path, zipapp, mode=0o600)
    files.write_atomic(join(UNITS, name(unit)), text.encode(), mode=0o644)


def start(unit: str, *, run: Runner) -> None:
    """Start the unit if it is not running, and enable it so that it resumes after a reboot."""
    systemd.enable(name(unit), run=run)
    systemd.start(name(unit), run=run)


def remove(unit: str, *, run: Runner) -> None:
    run(["systemctl", "disable", "--quiet", "--no-reload", "--", name(unit)])
    files.remove_files([join(UNITS, name(unit))])
    run(["systemctl", "daemon-reload"])
