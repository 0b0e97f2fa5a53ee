# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Estimate the stop and the disk space that a checkpoint needs, before anything is copied.

Preflight does not measure the disk's speed, because that would load the sequencer's disk.
"""

from __future__ import annotations

import contextlib
import functools
import os
import time
import typing as t
from collections.abc import Mapping, Sequence

from .._system import disk
from .._system.as_account import as_account
from .._types.copy_stop import SLOW_DISK_BYTES_PER_S, StopPolicy
from .archive import Directory, StoreError
from .checkpoint import can_detect_changes, missing_bytes, require_short_copy, walk_files

# Files that have changed within this time are assumed to change with every block.
_CHANGING_S = 60
# Less than this is copied in time on any disk, so the node is spared the measurement.
_MEASURE_FROM_BYTES = 1 << 30
_SAMPLES, _SAMPLE_BYTES = 4, 64 << 20
_TIMEOUT_S = 600


class Estimate(t.NamedTuple):
    """The size of a store, and the size and copy time of its checkpoint. With reflinks, these are 0.

    A sample can be several times faster than a long copy, so ``max_copy_s`` assumes a slow disk.
    """

    total_bytes: int
    checkpoint_bytes: int
    copy_s: float
    max_copy_s: float


def check_source(stores: Sequence[Directory], stop: StopPolicy) -> list[Estimate]:
    """Return the estimate for each store. Raises StoreError if the checkpoint would take too long, or would not fit."""
    since = time.time_ns() - int(max(_CHANGING_S, 2 * stop.block_interval_s) * 1e9) if can_detect_changes(stores) else 0
    estimates = [
        Estimate(*as_account(store.account, functools.partial(_estimate, store, since), limit=_TIMEOUT_S))
        for store in stores
    ]
    _require_space({store.path: estimate.checkpoint_bytes for store, estimate in zip(stores, estimates)})
    total = _add_up(estimates)
    require_short_copy(total.copy_s, stop, total.max_copy_s)
    return estimates


def check_target(client: Directory, size: int) -> None:
    """Raise StoreError unless ``size`` bytes fit in place of an execution client's present data."""
    _require_space({client.path: size - measure_size(client)})


def measure_size(store: Directory) -> int:
    return as_account(store.account, lambda: _total_bytes(store), limit=_TIMEOUT_S)


def describe(estimates: Sequence[Estimate], stop: StopPolicy) -> str:
    total = _add_up(estimates)
    consequence = "No block is produced meanwhile." if stop.causes_downtime else "Block production continues."
    text = (
        f"{total.total_bytes >> 20} MiB to copy while the node runs. A checkpoint of the files that change meanwhile "
        f"needs {total.checkpoint_bytes >> 20} MiB of disk, and stops the node for about {int(total.copy_s)} to "
        f"{int(total.max_copy_s) + 1} s plus its restart. The run fails rather than stop it for over {stop.limit} s."
    )
    if stop.allows(total.max_copy_s):
        return f"{text} {consequence}"
    return f"{text} On a slow disk, the run fails after its first pass. {stop.describe_remedy(total.max_copy_s)}"


def _add_up(estimates: Sequence[Estimate]) -> Estimate:
    return Estimate._make(map(sum, zip(*estimates)))


def _require_space(sizes: Mapping[str, int]) -> None:
    if shortage := disk.find_shortage({path: size for path, size in sizes.items() if size > 0}):
        raise StoreError(f"Cannot copy the chain data: {shortage}. No node was stopped. Free some disk space.")


def _total_bytes(store: Directory) -> int:
    return sum(status.st_blocks * 512 for _name, status in walk_files(store))


def _estimate(store: Directory, since: int) -> Estimate:
    changing = {name: status.st_blocks * 512 for name, status in walk_files(store, since)}
    size = 0 if disk.supports_reflinks(store.path) else sum(changing.values())
    speed = None
    # The measurement must not fill the node's disk.
    if size >= _MEASURE_FROM_BYTES and not disk.find_shortage({store.path: _SAMPLE_BYTES}):
        speed = _measure_speed(store.path, max(changing, key=changing.__getitem__))
    slow_s = size / SLOW_DISK_BYTES_PER_S
    copy_s = size / speed if speed else slow_s
    # A checkpoint that a power loss has left is removed later, and must not count against the free space.
    return Estimate(_total_bytes(store), min(size, missing_bytes(store, since)), copy_s, max(copy_s, slow_s))


def _measure_speed(directory: str, name: str) -> float | None:
    """Return the bytes per second at which parts of a file are copied to disk, None if that cannot be measured.

    The fastest sample counts: one slow write must not fail a backup, and the checkpoint times a whole copy later.
    """
    speeds = []
    with contextlib.suppress(OSError), open(os.path.join(directory, name), "rb") as source:
        size = os.fstat(source.fileno()).st_size
        for number in range(_SAMPLES):
            with open(os.open(directory, os.O_TMPFILE | os.O_WRONLY, 0o600), "wb") as target:
                begin = time.monotonic()
                count = os.sendfile(target.fileno(), source.fileno(), size * number // _SAMPLES, _SAMPLE_BYTES)
                os.fdatasync(target.fileno())
                speeds.append(count / (time.monotonic() - begin))
    return max(speeds, default=None)
