# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Probe optional kernel features by using them. Each probe returns None if it cannot tell."""

from __future__ import annotations

import contextlib
import os
import socket

from .._member.store import EXCHANGE_UNSUPPORTED, exchange
from .._system.errors import HaError
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, join

_TIMEOUT_S = 5.0
# Fixed names, so that the next probe removes the links of one that was killed.
_PROBE_LINKS = (".evnode-ha-probe-1", ".evnode-ha-probe-2")


def can_destroy_sockets(run: Runner = _run) -> bool | None:
    """Return whether ``ss --kill`` closes a loopback connection that this process opens for the purpose.

    The exit code tells nothing: without CONFIG_INET_DIAG_DESTROY, ss closes no socket and still succeeds.
    """
    if os.geteuid() != 0:
        return None
    try:
        with contextlib.ExitStack() as stack:
            listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
            client = stack.enter_context(socket.create_connection(listener.getsockname(), _TIMEOUT_S))
            ports = f"( sport = :{client.getsockname()[1]} and dport = :{listener.getsockname()[1]} )"
            run(["ss", "--kill", "--no-header", "--tcp", "src", "127.0.0.1", "dst", "127.0.0.1", ports])
            return client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) != 0
    except (HaError, OSError):
        return None


def can_exchange(directory: TrustedPath) -> bool | None:
    """Return whether the file system of an existing directory supports RENAME_EXCHANGE.

    The kernel asks the file system only if both names exist, so the probe creates two symlinks and removes them.
    """
    links = [join(directory, name) for name in _PROBE_LINKS]

    def remove_links() -> None:
        for link in filter(os.path.islink, links):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(link)

    try:
        before = os.stat(directory)
        try:
            remove_links()
            for link in links:
                os.symlink(os.devnull, link)
            exchange(*links)
        finally:
            remove_links()
            with contextlib.suppress(OSError):  # only the owner may; file integrity monitors compare this time
                os.utime(directory, ns=(before.st_atime_ns, before.st_mtime_ns))
    except OSError as exc:
        return False if exc.errno in EXCHANGE_UNSUPPORTED else None
    return True
