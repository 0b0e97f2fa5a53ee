# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.resume TARGET`: run a make target, unless it has passed with the same inputs."""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from collections.abc import Sequence

from lab import pass_records
from lab.settings import CHECKOUT

# These read neither the manual nor the other tests. Every other target depends on all files.
_CODE_ONLY = ("conformance", "model", "unit-standin")


def main(argv: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="python -m lab.resume", description=__doc__)
    parser.add_argument("target")
    target = parser.parse_args(argv).target
    is_input = pass_records.is_code if target in _CODE_ONLY else lambda _path: True
    record = pass_records.locate_records(CHECKOUT, {target: is_input})[target]
    if record.exists():
        print(f"passed earlier: {target}; remove {pass_records.DIRECTORY} to repeat it")
        return 0
    # The caller's job server is out of reach, and an option such as --ignore-errors would record a failure as a pass.
    environment = {**os.environ, "MAKEFLAGS": "--no-print-directory"}
    code = subprocess.run(["make", target], cwd=CHECKOUT, env=environment, check=False).returncode
    if code == 0:
        pass_records.write_record(record)
    return code


if __name__ == "__main__":
    sys.exit(main())
