# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Raft log that a real node wrote, and builders for synthetic ones."""

from __future__ import annotations

import base64
import gzip
import struct

# A raft-log.db after a node has written only its membership.
SEALED_LOG = gzip.decompress(
    base64.b64decode(
        "H4sIAAAAAAACA+3asUrDUBSA4SS14lDQ3aWzqJimIjoIhTp0rqNLMTdFsElJolQ3EdxF8AGkWunSV/AhnPoOdVScakLvTbVQKgga"
        "5P9CcnKSkxBClnNvNG1kTsZBPzcw4p2lr8eVrIzzMhoyutby6nnj/UUDAAAAAACpo8/o/42J+sxE/6/yxYPb15W37V3eKAAAAAAA"
        "6WMk0UjGA/JyPCAv86LMc1Fy6LnOrHsde/Vgeo2e7MdDDAvR+jw+rV91S82mcG1hl8Ke/vnK4bBdroW1vnZ90akK/1T4wc1lp2Tb"
        "vgiCnlnYWt+IFnOnuGma5l2l/OB6tlgzH6snjuPX6kKbVlxIiguzi62k2BoXd/daoXCDI88Nnu4r0cO39Pa+8BvR9qwpsnxlAAAA"
        "AIC/lkl68VH3rv4DoGkFAAAAAOD/UP3+d+b/4/zn8/8AAAAAAOC3qXl+Nf+v+vMMrwYAAAAAAAAAAAAAAAAAAAAAgNT4ADo6jSYA"
        "gAAA"
    )
)


def leaf(number, items):
    """Return a bbolt leaf page of 4096 bytes. An item is a tuple of flags, key and value."""
    heads, data, at = b"", b"", 16 + 16 * len(items)
    for index, (flags, key, value) in enumerate(items):
        heads += struct.pack("<IIII", flags, at + len(data) - (16 + 16 * index), len(key), len(value))
        data += key + value
    return (struct.pack("<QHHI", number, 2, len(items), 0) + heads + data).ljust(4096, b"\0")


def branch(number, children):
    heads, data, at = b"", b"", 16 + 16 * len(children)
    for index, (key, child) in enumerate(children):
        heads += struct.pack("<IIQ", at + len(data) - (16 + 16 * index), len(key), child)
        data += key
    return (struct.pack("<QHHI", number, 1, len(children), 0) + heads + data).ljust(4096, b"\0")


def meta(number, root, txid):
    body = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, 4096, 0, root, 0, 9, 9, txid) + b"\0" * 8
    return (struct.pack("<QHHI", number, 4, 0, 0) + body).ljust(4096, b"\0")


def key(index):
    return index.to_bytes(8, "big")


def number(value):
    """Encode a number as msgpack."""
    return bytes([value]) if value < 128 else b"\xcd" + struct.pack(">H", value)


def varint(value):
    return (bytes([value & 0x7F | 0x80]) + varint(value >> 7)) if value > 127 else bytes([value])


def block(height, time_ns=1797912900123456789):
    """Return the start of a block as ev-node encodes it."""
    numbers = b"\x08" + varint(height) + b"\x10" + varint(height // 2)
    return numbers + b"\x22\x20" + b"\n(hash)\n" * 4 + b"\x28" + varint(time_ns) + b"\x32\x01h"


def entry(kind, data=b"", *, term=2):
    """Return a log entry as hashicorp/raft encodes it. Type 0 is a command, and 1 the first entry of a leader."""
    size = len(data)
    head = (
        bytes([0xA0 | size])
        if size < 32
        else b"\xda" + struct.pack(">H", size)
        if size < 65536
        else b"\xdb" + struct.pack(">I", size)
    )
    when = b"\xaaAppendedAt\xaf\x01\x00\x00\x00\x0e\xe2\xb5\x9f3#\xbe_\xf6\x00\x00"
    return (
        b"\x86"
        + when
        + b"\xa4Data"
        + head
        + data
        + b"\xaaExtensions\xc0\xa5Index\x01\xa4Term"
        + number(term)
        + b"\xa4Type"
        + bytes([kind])
    )


def log_of(entries, *, transaction=2, indexes=None):
    """Return a log of these entries, by default from index 1 on, as ``transaction`` left it."""
    items = leaf(4, [(0, key(indexes[at] if indexes else at + 1), value) for at, value in enumerate(entries)])
    items = items[:12] + struct.pack("<I", len(items) // 4096) + items[16:]
    return (
        meta(0, 2, 1)
        + meta(1, 2, transaction)
        + leaf(2, [(1, b"logs", struct.pack("<QQ", 4, 0))])
        + bytes(4096)
        + items.ljust(1 << 17, b"\0")
    )


def write_snapshot(raft_dir, term, index, state, *, suffix=""):
    """Write a snapshot as hashicorp/raft does, and return its directory."""
    directory = raft_dir / "snapshots" / f"{term}-{index}-1795547294372{suffix}"
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "meta.json").write_text(f'{{"Version":1,"Index":{index},"Term":{term},"Size":{len(state)}}}')
    (directory / "state.bin").write_bytes(state)
    return directory


def write_vote(raft_dir, term, candidate):
    values = [(0, b"CurrentTerm", key(term)), (0, b"LastVoteCand", candidate.encode()), (0, b"LastVoteTerm", key(term))]
    bucket = leaf(2, [(1, b"conf", struct.pack("<QQ", 3, 0))])
    (raft_dir / "raft-stable.db").write_bytes(meta(0, 2, 1) + meta(1, 2, 2) + bucket + leaf(3, values))


def write_raft_files(raft_dir, *, log, votes):
    """Write both files with these transaction IDs. Bolt uses its two meta pages in turn."""
    for name, transaction in (("raft-log.db", log), ("raft-stable.db", votes)):
        pages = sorted((transaction, transaction - 1), key=lambda each: each % 2)
        (raft_dir / name).write_bytes(meta(0, 2, pages[0]) + meta(1, 2, pages[1]))
