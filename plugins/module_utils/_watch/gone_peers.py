# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The file in which the watch service lists dead members, so that a unit of root closes their connections."""

from __future__ import annotations

import contextlib
import os

FILE = "gone"


def name(folder: str, *node_ids: str, ends: bool = False) -> None:
    """Say which members are gone, and whether this node ends, in the state directory of the watch service."""
    with contextlib.suppress(OSError), open(os.path.join(folder, FILE), "w", encoding="utf-8") as file:
        file.write(" ".join(node_ids) + "\n" + "ends\n" * ends)
