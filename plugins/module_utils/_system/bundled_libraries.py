# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Bundle a binary with the dynamic loader and the shared libraries of its container image.

They are installed in a directory next to the binary, which is patched to use them. It then runs like any other binary
on the host, with the host's files and paths. Code that starts it or looks for its data needs no special case.
"""

from __future__ import annotations

import mmap
import os
import struct
import typing as t
from collections.abc import Iterator

from . import files, image_root
from .as_account import Account, read_inside
from .errors import HaError
from .procfs import PROC
from .trust import exposure
from .trusted_path import TrustedPath, join, parent, require_trusted

LIBRARY_DIR = "evnode-libs"
_RPATH = f"$ORIGIN/{LIBRARY_DIR}".encode()
"""The library search path: a directory next to the binary."""
_MAX_TOTAL_BYTES = 256 << 20
# The ELF program headers and the loader's path are at the start of a binary.
# ELF program header types, and tags of the dynamic section (elf(5)).
_PT_LOAD, _PT_DYNAMIC, _PT_INTERP = 1, 2, 3
_DT_STRTAB, _DT_SONAME, _DT_RPATH, _DT_DEBUG, _DT_RUNPATH = 5, 14, 15, 21, 29
_HEADER, _ENTRY = struct.Struct("<IIQQQQQ"), struct.Struct("<QQ")


class LibrariesError(HaError):
    """The libraries of a binary cannot be copied, or the binary cannot be patched to use them."""


class _Header(t.NamedTuple):
    at: int
    kind: int
    offset: int
    address: int
    size: int


def loader_of(pid: int) -> str:
    """Return the dynamic loader of a running process; empty for a static binary, which runs on any host."""
    # patchelf moves the loader's path to the end of the file.
    with open(f"/proc/{pid}/exe", "rb") as binary, mmap.mmap(binary.fileno(), 0, access=mmap.ACCESS_READ) as content:
        return loader_in(content)


def loader_in(content: bytes | mmap.mmap) -> str:
    """Return the dynamic loader named in the ELF headers; empty if there is none."""
    header = next((header for header in _read_headers(content) if header.kind == _PT_INTERP), None)
    path = content[header.offset : header.offset + header.size] if header else b""
    return path.partition(b"\0")[0].decode("utf-8", "replace")


def library_dir(binary: str) -> str:
    """Return the directory for the libraries of a binary."""
    return os.path.join(os.path.dirname(binary), LIBRARY_DIR)


def install(pid: int, rights: Account, content: bytes | mmap.mmap, binary: TrustedPath) -> None:
    """Install the binary of a running process together with its libraries."""
    directory, loader = join(parent(binary), LIBRARY_DIR), loader_of(pid)
    libraries = {os.path.basename(loader): read_inside(rights, f"/proc/{pid}/root", loader) or b""}
    for library in _read_loaded_libraries(pid):
        libraries.setdefault(_read_soname(library), library)
        if sum(map(len, libraries.values())) > _MAX_TOTAL_BYTES:
            raise LibrariesError(
                f"The binary's shared libraries exceed the limit of {_MAX_TOTAL_BYTES >> 20} MiB. Use a statically "
                "linked binary"
            )
    files.make_dirs(directory, mode=0o755)
    for name, library in libraries.items():
        if not name:
            continue  # without a SONAME, the loader never looks it up
        files.write_atomic(join(directory, os.path.basename(name)), _strip_rpath(library), mode=0o755)
    files.write_atomic(binary, relocate(content, binary), mode=0o755)


def receive(binary: str, gid: int) -> None:
    """Unpack the libraries of a binary, if they were copied to this host as an archive."""
    directory = library_dir(binary)
    archive = directory + image_root.ARCHIVE
    if os.path.exists(archive) and exposure(archive, None) is None:
        trusted = require_trusted(archive)
        with files.open_regular(trusted) as content:
            image_root.unpack(content.fileno(), join(parent(trusted), LIBRARY_DIR), gid, directories=())
        files.remove_files([trusted])


def relocate(content: bytes | mmap.mmap, binary: str) -> bytes:
    """Return the binary patched to run from the path ``binary``, with the libraries next to it.

    The kernel reads the loader's path from any offset in the file, so the new path is appended. The old path's
    location, which is mapped into memory, is reused for the library search path.
    """
    # The kernel uses the first header of each type.
    headers = {header.kind: header for header in reversed([*_read_headers(content)])}
    old, dynamic = headers.get(_PT_INTERP), headers.get(_PT_DYNAMIC)
    entries = dict(_read_dynamic_entries(content, dynamic)) if dynamic else {}
    tags = {tag for tag, _value in entries.values()}
    replaced = {_DT_RPATH, _DT_RUNPATH} & tags or {_DT_DEBUG} & tags
    strings = next((value for tag, value in entries.values() if tag == _DT_STRTAB), None)
    if old is None or strings is None or not replaced or not _has_room(old, len(content)):
        raise LibrariesError(
            "the binary has no room for the path of its libraries, so it cannot be patched to run outside its "
            "container. Use a statically linked binary"
        )
    loader = os.path.join(library_dir(binary), os.path.basename(loader_in(content))).encode() + b"\0"
    new = bytearray(content)
    new[old.offset : old.offset + old.size] = _RPATH.ljust(old.size, b"\0")
    _kind, flags, _offset, address, physical, _size, _memory = _HEADER.unpack_from(content, old.at)
    _HEADER.pack_into(new, old.at, old.kind, flags, len(content), address, physical, len(loader), len(loader))
    for at, (tag, _value) in entries.items():
        if tag in replaced:
            _ENTRY.pack_into(new, at, _DT_RPATH, (old.address - strings) % (1 << 64))
    return bytes(new) + loader


def _has_room(loader: _Header, file_size: int) -> bool:
    """Return whether the loader's path lies within the file, and is long enough to be overwritten."""
    return len(_RPATH) < loader.size <= file_size - loader.offset


def _strip_rpath(library: bytes) -> bytes:
    """Return a library without its own search path, which would make the loader ignore the binary's."""
    new = bytearray(library)
    dynamic = next((header for header in _read_headers(library) if header.kind == _PT_DYNAMIC), None)
    for at, (tag, _value) in _read_dynamic_entries(library, dynamic) if dynamic else ():
        if tag in (_DT_RPATH, _DT_RUNPATH):
            _ENTRY.pack_into(new, at, _DT_DEBUG, 0)
    return bytes(new)


def _read_headers(content: bytes | mmap.mmap) -> Iterator[_Header]:
    """Yield the program headers of a 64-bit ELF file."""
    if content[:6] != b"\x7fELF\x02\x01" or len(content) < 64:
        return
    table, (size, count) = struct.unpack_from("<Q", content, 32)[0], struct.unpack_from("<HH", content, 54)
    for at in range(table, min(table + size * count, len(content) - _HEADER.size + 1), size or 56):
        kind, _flags, offset, address, _physical, length, _memory = _HEADER.unpack_from(content, at)
        yield _Header(at, kind, offset, address, length)


def _read_dynamic_entries(content: bytes | mmap.mmap, dynamic: _Header) -> Iterator[tuple[int, tuple[int, int]]]:
    """Yield the offset, tag and value of each entry of a dynamic section."""
    for at in range(dynamic.offset, min(dynamic.offset + dynamic.size, len(content)) - _ENTRY.size + 1, _ENTRY.size):
        tag, value = _ENTRY.unpack_from(content, at)
        yield at, (tag, value)


def _read_soname(content: bytes) -> str:
    """Return the SONAME of a library; empty if it has none."""
    headers = [*_read_headers(content)]
    dynamic = next((header for header in headers if header.kind == _PT_DYNAMIC), None)
    tags = {tag: value for _at, (tag, value) in _read_dynamic_entries(content, dynamic)} if dynamic else {}
    strings = tags.get(_DT_STRTAB, 0)
    for header in headers:
        if header.kind == _PT_LOAD and header.address <= strings < header.address + header.size and _DT_SONAME in tags:
            start = header.offset + strings - header.address + tags[_DT_SONAME]
            return content[start : start + 256].partition(b"\0")[0].decode("utf-8", "replace")
    return ""


def _read_loaded_libraries(pid: int) -> Iterator[bytes]:
    """Yield the content of each library that a process has loaded."""
    with open(f"/proc/{pid}/maps", encoding="utf-8", errors="replace", newline="\n") as lines:
        fields = [line.rstrip("\n").split(maxsplit=5) for line in lines]
    for entry in fields:
        if len(entry) == 6 and "x" in entry[1] and ".so" in entry[5]:
            first, last = (int(address, 16) for address in entry[0].split("-"))
            yield files.read_bytes(join(PROC, str(pid), "map_files", f"{first:x}-{last:x}")) or b""
