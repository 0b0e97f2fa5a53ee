# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No task depends on terminal output, into which sudo and PAM write warnings and escape sequences."""

from __future__ import annotations

import re
from pathlib import Path

CHECKOUT = Path(__file__).parents[3]
# These two actions bypass the module protocol and return whatever the terminal shows.
TERMINAL_ACTION = re.compile(r"^[\s-]*(?:(?:local_)?action:\s*)?(?:ansible\.\w+\.)?(?:raw|script)(?::|\s+\S)")


def test_no_task_uses_raw_or_script() -> None:
    files = [path for directory in ("roles", "playbooks") for path in (CHECKOUT / directory).rglob("*.yml")]
    assert len(files) > 10
    found = [
        f"{path.relative_to(CHECKOUT)}:{number}"
        for path in files
        if path.parent.name != "meta"
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1)
        if TERMINAL_ACTION.match(line)
    ]
    assert found == []
