# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The name, addresses and directories of a lab, derived from the environment and the checkout."""

from __future__ import annotations

import json
import os
import re
import zlib
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from lab.errors import LabError
from lab.image import DEFAULT_RELEASE, RELEASES, Spec
from lab.layout import Layout, load

CHECKOUT = Path(__file__).resolve().parent.parent
MAX_HOSTS = 5
LOGIN_USER = "operator"


@dataclass(frozen=True)
class Host:
    """One machine of a lab."""

    lab: str
    lab_index: int
    number: int
    state: Path
    run_dir: Path

    @property
    def name(self) -> str:
        return f"node-{self.number}"

    @property
    def address(self) -> str:
        return f"10.87.{self.lab_index}.{10 + self.number}"

    @property
    def address6(self) -> str:
        return f"fd87::{self.lab_index}:{10 + self.number}"

    @property
    def netns(self) -> str:
        return f"evnode-lab-{self.lab}-{self.name}"

    @property
    def netns_path(self) -> Path:
        return Path("/run/netns") / self.netns

    @property
    def port(self) -> str:
        """Name of the host's port on the switch."""
        return f"port-{self.number}"

    @property
    def machine(self) -> str:
        return f"evlab-{self.lab}-{self.name}"

    @property
    def directory(self) -> Path:
        return self.state / "hosts" / self.name

    @property
    def upper(self) -> Path:
        """The upper directory of the host's overlay, which contains everything that the host has written."""
        return self.directory / "upper"

    @property
    def console(self) -> Path:
        return self.directory / "console.log"

    @property
    def record(self) -> Path:
        """The PID record of the running machine. It is in /run, so that a reboot clears it."""
        return self.run_dir / f"{self.name}.json"


@dataclass(frozen=True)
class Settings:
    """The configuration of a lab."""

    name: str
    index: int
    layout: Layout
    checkout: Path
    cache: Path
    size: int = MAX_HOSTS
    image: Spec = field(default_factory=Spec)

    @property
    def state(self) -> Path:
        return self.checkout / "build" / "lab" / self.name

    @property
    def run_dir(self) -> Path:
        return Path("/run/evnode-lab") / self.name

    @property
    def inventory(self) -> Path:
        return self.state / "inventory.yml"

    @property
    def ssh_key(self) -> Path:
        return self.state / "ssh" / "id_ed25519"

    @property
    def known_hosts(self) -> Path:
        return self.state / "ssh" / "known_hosts"

    @property
    def gateway(self) -> str:
        """The lab machine's own address on the lab's network."""
        return f"10.87.{self.index}.1"

    @property
    def subnet(self) -> str:
        return f"10.87.{self.index}.0/24"

    @property
    def switch_netns(self) -> str:
        return f"evnode-lab-{self.name}-switch"

    @property
    def uplink(self) -> str:
        """The lab machine's interface on the lab's network."""
        return f"evlab{self.index}"

    @property
    def hosts(self) -> list[Host]:
        return self.all_hosts[: self.size]

    @property
    def all_hosts(self) -> list[Host]:
        """Every host that an earlier lab of this name may have had."""
        return [Host(self.name, self.index, number, self.state, self.run_dir) for number in range(1, MAX_HOSTS + 1)]

    def host(self, name: str) -> Host:
        """Return the host of that name. Raise LabError if there is none."""
        for host in self.hosts:
            if host.name == name:
                return host
        raise LabError(f"no host {name!r} in the lab; there are: {', '.join(host.name for host in self.hosts)}")


def manifest_path(checkout: Path, name: str) -> Path:
    """Return the path of the file that records the parameters a lab was created with."""
    return checkout / "build" / "lab" / name / "made.json"


def read_manifest(path: Path) -> dict[str, Any] | None:
    """Return the parameters that an existing lab was created with, or None if there is no lab."""
    try:
        data: dict[str, Any] = json.loads(path.read_text(encoding="utf-8"))
    except OSError, ValueError:
        return None
    return data


def index_for(name: str) -> int:
    """Return a stable index for a lab's name: 0 for `lab`, and 1 to 9 for other names."""
    return 0 if name == "lab" else 1 + zlib.crc32(name.encode()) % 9


def from_environment(environ: Mapping[str, str] = os.environ, checkout: Path = CHECKOUT) -> Settings:
    """Read LAB_* and EVNODE_LAB_CACHE, which lab/README.md lists. Raise LabError for an invalid value.

    Unset values are taken from the existing lab of that name, if there is one.
    """
    name = environ.get("LAB_NAME") or "lab"
    if not re.fullmatch(r"[a-z][a-z0-9-]{0,19}", name):
        raise LabError(f"LAB_NAME={name!r}: expected a lower-case letter, then up to 19 letters, digits or hyphens")
    existing = read_manifest(manifest_path(checkout, name)) or {}
    index = environ.get("LAB_INDEX") or str(existing.get("index", index_for(name)))
    if not re.fullmatch(r"[0-9]", index):
        raise LabError(f"LAB_INDEX={index!r}: expected one digit, 0 to 9")
    size = environ.get("LAB_HOSTS") or str(existing.get("hosts", MAX_HOSTS))
    if size not in ("3", "5"):
        raise LabError(f"LAB_HOSTS={size!r}: expected 3 or 5")
    release = environ.get("LAB_DEBIAN") or str(existing.get("release", DEFAULT_RELEASE))
    if release not in RELEASES:
        raise LabError(f"LAB_DEBIAN={release!r}: expected one of {', '.join(RELEASES)}")
    cache = environ.get("EVNODE_LAB_CACHE") or "~/.cache/evnode-lab"
    return Settings(
        name=name,
        index=int(index),
        layout=load(environ.get("LAB_LAYOUT") or str(existing.get("layout", "default"))),
        checkout=checkout,
        cache=Path(cache).expanduser().resolve(),
        size=int(size),
        image=Spec(release, tuple((environ.get("LAB_PACKAGES") or "").split())),
    )
