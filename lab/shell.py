# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run commands on the lab machine."""

from __future__ import annotations

import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from lab.errors import LabError


def run(
    argv: Sequence[str],
    *,
    check: bool = True,
    stdin: str | None = None,
    timeout: float = 60.0,
    env: Mapping[str, str] | None = None,
) -> subprocess.CompletedProcess[str]:
    """Run a command and return its result, with the output captured as text.

    Raise LabError if the command does not exist or takes longer than `timeout` seconds. With `check`, also raise it if
    the command fails, and include its output.
    """
    try:
        result = subprocess.run(
            list(argv),
            input=stdin if stdin is not None else "",
            capture_output=True,
            text=True,
            errors="replace",
            timeout=timeout,
            env=dict(env) if env is not None else None,
        )
    except FileNotFoundError as error:
        raise LabError(f"`{argv[0]}` is not installed on the lab machine; run `make tools`") from error
    except subprocess.TimeoutExpired as error:
        raise LabError(f"`{' '.join(argv)}` did not finish within {timeout:g} s") from error
    if check and result.returncode != 0:
        lines = (result.stderr.strip() or result.stdout.strip() or "no output").splitlines()
        raise LabError(f"`{' '.join(argv)}` exited with {result.returncode}: {' / '.join(lines[-4:])}")
    return result


def wait_for(what: str, probe: Callable[[], str | None], *, timeout: float, interval: float = 0.1) -> float:
    """Poll `probe` until it returns None, and return the elapsed seconds.

    Until then, `probe` returns what is still missing. The LabError raised after `timeout` includes its last result.
    """
    begin = time.monotonic()
    while True:
        missing = probe()
        elapsed = time.monotonic() - begin
        if missing is None:
            return elapsed
        if elapsed >= timeout:
            raise LabError(f"{what}: not within {timeout:g} s; last seen: {missing}")
        time.sleep(interval)


def cache_until_resized[T](path: Path, read: Callable[[], T]) -> Callable[[], T]:
    """Cache the result of `read` until the size of the file changes, so that polling does not take the hosts' CPU."""
    last: list[tuple[int, T]] = []

    def latest() -> T:
        size = path.stat().st_size if path.exists() else 0
        if not last or last[0][0] != size:
            last[:] = [(size, read())]
        return last[0][1]

    return latest


def exit_on_sigterm() -> None:
    """Turn SIGTERM into SystemExit, so that cleanup handlers run."""
    signal.signal(signal.SIGTERM, lambda *_what: sys.exit(1))
