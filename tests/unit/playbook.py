# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a playbook with the ansible-core under test and the checkout's settings."""

from __future__ import annotations

import contextlib
import os
import pwd
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from lab import cached_playbook

CHECKOUT = Path(__file__).parents[2]


def run(directory: Path, playbook: str, *arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
    """Run a playbook in a directory, with the inventory ``hosts`` in that directory."""
    argv, options = _popen_arguments(directory, playbook, arguments, environment)
    return subprocess.run(argv, capture_output=True, timeout=600, check=False, **options)


@contextlib.contextmanager
def start(directory: Path, playbook: str, *arguments: str, **environment: str) -> Iterator[subprocess.Popen[str]]:
    """Like ``run``, but without waiting, and with stderr merged into stdout. The run is killed with the context."""
    argv, options = _popen_arguments(directory, playbook, arguments, environment)
    argv = ["env", "--default-signal=INT", *argv]  # a suite in the background has inherited that it is ignored
    with subprocess.Popen(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def _popen_arguments(
    directory: Path, playbook: str, arguments: Sequence[str], environment: Mapping[str, str]
) -> tuple[list[str], dict[str, Any]]:
    argv = [*cached_playbook.COMMAND, playbook, "-i", "hosts", *arguments]
    variables = {
        **os.environ,
        "ANSIBLE_CONFIG": str(CHECKOUT / "ansible.cfg"),
        "ANSIBLE_COLLECTIONS_PATH": str(CHECKOUT / "collections"),
        "ANSIBLE_HOME": str(directory / "home"),
        "EVNODE_REPORT_DIR": str(directory / "reports"),
        **environment,
    }
    if not Path(pwd.getpwuid(os.geteuid()).pw_dir).is_dir():  # an account such as nobody
        variables.setdefault("ANSIBLE_REMOTE_TMP", str(directory / "home" / "tmp"))
    return argv, {"cwd": directory, "env": variables, "text": True}
