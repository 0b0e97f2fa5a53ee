# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read processes, mounts and TCP sockets from proc(5).

A process chooses its arguments and variables, and Ansible refuses a result that is not valid UTF-8. So invalid bytes
are replaced, unless a caller that has to compare or reuse the text passes ``errors=EXACT``.
"""

from __future__ import annotations

import ipaddress
import os
import re
import sys
import typing as t
from collections.abc import Collection, Iterator, Mapping, Sequence

from .files import MAX_FILE_BYTES, FileError, read_bytes, read_link, read_text
from .trusted_path import TrustedPath, join

PROC = TrustedPath("/proc")
ESTABLISHED, SYN_RECEIVED, LISTEN = "01", "03", "0A"
EXACT = "surrogateescape"
_DELETED = " (deleted)"
_ESCAPED = re.compile(r"\\([0-7]{3})")


class Stat(t.NamedTuple):
    """Fields of a process's ``stat``. ``started`` is in clock ticks since boot."""

    state: str
    parent: int
    terminal: int
    started: int


class Mount(t.NamedTuple):
    """A line of ``mountinfo``. ``device`` is ``major:minor``, and ``kind`` the type of the file system."""

    id: str
    device: str
    point: str
    kind: str


class Credentials(t.NamedTuple):
    """The real user and group IDs of a process, as this host sees them."""

    uid: int
    gid: int
    groups: tuple[int, ...]


class Executable(t.NamedTuple):
    """The binary of a process. The process chooses ``reported_path``: use it for comparisons and messages only."""

    reported_path: str
    is_deleted: bool


class TcpSocket(t.NamedTuple):
    """A TCP socket of this network namespace, as listed in /proc/net/tcp.

    ``state`` is two hex digits. The addresses are in the kernel's format: hexadecimal 32-bit words in host byte order.
    ``uid`` is the account that opened the socket.
    """

    state: str
    port: int
    peer_port: int
    inode: str
    address: str
    peer_address: str
    uid: int

    @property
    def ip(self) -> ipaddress.IPv4Address | ipaddress.IPv6Address:
        """The local address. An IPv4-mapped IPv6 address is returned as IPv4."""
        return _parse_ip(self.address)

    @property
    def peer_ip(self) -> ipaddress.IPv4Address | ipaddress.IPv6Address:
        """The remote address, converted like ``ip``."""
        return _parse_ip(self.peer_address)


def _parse_ip(address: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address:
    numbers = [int(address[at : at + 8], 16) for at in range(0, len(address), 8)]
    parsed = ipaddress.ip_address(b"".join(number.to_bytes(4, sys.byteorder) for number in numbers))
    return getattr(parsed, "ipv4_mapped", None) or parsed


def tcp_sockets(proc: TrustedPath = PROC) -> Iterator[TcpSocket]:
    """Yield every IPv4 and IPv6 TCP socket."""
    for table in ("tcp", "tcp6"):
        for line in read_text(join(proc, "net", table)).split("\n")[1:]:
            fields = line.split()
            if len(fields) > 9:
                (address, _colon, port), (peer_address, _colon, peer_port) = (end.partition(":") for end in fields[1:3])
                ports = int(port, 16), int(peer_port, 16)
                yield TcpSocket(fields[3], *ports, fields[9], address, peer_address, int(fields[7]))


def listening_sockets(proc: TrustedPath = PROC) -> dict[int, set[str]]:
    """Return the listening TCP ports, with the inodes of their sockets."""
    inodes: dict[int, set[str]] = {}
    for sock in tcp_sockets(proc):
        if sock.state == LISTEN:
            inodes.setdefault(sock.port, set()).add(sock.inode)
    return inodes


def find_socket_holders(inodes: Collection[str], proc: TrustedPath = PROC) -> Iterator[tuple[int, str]]:
    """Yield (PID, inode) for each process that has one of these sockets open."""
    names = {f"socket:[{inode}]": inode for inode in inodes}
    for pid in list_pids(proc) if names else ():
        yield from ((pid, names[name]) for name in sorted(names.keys() & _list_open_files(pid, proc)))


def _list_open_files(pid: int | str, proc: TrustedPath) -> list[str]:
    try:
        return [read_link(f"{proc}/{pid}/fd/{number}") or "" for number in os.listdir(f"{proc}/{pid}/fd")]
    except OSError:  # another account's process, or it has exited
        return []


def listening_sockets_of(pid: int | str, proc: TrustedPath = PROC) -> list[TcpSocket]:
    """Return the listening sockets of a process, in its own network namespace."""
    inodes = set(_list_open_files(pid, proc))
    return [
        sock
        for sock in tcp_sockets(join(proc, str(pid)))
        if sock.state == LISTEN and f"socket:[{sock.inode}]" in inodes
    ]


def executable(pid: int | str, proc: TrustedPath = PROC) -> Executable:
    """Return the binary of a process; its path is empty if the process has exited."""
    link = read_link(f"{proc}/{pid}/exe") or ""
    # Strip only a suffix: elsewhere it is part of a name, and removing it would turn ".. (deleted)" into "..".
    return Executable(link.removesuffix(_DELETED), link.endswith(_DELETED))


def list_deleted_files(pid: int, proc: TrustedPath = PROC) -> list[str]:
    """Return the former paths of the deleted files that a process has open; none if it has exited."""
    return [link.removesuffix(_DELETED) for link in _list_open_files(pid, proc) if link.endswith(_DELETED)]


def is_replaced(pid: int | str, proc: TrustedPath = PROC) -> bool:
    """Return whether the path by which a process was started no longer leads to its binary.

    The file may have been overwritten or moved aside, or a symbolic link may have been switched.
    """
    running = executable(pid, proc)
    if running.is_deleted or not running.reported_path:
        return running.is_deleted
    command, *_arguments = read_argv(pid, proc, errors=EXACT) or [""]
    if command == running.reported_path or not os.path.isabs(command):
        return False
    try:
        # The paths of a process with its own root directory mean nothing here.
        if not os.path.samefile(f"{proc}/{pid}/root", "/"):
            return False
        binary = os.stat(f"{proc}/{pid}/exe")
    except OSError:  # the process has exited
        return False
    try:
        return not os.path.samestat(binary, os.stat(command))
    except OSError as exc:
        return isinstance(exc, FileNotFoundError)


def list_pids(proc: TrustedPath = PROC) -> list[int]:
    return sorted(int(name) for name in os.listdir(proc) if name.isdigit())


def read_entry(
    pid: int | str, name: str, proc: TrustedPath = PROC, *, errors: str = "replace", max_bytes: int = MAX_FILE_BYTES
) -> str:
    """Return a file of a process; empty if the process has exited, or if the file is unreadable or too large."""
    try:
        return (read_bytes(join(proc, str(pid), name), max_bytes=max_bytes) or b"").decode("utf-8", errors)
    except FileError:
        return ""


def read_argv(
    pid: int | str, proc: TrustedPath = PROC, *, errors: str = "replace", max_bytes: int = MAX_FILE_BYTES
) -> list[str]:
    """Return the command line of a process, including empty arguments. See ``read_entry``."""
    text = read_entry(pid, "cmdline", proc, errors=errors, max_bytes=max_bytes)
    return text.removesuffix("\0").split("\0") if text else []


def read_environment(pid: int | str, proc: TrustedPath = PROC, *, errors: str = "replace") -> list[tuple[str, str]]:
    """Return the names and values of a process's variables; none if it has exited. Raise FileError if unreadable."""
    items = (read_bytes(join(proc, str(pid), "environ")) or b"").decode("utf-8", errors).split("\0")
    return [item.partition("=")[::2] for item in items if "=" in item]


def read_variable(pid: int, name: str, proc: TrustedPath = PROC) -> str | None:
    """Return an environment variable of a process, None if it has none or has exited."""
    try:
        return next((value for key, value in read_environment(pid, proc) if key == name), None)
    except FileError:
        return None


def read_mounts(pid: int | str = "self", proc: TrustedPath = PROC) -> list[Mount]:
    """Return the mounts that a process sees; none if it has exited. Raise FileError if they are unreadable."""
    mounts = []
    # A mount point may contain any line separator but a newline.
    for line in filter(None, os.fsdecode(read_bytes(join(proc, str(pid), "mountinfo")) or b"").split("\n")):
        fields = line.split(" ")
        point = _ESCAPED.sub(lambda code: chr(int(code[1], 8)), fields[4])
        mounts.append(Mount(fields[0], fields[2], point, fields[fields.index("-", 6) + 1]))
    return mounts


def status(pid: int | str, proc: TrustedPath = PROC) -> dict[str, str]:
    """Return the fields of ``/proc/PID/status``; empty if the process has exited."""
    # A process chooses its name, which comes first. The kernel escapes a newline in it, but no other line separator.
    lines = (line.partition(":") for line in read_entry(pid, "status", proc).split("\n"))
    return {name: value.strip() for name, colon, value in lines if colon}


def credentials(pid: int | str, proc: TrustedPath = PROC) -> Credentials | None:
    """Return the IDs of a process, None if it has exited. The owner of its files in /proc may be root instead."""
    fields = status(pid, proc)
    try:
        uid, gid = (int(fields[name].split()[0]) for name in ("Uid", "Gid"))
        return Credentials(uid, gid, tuple(map(int, fields["Groups"].split())))
    except (KeyError, IndexError, ValueError):
        return None


def stat_fields(path: str) -> list[str]:
    """Return the fields of a process's ``stat`` that follow its name, state first; empty if it does not exist."""
    try:
        with open(path, encoding="utf-8", errors="replace") as handle:
            return handle.read().rpartition(")")[2].split()
    except OSError:
        # Also if the process exited during the read.
        return []


def read_stat(pid: int | str, proc: TrustedPath = PROC) -> Stat | None:
    """Return None if the process no longer exists."""
    fields = stat_fields(f"{proc}/{pid}/stat")
    return Stat(fields[0], int(fields[1]), int(fields[4]), int(fields[19])) if len(fields) > 19 else None


def list_ancestors(pid: int, proc: TrustedPath = PROC) -> list[int]:
    """Return the parents of a process, nearest first."""
    ancestors: list[int] = []
    # PIDs are reused, so the chain may lead back to one of its processes.
    while (stat := read_stat(pid, proc)) and stat.parent and stat.parent not in ancestors:
        pid = stat.parent
        ancestors.append(pid)
    return ancestors


def children_of(proc: TrustedPath = PROC) -> dict[int, list[int]]:
    """Return the child PIDs of each process."""
    children: dict[int, list[int]] = {}
    for pid in list_pids(proc):
        if stat := read_stat(pid, proc):
            children.setdefault(stat.parent, []).append(pid)
    return children


def walk_process_tree(pid: int, children: Mapping[int, Sequence[int]]) -> Iterator[int]:
    """Yield a process and all its descendants."""
    yield pid
    for child in sorted(children.get(pid, ())):
        yield from walk_process_tree(child, children)


def boot_id(proc: TrustedPath = PROC) -> str:
    """Return the identifier that the kernel generates at each boot, empty if there is none."""
    return read_text(join(proc, "sys", "kernel", "random", "boot_id"), max_bytes=64).strip()
