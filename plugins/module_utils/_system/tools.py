# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The external tools that the collection runs on hosts, and the packages that provide them."""

from __future__ import annotations

import contextlib
import shutil
import typing as t
from collections.abc import Iterable

# The search path of systemd units. sudo's secure_path has the same directories, or some of them.
SEARCH_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


class Package(t.NamedTuple):
    """The name of a package in each distribution family."""

    debian: str
    rhel: str


_COREUTILS = ("cat", "cp", "date", "dd", "env", "id", "od", "readlink", "rm", "sleep", "sync", "timeout")
PACKAGES = {
    **dict.fromkeys(_COREUTILS, Package("coreutils", "coreutils")),
    **dict.fromkeys(("busctl", "journalctl", "systemctl", "systemd-run"), Package("systemd", "systemd")),
    **dict.fromkeys(("findmnt", "prlimit", "setpriv"), Package("util-linux", "util-linux")),
    **dict.fromkeys(("groupadd", "groupdel", "useradd", "userdel"), Package("passwd", "shadow-utils")),
    **dict.fromkeys(("ip", "ss"), Package("iproute2", "iproute")),
    "grep": Package("grep", "grep"),
    "haproxy": Package("haproxy", "haproxy"),
    "nft": Package("nftables", "nftables"),
    "ping": Package("iputils-ping", "iputils"),
    "sh": Package("dash", "bash"),
    "ssh": Package("openssh-client", "openssh-clients"),
    "ssh-keygen": Package("openssh-client", "openssh"),
    "sshd": Package("openssh-server", "openssh-server"),
    "tar": Package("tar", "tar"),
    "xargs": Package("findutils", "findutils"),
}
SYSTEMD = ("busctl", "journalctl", "systemctl", "systemd-run")
BASE = ("cat", "date", "dd", "env", "findmnt", "grep", "ip", "od", "readlink", "rm", "sh", "sleep", "sync", "timeout")
"""Every member needs these two groups."""


NEVER_INSTALLED = frozenset({*_COREUTILS, *SYSTEMD, "grep", "sh", "sshd"})
"""A host that lacks one of these is damaged, except for sshd, whose package would open a login port."""


def find(tool: str) -> str | None:
    """Return the path of a tool, or None if it is not installed."""
    return shutil.which(tool, path=SEARCH_PATH)


def distribution_family(os_release: str = "/etc/os-release") -> str | None:
    """Return ``debian`` or ``rhel``, or None for any other distribution."""
    names: set[str] = set()
    with contextlib.suppress(OSError), open(os_release, encoding="utf-8", errors="replace") as file:
        for key, _equals, value in (line.strip().partition("=") for line in file):
            if key in ("ID", "ID_LIKE"):
                names.update(value.strip("\"'").split())
    if names & {"debian", "ubuntu"}:
        return "debian"
    return "rhel" if names & {"rhel", "fedora", "centos"} else None


def find_installable() -> dict[str, str]:
    """Return the missing tools that a run can install on this host, each with its package."""
    family = distribution_family()
    if family is None:
        return {}
    return {
        tool: package.debian if family == "debian" else package.rhel
        for tool, package in PACKAGES.items()
        if tool not in NEVER_INSTALLED and not find(tool)
    }


def install_command(tools: Iterable[str], family: str | None) -> str:
    """Return the command that installs these tools. If the family is unknown, return the commands for both."""
    packages = [PACKAGES[tool] for tool in tools]
    apt = f"apt install {' '.join(sorted({package.debian for package in packages}))}"
    dnf = f"dnf install {' '.join(sorted({package.rhel for package in packages}))}"
    return {"debian": apt, "rhel": dnf}.get(family or "", f"{apt} (Debian, Ubuntu) or {dnf} (RHEL)")
