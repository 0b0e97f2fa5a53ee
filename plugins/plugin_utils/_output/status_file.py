# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write the health of the chain as JSON on the controller, for scripts."""

from __future__ import annotations

import json
import os
import typing as t
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

if t.TYPE_CHECKING:
    from .._model.health import Health


def write_status_file(path: str, health: Health) -> None:
    """Replace the file in one step, so that a reader never sees a part of it. Raises HaError."""
    target = Path(os.path.expanduser(path)).resolve()
    if target.exists() and not target.is_file():
        raise HaError(f"evnode_status_file is {path}, which is not a regular file. Set it to the path of a file.")
    temporary = target.with_name(f".{target.name}.{os.getpid()}")
    try:
        with temporary.open("x", encoding="utf-8") as file:
            try:
                file.write(json.dumps(health, indent=1) + "\n")
                file.flush()
                temporary.replace(target)
            finally:
                temporary.unlink(missing_ok=True)
    except OSError as exc:
        raise HaError(
            f"The status could not be written to {target}: {exc.strerror}. Set evnode_status_file to a path in a "
            "writable directory on the controller."
        ) from exc
