# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The file in which the watch service lists dead members, so that a unit of root closes their connections."""

from __future__ import annotations

import contextlib
import os

FILE = "gone"


def report_gone(directory: str, *node_ids: str, is_shutting_down: bool = False) -> None:
    """List the dead members in the watch service's state directory, and whether the local node is shutting down."""
    with contextlib.suppress(OSError), open(os.path.join(directory, FILE), "w", encoding="utf-8") as file:
        file.write(" ".join(node_ids) + ("\nends\n" if is_shutting_down else "\n"))
