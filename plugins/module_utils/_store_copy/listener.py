# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connections for the store copy, restricted so that only root on a reader's host can reach sshd.

sshd limits the number of unauthenticated connections, so idle connections could lock the readers out. Only root can
bind a source port below 1024, which also excludes the other accounts on a reader's host.
"""

from __future__ import annotations

import contextlib
import ipaddress
import socket
import subprocess
import sys
import typing as t
from collections.abc import Sequence

from .._system import root_port


def connect(address: str, port: int, source_address: str, *, timeout: float = 10) -> socket.socket:
    """Connect from this host's ``source_address`` and a source port that only root can bind."""
    connection = root_port.bind(source_address)
    try:
        connection.settimeout(timeout)
        connection.connect((address, port))
    except OSError:
        connection.close()
        raise
    return connection


def create_server(address: str, port: int) -> socket.socket:
    """Return a socket that listens on ``port``, or on a free port if that is 0."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    return socket.create_server((address, port), family=family, backlog=1024)


def listen(address: str, port: int, readers: Sequence[str], sshd: Sequence[str]) -> t.NoReturn:
    """Start ``sshd`` for each connection from root on a reader's address, and close all others."""
    allowed = {str(ipaddress.ip_address(reader)) for reader in readers}
    with create_server(address, port) as listener:
        while True:
            with contextlib.suppress(OSError):  # accept(2) also reports errors of connections that are already closed
                connection, peer = listener.accept()
                with connection:
                    if peer[0] in allowed and peer[1] in root_port.PORTS:
                        # pylint: disable-next=ansible-bad-function
                        subprocess.Popen(sshd, stdin=connection.fileno(), stdout=connection.fileno())


def main(arguments: Sequence[str]) -> None:
    """``listen ADDRESS PORT READER,READER... SSHD...``, or ``connect ADDRESS PORT FROM`` as a ProxyCommand of ssh."""
    verb, address, port, *rest = arguments
    if verb == "listen":
        listen(address, int(port), rest[0].split(","), rest[1:])
    # ssh takes over the connection itself (ProxyUseFdpass), so no data passes through this process.
    with socket.socket(fileno=sys.stdout.fileno()) as client, connect(address, int(port), rest[0]) as connection:
        connection.setblocking(True)
        socket.send_fds(client, [b"\0"], [connection.fileno()])
