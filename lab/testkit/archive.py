# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an operator's backup job saves of a member's home."""

from __future__ import annotations

import re

from lab import machine
from lab.settings import Host, Settings

_REQUIRED = {
    "the block store": r"^-.* \./data\.store/\S+$",
    "a private copy of evnode.yaml": r"^-rw------- .* \./config/evnode\.yaml\.backup$",
}


def missing_from_home(lab: Settings, host: Host) -> list[str]:
    """Return what a restore needs, but a tar archive of the whole node home lacks."""
    script = f"tar cSf - -C {lab.layout.home} . | tar tvf -"
    listing = machine.execute(host, ["sh", "-c", script], timeout=600).stdout
    return [name for name, pattern in _REQUIRED.items() if not re.search(pattern, listing, re.MULTILINE)]
