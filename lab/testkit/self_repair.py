# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give self-repair something to repair, and read what it did."""

from __future__ import annotations

from pathlib import Path

from lab import machine
from lab.settings import Host, Settings


def freeze(lab: Settings, host: Host) -> Path:
    """Freeze the stand-in's DA-included height. Its node removes the file when it starts at the right DA height."""
    marker = machine.root(host) / lab.layout.home.lstrip("/") / "standin-freeze"
    marker.touch()
    return marker


def repair_log(lab: Settings, host: Host) -> str:
    units = [f"--unit=evnode-{service}-{lab.layout.unit}" for service in ("repair", "da")]
    return machine.execute(host, ["journalctl", "--output=cat", *units], check=False).stdout
