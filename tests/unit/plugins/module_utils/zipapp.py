# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Carry host code into a container."""

from __future__ import annotations

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.packed import pack_modules
from lab.zipapps import find_modules


def pack_any(entry: str) -> bytes:
    """Return a zipapp of a module that the product does not pack."""
    return pack_modules(entry, find_modules(entry))
