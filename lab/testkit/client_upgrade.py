# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the execution clients of a lab run, and other builds of their binary."""

from __future__ import annotations

import hashlib
import typing as t
from pathlib import Path

from lab import machine
from lab.errors import LabError
from lab.settings import Host, Settings

EXITS_AT_ONCE = Path("/usr/bin/true")
"""It accepts any flags, so only a restart shows that it is no client."""


class Process(t.NamedTuple):
    pid: str
    sha256: str
    command: str


class Clients(t.NamedTuple):
    """The execution clients in this unit on all hosts."""

    lab: Settings
    unit: str

    def read(self, host: Host) -> Process:
        script = f"cd /proc/$(systemctl show --value -p MainPID {self.unit}); basename $PWD; sha256sum exe; cat cmdline"
        pid, checksum, command = machine.execute(host, ["sh", "-ec", script]).stdout.split("\n", 2)
        return Process(pid, checksum.split()[0], command.replace("\0", " "))

    def read_all(self) -> list[Process]:
        return [self.read(host) for host in self.lab.hosts]

    def list_checksums(self) -> set[str]:
        return {process.sha256 for process in self.read_all()}

    def edit_units(self, old: str, new: str) -> None:
        """Edit the unit on every host, and do not reload systemd."""
        for host in self.lab.hosts:
            path = machine.root(host) / f"etc/systemd/system/{self.unit}.service"
            text = path.read_text(encoding="utf-8")
            if old not in text:
                raise LabError(f"{self.unit}.service on {host.name} has no {old}")
            path.write_text(text.replace(old, new), encoding="utf-8")

    def list_leftovers(self) -> list[str]:
        names = ["-name", "*.before-????????????", "-o", "-name", "*-last-good", "-o", "-name", "client-program"]
        command = ["find", "/usr/local", "/var/lib/evnode-ha", *names, "-o", "-name", "*.next"]
        return [path for host in self.lab.hosts for path in machine.execute(host, command).stdout.split()]


def write_build(source: Path, target: Path, old: bytes = b"", new: bytes = b"") -> str:
    """Write a copy of a binary with another checksum, and with one of its strings changed. Return that checksum."""
    content = source.read_bytes()
    if len(old) != len(new) or old not in content:
        raise LabError(f"cannot replace {old!r} with {new!r} in {source}")
    content = (content.replace(old, new) if old else content) + target.name.encode()
    target.write_bytes(content)
    return hashlib.sha256(content).hexdigest()
