# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lab's commands and test suites load. Many are too slow for CI, so nothing else would show an import error."""

from __future__ import annotations

import os
import re
import subprocess
import sys

import pytest

from lab.settings import CHECKOUT

MAKEFILE = (CHECKOUT / "Makefile").read_text(encoding="utf-8")
MAKEFILE = MAKEFILE.replace("$(PYTHON)", re.findall(r"^PYTHON := (.*)", MAKEFILE, re.MULTILINE)[0])
COMMANDS = sorted(set(re.findall(r"(?:PYTHONPATH=(\S+) )?\$\(BIN\)/python -m (lab[\w.]*)", MAKEFILE)))


def test_the_commands_are_found() -> None:
    assert {"lab", "lab.chaos.leaders", "lab.model"} <= {module for _path, module in COMMANDS}


@pytest.mark.parametrize(("path", "module"), COMMANDS)
def test_a_command_can_be_imported_with_the_path_that_the_makefile_sets(path: str, module: str) -> None:
    is_package = (CHECKOUT / module.replace(".", "/")).is_dir()
    code = f"import {module}{'.__main__' * is_package}"
    subprocess.run([sys.executable, "-c", code], cwd=CHECKOUT, env={**os.environ, "PYTHONPATH": path}, check=True)


def test_the_suites_that_need_a_lab_can_be_collected() -> None:
    suites = ["molecule", "lab/conformance", "lab/celestia"]
    argv = [sys.executable, "-m", "pytest", "--collect-only", "-qq", "-p", "no:cacheprovider", *suites]
    subprocess.run(argv, cwd=CHECKOUT, check=True)


def test_help_begins_with_ten_targets_and_lists_each_one_once() -> None:
    text = subprocess.run(["make", "help"], cwd=CHECKOUT, check=True, capture_output=True, text=True).stdout
    everyday, others = (re.findall(r"^  ([a-z-]+) ", part, re.MULTILINE) for part in text.split("\n\n"))
    assert len(everyday) == 10
    assert sorted(everyday + others) == sorted(re.findall(r"^([a-z-]+):.*## ", MAKEFILE, re.MULTILINE))
