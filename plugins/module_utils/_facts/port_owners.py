# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name the processes that listen on ports, for messages."""

from __future__ import annotations

from .._system.procfs import PROC, find_socket_holders, read_entry
from .._system.trusted_path import TrustedPath


def find_listeners(sockets: dict[int, set[str]], proc: TrustedPath = PROC) -> dict[str, str]:
    """Return the process that listens on each port, as ``name[pid]``. Ports without a visible process are omitted."""
    ports = {inode: port for port, inodes in sockets.items() for inode in inodes}
    return {
        str(ports[inode]): f"{(read_entry(pid, 'comm', proc).splitlines() or ['?'])[0].strip()}[{pid}]"
        for pid, inode in find_socket_holders(ports, proc)
    }
