# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move files between hosts with tar, as an operator's backup job does."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from lab import machine
from lab.settings import Host, Settings

_REQUIRED = {
    "the block store": r"^-.* \./data/cluster/\S+$",
    "a private copy of evnode.yaml": r"^-rw------- .* \./config/evnode\.yaml\.backup$",
}


def pack(host: Host, path: Path, *arguments: str) -> None:
    with path.open("wb") as file:
        subprocess.run(machine.enter_argv(host, ["tar", "cSf", "-", *arguments]), stdout=file, check=True, timeout=300)


def unpack(host: Host, path: Path, directory: str) -> None:
    with path.open("rb") as file:
        subprocess.run(
            machine.enter_argv(host, ["tar", "xf", "-", "-C", directory]), stdin=file, check=True, timeout=300
        )


def missing_from_home(lab: Settings, host: Host) -> list[str]:
    """Return what a restore needs, but a tar archive of `config` and `data` lacks."""
    script = f"tar cSf - -C {lab.layout.home} ./config ./data | tar tvf -"
    listing = machine.execute(host, ["sh", "-c", script], timeout=600).stdout
    return [name for name, pattern in _REQUIRED.items() if not re.search(pattern, listing, re.MULTILINE)]
