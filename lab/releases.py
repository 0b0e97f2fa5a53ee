# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The released commits, oldest first. The position of each is its data format."""

RELEASES = (
    "cc0d223",
    "a86c42b",
    "79788e7",
    "0b49b61",
    "06dca0a",
    "2d1b2e4",
    "e5f46b8",
    "e0aeada",
    "dbba0b4",
    "c77c4af",
)
