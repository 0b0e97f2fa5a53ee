# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The immutable attribute, which keeps even root from deleting a file."""

from __future__ import annotations

import array
import fcntl
import os
import socket
import struct

from .as_account import Account, with_account
from .files import FileError, closing_fd, open_regular, read_bytes
from .procfs import PROC, status
from .trusted_path import TrustedPath, join

_GET_FLAGS, _SET_FLAGS, _IMMUTABLE = 0x80086601, 0x40086602, 0x10  # ioctl_iflags(2), on 64-bit x86 and Arm
_FLAGS = struct.Struct("i")
_CAP_LINUX_IMMUTABLE = 9
_ALL_USERS = [b"0", b"0", b"4294967295"]


def may_set() -> bool:
    """Return whether this process may set the attribute. Root in a user namespace may not."""
    capabilities = int(status("self")["CapEff"], 16)
    users = read_bytes(join(PROC, "self", "uid_map"))
    return bool(capabilities >> _CAP_LINUX_IMMUTABLE & 1) and (users is None or users.split() == _ALL_USERS)


def is_supported(directory: TrustedPath) -> bool:
    """Return whether the file system of an existing directory has such attributes."""
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    try:
        _read_flags(descriptor)
    except OSError:
        return False
    finally:
        os.close(descriptor)
    return True


def is_set(path: TrustedPath) -> bool:
    """Return whether a regular file is immutable."""
    try:
        with open_regular(path, follow_link=False) as file:
            return bool(_read_flags(file.fileno()) & _IMMUTABLE)
    except (OSError, FileError):
        return False


def change(owner: Account, path: str, *, is_immutable: bool) -> None:
    """Set or clear the attribute of an account's own file. The account opens it, so root follows no path."""
    receiver, sender = socket.socketpair()

    def send(trusted_path: TrustedPath) -> None:
        with open_regular(trusted_path, follow_link=False) as file:
            # socket.send_fds imports array only now, and the account may be unable to read Python's files.
            sender.sendmsg([b"."], [(socket.SOL_SOCKET, socket.SCM_RIGHTS, array.array("i", [file.fileno()]))])

    with receiver, sender:
        with_account(owner, path, send, stream=sender.fileno())
        receiver.setblocking(False)
        (descriptor,) = socket.recv_fds(receiver, 1, 1)[1]
    with closing_fd(descriptor):
        if os.fstat(descriptor).st_uid != owner.uid:
            raise FileError(f"{path} does not belong to the node's account")
        flags = _read_flags(descriptor)
        wanted = flags | _IMMUTABLE if is_immutable else flags & ~_IMMUTABLE
        if wanted != flags:
            fcntl.ioctl(descriptor, _SET_FLAGS, _FLAGS.pack(wanted))
            os.fsync(descriptor)


def _read_flags(descriptor: int) -> int:
    return int(_FLAGS.unpack(fcntl.ioctl(descriptor, _GET_FLAGS, _FLAGS.pack(0)))[0])
