# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find text in a path that Ansible would expand after the path was checked.

A module option of the type ``path`` expands ``$NAME`` on the host. Older releases of ansible-core also evaluate
templates in a value that a loop reads through ``hostvars`` (CVE-2024-11079).
"""

from __future__ import annotations

import re

EXPANDABLE = "'$' or a Jinja delimiter, which Ansible would expand"
"""For messages."""
_PATTERN = re.compile(r"\$|\{[{%#]")


def is_expandable(path: str) -> bool:
    return bool(_PATTERN.search(path))
