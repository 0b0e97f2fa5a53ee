# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The arguments of a halt, and a new binary to resume with."""

from __future__ import annotations

from pathlib import Path

from lab import chain, machine
from lab.settings import Settings
from lab.testkit.imitations import Release, imitate, is_standin

ACCEPT_LAG = ("-e", "evnode_resume_accept_lag=true")
"""For a binary with the same rules. On a busy machine, a member can stop one block before the others."""


def confirmation(lab: Settings) -> tuple[str, str]:
    return "-e", f"evnode_halt={lab.layout.chain_id}"


def write_new_binary(lab: Settings, directory: Path, name: str = "next-release") -> Path:
    path = directory / name
    path.write_bytes(chain.binary(lab).read_bytes() + name.encode())
    return path


def write_breaking_binary(lab: Settings, directory: Path) -> Path:
    """Write a copy of the stand-in or of testapp that computes another state root."""
    original, path = chain.binary(lab), directory / "other-state-root"
    if is_standin(original):
        return imitate(original, Release.STATE_ROOT, directory)
    content = original.read_bytes()
    assert b"%s:%s;" in content, f"{original} does not format its state root like testapp"
    path.write_bytes(content.replace(b"%s:%s;", b"%s=%s;"))
    return path


def list_running(lab: Settings, binary: Path | None = None) -> list[str]:
    """Return the hosts whose node runs, or runs this binary."""
    return [
        host.name
        for host in lab.hosts
        for pid in machine.pids(host, f"{lab.layout.unit}.service")
        if not binary or Path(f"/proc/{pid}/exe").read_bytes() == binary.read_bytes()
    ]
