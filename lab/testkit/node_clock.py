# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shift the wall clock of one running node. The hosts share the clock of the lab machine, which stays as it is."""

from __future__ import annotations

import contextlib
import struct
from collections.abc import Iterator
from pathlib import Path

from lab import machine
from lab.errors import LabError
from lab.settings import Host, Settings

_EPOCH_S = 2682288000
"""The seconds from 1885 to 1970, which Go's `time.Now` adds to the system's time."""
_NEXT_OPCODE = b"\x48"


@contextlib.contextmanager
def run_ahead(lab: Settings, host: Host, seconds: int) -> Iterator[None]:
    """Make the node's clock fast, and step it back at the end. This needs a Go binary for x86-64."""
    (pid,) = machine.pids(host, f"{lab.layout.unit}.service")
    process = Path("/proc", str(pid))
    binary = (process / "exe").read_bytes()
    constant = struct.pack("<I", _EPOCH_S) + _NEXT_OPCODE
    if binary.count(constant) != 1:
        raise LabError(f"expected the constant of time.Now once in the node's binary, found {binary.count(constant)}")
    loaded_at = int((process / "maps").read_text(encoding="utf-8").partition("-")[0], 16)

    def set_offset(offset_s: int) -> None:
        with (process / "mem").open("r+b", buffering=0) as memory:
            memory.seek(loaded_at + binary.index(constant))
            memory.write(struct.pack("<I", _EPOCH_S + offset_s))

    set_offset(seconds)
    try:
        yield
    finally:
        set_offset(0)
