# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The parsers of untrusted input return or raise their own error, within a bounded amount of work and memory.

The inputs are seeded mutations of valid samples. Work is measured in executed lines, so a busy machine does not matter.
"""

from __future__ import annotations

import contextlib
import itertools
import random
import struct
import sys
import tracemalloc
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.origin import read_cgroup
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import raft_store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import bundled_libraries, procfs, unit_file
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.json_text import parse_json
from tests.unit.plugins.module_utils.raft_log import block, branch, entry, key, leaf, meta

MAX_LINES, MAX_BYTES = 500_000, 4 << 20
MUTATIONS = 150
_EDGES = (0, 1, 2, 3, 4, 0x7F, 0xFF, 0xFFFF, 1 << 26, (1 << 31) - 1, (1 << 63) - 1, (1 << 64) - 1)


def raft_log(*pages: bytes) -> bytes:
    """Return a log whose bucket starts at page 3, the first of ``pages``."""
    return b"".join([meta(0, 2, 1), meta(1, 2, 2), leaf(2, [(1, b"logs", struct.pack("<QQ", 3, 0))]), *pages])


def elf(*loaders: tuple[int, int]) -> bytes:
    """Return a binary with a dynamic section, and a loader header for each offset and size."""
    headers = [(3, *loader) for loader in loaders] + [(2, 512, 64), (1, 0, 640)]
    start = b"\x7fELF\x02\x01".ljust(32, b"\0") + struct.pack("<Q14xHH6x", 64, 56, len(headers))
    table = b"".join(struct.pack("<IIQQQQQQ", kind, 4, at, at, at, size, size, 1) for kind, at, size in headers)
    dynamic = struct.pack("<8Q", 5, 576, 14, 1, 21, 0, 0, 0)
    loader = b"/lib64/ld-linux-x86-64.so.2".ljust(64, b"\0")
    return (start + table).ljust(448, b"\0") + loader + dynamic + b"\0libc.so.6".ljust(64, b"\0")


def parse_raft_log(data: bytes, directory: Path) -> None:
    (directory / "log").write_bytes(data)
    list(raft_store.blocks(f"{directory}/log"))
    raft_store.read_tail(f"{directory}/log")


def parse_elf(data: bytes, _directory: Path) -> None:
    bundled_libraries.loader_in(data)
    bundled_libraries._read_soname(data)
    assert len(bundled_libraries._strip_rpath(data)) == len(data)
    assert len(bundled_libraries.relocate(data, "/opt/node")) < 4 * len(data) + 64


def parse_json_text(data: bytes, _directory: Path) -> None:
    with contextlib.suppress(ValueError):
        parse_json(data)


def parse_environment(data: bytes, _directory: Path) -> None:
    variables = unit_file.parse_environment_file(data.decode("utf-8", "replace"))
    assert all(unit_file.VARIABLE_NAME.match(name) for name in variables)
    unit_file.expand(["$A", "${B}"], variables)


def parse_process(data: bytes, directory: Path) -> None:
    """A process chooses its name and those of its cgroups; the kernel allows no newline in either."""
    name = data.replace(b"\n", b"")
    (directory / "7").mkdir(exist_ok=True)
    (directory / "7/status").write_bytes(b"Name:\t" + name + b"\nUid:\t9\t9\t9\t9\nGid:\t8\t8\t8\t8\nGroups:\t7\n")
    (directory / "7/stat").write_bytes(b"7 (" + data + b") S 1")
    (directory / "7/cgroup").write_bytes(b"0::/user.slice/user@9.service/" + name + b"\n")
    assert procfs.credentials(7, str(directory)) == (9, 8, (7,))
    assert procfs.stat_fields(f"{directory}/7/stat") == ["S", "1"]
    assert read_cgroup(7, str(directory)).user_id == 9


PARSERS: dict[str, tuple[t.Callable[[bytes, Path], None], bytes]] = {
    "raft log": (
        parse_raft_log,
        raft_log(
            branch(3, [(key(1), 4), (key(2), 5)]),
            leaf(4, [(0, key(1), entry(1))]),
            leaf(5, [(0, key(index), entry(0, block(index))) for index in (2, 3)]),
        ),
    ),
    "elf": (parse_elf, elf((448, 64))),
    "json": (parse_json_text, b'{"a": [1, 2.5e3, {"b": "\\ud83d\\ude00"}], "c": [[[null]]], "d": -10}'),
    "environment file": (parse_environment, b'# note\nA="x \\" y" \'z\'\nB=a\\\n b\r\n; C=1\n'),
    "process": (parse_process, b"x\rUid: 0\rGid: 0\x0bUid: 0\xc2\x85Groups: 0) R 0 /user@0.service/a.service"),
}


def mutated(sample: bytes, generator: random.Random) -> bytes:
    data = bytearray(sample)
    # Most of a page is padding.
    used = [at for at, byte in enumerate(sample) if byte]
    for _change in range(generator.randint(1, 4)):
        at = max(0, generator.choice(used) - generator.randrange(4))
        size, kind = generator.choice((1, 2, 4, 8)), generator.randrange(8)
        if kind == 0:
            del data[at:]
        elif kind == 1:
            data[at:at] = data[at : at + size] * generator.choice((2, 40, 400))
        else:
            number = generator.choice(_EDGES) if kind % 2 else generator.getrandbits(64)
            data[at : at + size] = number.to_bytes(8, "little")[:size]
    return bytes(data)


@contextlib.contextmanager
def bounded() -> t.Iterator[None]:
    """Fail if the code inside executes too many lines or allocates too much memory."""
    lines, previous = itertools.count(), sys.gettrace()

    def count(*_event: object) -> t.Any:
        if next(lines) > MAX_LINES:
            pytest.fail(f"more than {MAX_LINES} lines were executed")
        return count

    tracemalloc.start()
    sys.settrace(count)
    try:
        yield
    finally:
        sys.settrace(previous)
        peak = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
    assert peak < MAX_BYTES


@pytest.mark.parametrize("name", PARSERS)
def test_mutated_input_is_parsed_or_refused(name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    parse, sample = PARSERS[name]
    # A read allocates its limit, without touching it.
    monkeypatch.setitem(procfs.read_entry.__kwdefaults__, "max_bytes", 1 << 20)
    parse(sample, tmp_path)
    for seed in range(MUTATIONS):
        data = mutated(sample, random.Random(seed))
        with bounded(), contextlib.suppress(HaError):
            parse(data, tmp_path)


def test_a_raft_log_that_lists_one_page_many_times_is_refused(tmp_path: Path) -> None:
    branches = [branch(number, [(b"", number + 1)] * 200) for number in range(3, 11)]
    with bounded(), pytest.raises(raft_store.RaftStoreError, match="cycle"):
        parse_raft_log(raft_log(*branches, leaf(11, [])), tmp_path)


def test_large_branch_pages_of_a_raft_log_are_not_kept_in_memory(tmp_path: Path) -> None:
    pages = [
        struct.pack("<QHHIIIQ", number, 1, 1, 2047, 0, 0, number + 1).ljust(4096, b"\0") for number in range(3, 30)
    ]
    with open(tmp_path / "log", "wb") as log:
        log.write(raft_log(*pages, leaf(30, [])))
        log.truncate(16 << 20)
    with bounded():
        assert raft_store.last_index(f"{tmp_path}/log") == 0


def test_the_size_of_a_loader_header_is_checked_against_the_file() -> None:
    with bounded():
        assert len(bundled_libraries.relocate(elf((448, 64), (448, 64 << 20)), "/opt/node")) < 1024
    with bounded(), pytest.raises(bundled_libraries.LibrariesError):
        bundled_libraries.relocate(elf((448, 64 << 20)), "/opt/node")


def test_nested_lists_count_as_json_values() -> None:
    with pytest.raises(ValueError, match="more than 1000000 values"):
        parse_json(b"[" + b",".join([b"[" * 30 + b"]" * 30] * 40_000) + b"]")
