# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ev-reth stand-in differs between releases as the manual's table says."""

from __future__ import annotations

import runpy
import subprocess
import sys
from pathlib import Path
from unittest import mock

import pytest

from lab.errors import LabError
from lab.execution.releases import render_standin, select_release

FLAG = "debug.startup-sync-state-idle"


def install(directory: Path, version: str) -> Path:
    script = directory / "sitecustomize.py"
    script.write_text(render_standin(select_release({"LAB_EV_RETH": version})))
    return script


def run_help(script: Path, *flags: str) -> subprocess.CompletedProcess[str]:
    argv = [sys.executable, "node", *flags, "--help"]
    environment = {"PYTHONPATH": str(script.parent)}
    return subprocess.run(argv, env=environment, capture_output=True, text=True, timeout=60, check=False)


@pytest.mark.parametrize(("version", "has_flag"), [("0.2.2", False), ("0.4.1", True), ("", True)])
def test_only_a_release_with_the_flag_names_and_accepts_it(tmp_path: Path, version: str, has_flag: bool) -> None:
    script = install(tmp_path, version)
    assert (FLAG in script.read_text()) is has_flag
    listed = run_help(script, "--http")
    assert (listed.returncode, FLAG in listed.stdout) == (0, has_flag)
    assert run_help(script, f"--{FLAG}").returncode == (0 if has_flag else 2)


@pytest.mark.parametrize(("version", "restored"), [("0.2.2", ["0x01"]), ("0.4.1", []), ("", ["0x01"])])
def test_the_pool_survives_a_restart_unless_the_release_loses_it(
    tmp_path: Path, version: str, restored: list[str]
) -> None:
    standin, pool = runpy.run_path(str(install(tmp_path, version))), str(tmp_path / "pool")
    standin["save_pool"](["0x01"], pool)
    assert standin["restore_pool"](mock.Mock(), pool) == restored


def test_an_unknown_release_is_refused() -> None:
    with pytest.raises(LabError, match=r"expected one of 0\.2\.2, 0\.4\.1"):
        select_release({"LAB_EV_RETH": "0.3"})
