# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The progress line at the bottom of a terminal, which is overwritten during a run."""

from __future__ import annotations

from ansible.utils.display import Display

from .visible import visible

# Set by the stdout callback. Ansible's workers inherit it by fork.
on = False
shows_health = False
"""Whether the stdout callback ends a run with the health of the chain."""
WIPE = "\x1b[K"


def write(display: Display, text: str) -> None:
    """Replace the progress line."""
    line = f"  {visible(text)}".splitlines()[0][: display.columns - 1]
    display.display(f"{WIPE}{line}\r", screen_only=True, newline=False)
