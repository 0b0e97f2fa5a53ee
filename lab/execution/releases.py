# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The releases of ev-reth that the stand-in imitates, as in docs/reference/compatibility.md."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from lab.errors import LabError

_IDLE_FLAG = "debug.startup-sync-state-idle"


class Release(NamedTuple):
    """`idle_flag` is empty if the release lacks that flag. `saves_pool`: for transactions from its RPC."""

    idle_flag: str
    saves_pool: bool


RELEASES = {"0.2.2": Release("", True), "0.4.1": Release(_IDLE_FLAG, False), "0.5.2": Release(_IDLE_FLAG, True)}
_DEFAULT = "0.5.2"


def select_release(environ: Mapping[str, str] = os.environ) -> Release:
    """Return the release in LAB_EV_RETH. Raise LabError for an unknown one."""
    version = environ.get("LAB_EV_RETH") or _DEFAULT
    if version not in RELEASES:
        raise LabError(f"LAB_EV_RETH={version}: expected one of {', '.join(RELEASES)}, or nothing for {_DEFAULT}")
    return RELEASES[version]


def render_standin(release: Release) -> str:
    """Return the stand-in's script for a release."""
    script = Path(__file__).with_name("reth_standin.py").read_text(encoding="utf-8")
    for name, value in release._asdict().items():
        script = re.sub(rf"(?m)^_{name.upper()} = .*$", f"_{name.upper()} = {value!r}", script)
    return script
