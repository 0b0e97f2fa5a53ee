# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records of the tests that have passed, so that a long run can resume.

A record is an empty file. Its name has a hash of the test's inputs, so a change to an input makes it obsolete.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
from collections.abc import Callable, Mapping
from pathlib import Path

from lab.shell import run

DIRECTORY = "build/passed"
# The variables that change what is tested. With CI, a skip fails.
_VARIABLES = (
    "CI", "EVNODE_BINARY", "RETH_BINARY", "RETH_FLAGS", "DA_COMMAND", "DA_ADDRESS", "LAB_DEBIAN", "LAB_EXECUTION",
    "LAB_EXTENDED", "PYTEST_ADDOPTS",
)  # fmt: skip


def is_code(path: str) -> bool:
    """Return whether a file belongs to the collection or the lab, and not to the manual, `tests/` or `molecule/`."""
    return not path.endswith(".md") and not path.startswith(("docs/", "changelogs/", "tests/", "molecule/"))


def locate_records(checkout: Path, filters: Mapping[str, Callable[[str], bool]]) -> dict[str, Path]:
    """Return for each test the file that exists once it has passed with today's inputs.

    `filters` has a function for each test, which tells whether a path of the checkout can change its result.
    """
    # An ordinary user skips the tests that need root.
    conditions = [os.geteuid(), *(os.environ.get(name, "") for name in _VARIABLES)]
    hashes = _hash_files(checkout)
    records = {}
    for name, is_input in filters.items():
        inputs = repr([conditions, [(path, digest) for path, digest in hashes.items() if is_input(path)]])
        records[name] = checkout / DIRECTORY / f"{name}-{hashlib.sha256(inputs.encode()).hexdigest()[:12]}"
    return records


def write_record(record: Path) -> None:
    record.parent.mkdir(parents=True, exist_ok=True)
    record.touch()


def _hash_files(checkout: Path) -> dict[str, bytes]:
    listed = run(["git", "-C", str(checkout), "ls-files", "-z", "--cached", "--others", "--exclude-standard"])
    hashes = {}
    for path in sorted({*listed.stdout.split("\0"), os.environ.get("EVNODE_BINARY", "")}):
        # Git also lists deleted files, and symlinks to directories.
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            hashes[path] = hashlib.sha256((checkout / path).read_bytes()).digest()
    return hashes
