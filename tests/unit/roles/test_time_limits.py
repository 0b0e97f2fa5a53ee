# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A hung member does not block the others for long."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

CHECKOUT = Path(__file__).parents[3]
READS = re.compile(r"evnode\.sequencer_ha\.(\w+_info|follow_progress)")


def tasks_in(value: Any) -> Iterator[dict[str, Any]]:
    """Yield every task of a file, including those in blocks."""
    for task in value if isinstance(value, list) else []:
        yield task
        for part in ("block", "rescue", "always"):
            yield from tasks_in(task.get(part))


def test_every_read_only_task_has_a_timeout() -> None:
    files = [path for directory in ("roles", "playbooks") for path in (CHECKOUT / directory).glob("**/tasks/**/*.yml")]
    reading = {
        f"{path.relative_to(CHECKOUT)}: {task['name']}": task.get("timeout")
        for path in files
        for task in tasks_in(yaml.safe_load(path.read_text(encoding="utf-8")))
        if any(READS.fullmatch(key) for key in task)
    }
    assert len(reading) > 10
    assert [name for name, limit in reading.items() if not limit] == []
