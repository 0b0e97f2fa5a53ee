# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read how much memory the node uses, and how much more it can get.

The source is the cgroup of the node's unit. Every account can read it, also with hidepid= on /proc, and it includes a
node that runs below a wrapper script.
"""

from __future__ import annotations

import contextlib
import os
import re
import typing as t

from .._system.files import read_text
from .._system.procfs import PROC, status
from .._system.trusted_path import TrustedPath, join

_CGROUPS = TrustedPath("/sys/fs/cgroup")
_MAX_FILE_BYTES = 1 << 20
_LOW_SHARE = 0.7  # the alert fires later, at 0.8
_RESERVE_BYTES = 1 << 30
"""While its database writes or compacts a table, the node needs up to 900 MiB more for about a minute."""


class NodeMemory(t.NamedTuple):
    """In bytes; None if unknown."""

    anonymous: int | None
    available: int | None

    def is_low(self, expected_growth: float = 0) -> bool:
        """Return whether the node is short of memory. Below half of what it can get, it never is."""
        if not self.anonymous or self.available is None or self.anonymous <= self.available:
            return False
        share = self.anonymous / (self.anonymous + self.available)
        return share >= _LOW_SHARE or self.available < _RESERVE_BYTES + expected_growth


class _Layout(t.NamedTuple):
    """The directories, files and keys of ``memory.stat`` in one version of cgroups."""

    process_tree: str
    memory_tree: str
    limit_files: tuple[str, ...]
    usage_file: str
    anonymous_key: str
    reclaimable_keys: tuple[str, ...]


# "cache" and "file" would include tmpfs, which the kernel cannot drop.
_V1 = _Layout(
    process_tree="systemd",
    memory_tree="memory",
    limit_files=("memory.limit_in_bytes",),
    usage_file="memory.usage_in_bytes",
    anonymous_key="total_rss",
    reclaimable_keys=("total_active_file", "total_inactive_file"),
)
_V2 = _Layout(
    process_tree="",
    memory_tree="",
    limit_files=("memory.max", "memory.high"),  # above memory.high, the kernel throttles the node
    usage_file="memory.current",
    anonymous_key="anon",
    reclaimable_keys=("active_file", "inactive_file", "slab_reclaimable"),
)


def read_node_memory(unit: str, cgroups: TrustedPath = _CGROUPS, proc: TrustedPath = PROC) -> NodeMemory:
    """Return the memory of a unit. A stopped unit has no cgroup, and both values are unknown."""
    layout = _V2 if os.path.exists(join(cgroups, "cgroup.controllers")) else _V1
    names = _find_cgroup(join(cgroups, layout.process_tree), f"{unit}.service")
    if names is None:
        return NodeMemory(None, None)
    anonymous = _read_numbers(join(cgroups, layout.memory_tree, *names, "memory.stat")).get(layout.anonymous_key)
    if anonymous is None:
        anonymous = _sum_processes(join(cgroups, layout.process_tree, *names), proc)
    headrooms = []
    if (on_host := read_available_memory(proc)) is not None:
        headrooms.append(on_host)
    # From the root on, which has a limit if the host is a container.
    for depth in range(len(names) + 1):
        if (headroom := _read_headroom(join(cgroups, layout.memory_tree, *names[:depth]), layout)) is not None:
            headrooms.append(headroom)
    return NodeMemory(anonymous, min(headrooms, default=None))


def read_available_memory(proc: TrustedPath = PROC) -> int | None:
    """Return how many bytes the host can give to processes without swapping."""
    kib = _read_numbers(join(proc, "meminfo"))
    if "MemAvailable" not in kib:
        return None
    return kib["MemAvailable"] * 1024 + _read_evictable_arc(proc, kib.get("MemTotal", 0) * 1024)


def _read_evictable_arc(proc: TrustedPath, total_bytes: int) -> int:
    """Return what the cache of ZFS gives up under memory pressure. The kernel counts it as used."""
    text = _read_value(join(proc, "spl", "kstat", "zfs", "arcstats"))
    arc = {name: int(value) for name, value in re.findall(r"^(\w+) +\d+ +(\d+)$", text, re.MULTILINE)}
    if total_bytes < 0.9 * arc.get("memory_all_bytes", 0):
        return 0  # a container with its own meminfo, whose limit the host's cache does not raise
    clean = sum(arc.get(f"{state}_evictable_{kind}", 0) for state in ("mru", "mfu") for kind in ("data", "metadata"))
    return max(min(clean, arc.get("size", 0) - arc.get("c_min", 0)), 0)


def _find_cgroup(directory: TrustedPath, service: str) -> list[str] | None:
    """Return the path components of a system service. Only slices are searched: a user's unit may have its name."""
    with contextlib.suppress(OSError):  # slices come and go
        names = sorted(os.listdir(directory))
        if service in names:
            return [service]
        for name in names:
            if name.endswith(".slice") and (below := _find_cgroup(join(directory, name), service)):
                return [name, *below]
    return None


def _sum_processes(cgroup: TrustedPath, proc: TrustedPath) -> int | None:
    """Return the anonymous memory of a cgroup without memory accounting; None if its processes are hidden."""
    sizes = [status(pid, proc).get("RssAnon") for pid in _read_value(join(cgroup, "cgroup.procs")).split()]
    return sum(int(size.split()[0]) * 1024 for size in sizes if size) or None


def _read_headroom(cgroup: TrustedPath, layout: _Layout) -> int | None:
    """Return how much a cgroup can grow before it reaches its own limit; None if it has none."""
    texts = [_read_value(join(cgroup, name)) for name in layout.limit_files]
    limits = [int(text) for text in texts if text.isdigit()]
    if not limits:
        return None
    stat = _read_numbers(join(cgroup, "memory.stat"))
    reclaimable = sum(stat.get(key, 0) for key in layout.reclaimable_keys)
    used = int(_read_value(join(cgroup, layout.usage_file))) - reclaimable
    return max(min(limits) - used, 0)


def _read_numbers(path: TrustedPath) -> dict[str, int]:
    return {key: int(value) for key, value in re.findall(r"^(\w+):? +(\d+)", _read_value(path), re.MULTILINE)}


def _read_value(path: TrustedPath) -> str:
    return read_text(path, max_bytes=_MAX_FILE_BYTES).strip()
