# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build and install the collection as a user gets it."""

from __future__ import annotations

import subprocess
from pathlib import Path

from lab.settings import CHECKOUT, Settings
from lab.testkit.playbook import Controller, ansible_binary

_TIMEOUT_S = 600


def build_tarball(directory: Path) -> Path:
    """Build the collection from this checkout."""
    galaxy = ansible_binary("ansible-galaxy")
    argv: list[str | Path] = [galaxy, "collection", "build", "--output-path", directory / "built", CHECKOUT]
    subprocess.run(argv, check=True, timeout=_TIMEOUT_S, stdout=subprocess.DEVNULL)
    (tarball,) = (directory / "built").glob("*.tar.gz")
    return tarball


def install_tarball(lab: Settings, directory: Path, tarball: Path) -> Controller:
    """Return a controller with an empty working directory and the collection installed beside it."""
    collections, empty = directory / "collections", directory / "empty"
    empty.mkdir()
    controller = Controller(
        lab,
        directory,
        playbook="evnode.sequencer_ha.migrate",
        cwd=empty,
        collections=collections,
    )
    galaxy = ansible_binary("ansible-galaxy")
    argv: list[str | Path] = [galaxy, "collection", "install", "--offline", "-p", collections, tarball]
    subprocess.run(
        argv, check=True, timeout=_TIMEOUT_S, stdout=subprocess.DEVNULL, cwd=empty, env=controller.environment
    )
    return controller
