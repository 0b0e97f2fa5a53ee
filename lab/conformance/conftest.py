# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures: one bench per test. Closing a bench kills its processes."""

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
    """Yield the address of a DA node, and run it meanwhile if there is a command.

    It may use `ports` consecutive ports.
    """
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
    """A factory of benches for the binary under test. All of them share one DA node."""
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
        # Copy the binary to where an unprivileged user can run it.
        binary = Path(shutil.copy(source, directory))
        binary.chmod(0o755)
        with da_node(os.environ.get("DA_COMMAND") or None, directory) as da_address:
            yield lambda: Bench(binary, directory / f"bench-{next(numbers)}", da_address, start_args)
    finally:
        shutil.rmtree(directory, ignore_errors=True)


@pytest.fixture
def bench(new_bench: Callable[[], Bench]) -> Iterator[Bench]:
    """A private directory, and the processes started in it."""
    with contextlib.closing(new_bench()) as opened:
        yield opened


@pytest.fixture(scope="module")
def shared_bench(new_bench: Callable[[], Bench]) -> Iterator[Bench]:
    """Like ``bench``, for a chain that the tests of one module only read."""
    with contextlib.closing(new_bench()) as opened:
        yield opened


@pytest.fixture
def needs_kv_endpoint(bench: Bench) -> None:
    shown = bench.run("start", "--help")
    # The evm node has other flags of its own, and needs an execution client before it starts at all.
    if "--kv-endpoint " not in shown.stdout + shown.stderr:
        pytest.skip("not applicable: this binary has no --kv-endpoint")
