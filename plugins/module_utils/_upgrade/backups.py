# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the backups of earlier releases lack or have left behind. Their manifests all have format 1."""

from __future__ import annotations

import typing as t


def convert_manifest(manifest: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Up to 1.2.0, no manifest had the height of a halt. Up to 1.5.0, no backup had any software."""
    return {"halt_height": None, "software": None, "secret_origins": {}, "empty_files": [], **manifest}


def abandoned_name(unit: str) -> str:
    """Return the directory of a backup that was interrupted under 1.1.0 or earlier."""
    return f".{unit}.partial"
