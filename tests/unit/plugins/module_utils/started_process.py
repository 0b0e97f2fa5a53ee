# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start a process that a test reads from /proc."""

from __future__ import annotations

import subprocess
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import wait_until


def start_process(argv, **options) -> subprocess.Popen:
    """Return once it has its name, arguments and variables."""
    # Popen can return while the kernel is still freeing the memory that the process has inherited.
    process = subprocess.Popen(argv, **options)
    assert wait_until(Path(f"/proc/{process.pid}/cmdline").read_bytes, bool, timeout=60, interval=0.005).ok
    return process
