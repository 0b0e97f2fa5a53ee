# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the properties of units. ``systemd`` builds on this, as do the files that it needs to mask a unit's log."""

from __future__ import annotations

from collections.abc import Sequence

from .errors import HaError
from .process import Runner
from .process import run as _run

BOOTED = "/run/systemd/system"
"""Exists only if systemd is the init system (sd_booted(3))."""


class UnitError(HaError):
    """A systemd command failed, or a unit is in an unexpected state."""


def show(unit: str, properties: Sequence[str], *, run: Runner = _run) -> dict[str, str]:
    """Return the named properties of a unit. Those that systemd does not know are omitted.

    The values of repeatable properties (``ExecStart``, ``EnvironmentFiles``) are joined with newlines.
    """
    (values,) = show_each([unit], properties, run=run)
    return values


def show_each(units: Sequence[str], properties: Sequence[str], *, run: Runner = _run) -> list[dict[str, str]]:
    """Like ``show``, for several units. The results are in the order of ``units``."""
    result = run(["systemctl", "show", "--no-pager", f"--property={','.join(properties)}", "--", *units])
    if result.rc != 0:
        raise UnitError(f"systemctl show {', '.join(units)} failed: {result.stderr.strip() or result.stdout.strip()}")
    results: list[dict[str, str]] = [{}]
    for line in result.stdout.splitlines():
        name, equals, value = line.partition("=")
        if equals:
            results[-1][name] = f"{results[-1][name]}\n{value}" if name in results[-1] else value
        elif not line and len(results) < len(units):
            results.append({})
    return results + [{} for _unit in units[len(results) :]]
