# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures: a bench per test. Every process ends with its bench."""

from __future__ import annotations

import contextlib
import itertools
import os
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from .node import Bench, ConformanceError, die_with_parent, free_port, port_open, wait_for

STANDIN = Path(__file__).resolve().parents[2] / "build" / "standin" / "evnode-standin"


@contextlib.contextmanager
def da_node(command: str | None, directory: Path, ports: int = 1) -> Iterator[str]:
    """The address of a DA node, which runs meanwhile if there is a command for it. It may use `ports` in a row."""
    port = free_port(ports) if command is None or "{port}" in command else 7980
    address = f"http://127.0.0.1:{port}"
    if command is None:
        yield address
        return
    argv = shlex.split(command.replace("{address}", "127.0.0.1").replace("{port}", str(port)))
    log = directory / "da.log"
    with log.open("wb") as out, subprocess.Popen(argv, stdout=out, stderr=out, preexec_fn=die_with_parent) as process:
        try:
            wait_for(f"the DA node to listen on {address}", lambda: port_open(port), 20.0, describe=log.read_text)
            yield address
        finally:
            process.kill()


@pytest.fixture(scope="session")
def new_bench() -> Iterator[Callable[[], Bench]]:
    """Makes benches for the binary under test, which all have one DA node."""
    source = Path(os.environ.get("EVNODE_BINARY") or STANDIN).resolve()
    if not source.is_file():
        raise ConformanceError(
            f"expected an ev-node-like binary at {source}, found none: build it or set EVNODE_BINARY"
        )
    start_args = shlex.split(os.environ.get("EVNODE_START_ARGS", ""))
    numbers = itertools.count(1)
    directory = Path(tempfile.mkdtemp(prefix="evnode-conformance-"))
    try:
        directory.chmod(0o755)
        # To where an unprivileged user may run it.
        binary = Path(shutil.copy(source, directory))
        binary.chmod(0o755)
        with da_node(os.environ.get("DA_COMMAND") or None, directory) as da_address:
            yield lambda: Bench(binary, directory / f"bench-{next(numbers)}", da_address, start_args)
    finally:
        shutil.rmtree(directory, ignore_errors=True)


@pytest.fixture
def bench(new_bench: Callable[[], Bench]) -> Iterator[Bench]:
    """A directory of its own and the processes started in it."""
    with contextlib.closing(new_bench()) as opened:
        yield opened


@pytest.fixture(scope="module")
def shared_bench(new_bench: Callable[[], Bench]) -> Iterator[Bench]:
    """As ``bench``, for a chain that the tests of one module only read."""
    with contextlib.closing(new_bench()) as opened:
        yield opened
