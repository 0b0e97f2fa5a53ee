# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect a secret that a start script may write to its file again, which would undo a rotation."""

from __future__ import annotations

from .._system import systemd
from .._system.errors import HaError, printable
from .._system.paths import is_managed_unit
from .._system.process import Runner
from .._system.procfs import EXACT, read_environment
from .._system.trusted_path import require_trusted


class SecretInEnvironmentError(HaError):
    """A unit passes the old secret in a variable."""


def refuse_secret_in_environment(service: str, secret: bytes, description: str, *, run: Runner) -> None:
    """Raise SecretInEnvironmentError if a variable of the unit's running process has the secret as its value.

    The collection's own units are exempt, because they start the binary directly.
    """
    properties = systemd.show(service, ["MainPID", "FragmentPath"], run=run)
    pid, unit_file = properties.get("MainPID") or "0", properties.get("FragmentPath")
    if unit_file and is_managed_unit(require_trusted(unit_file)):
        return
    for name, text in read_environment(pid, errors=EXACT):
        value = text.encode("utf-8", EXACT).strip()
        if value and value == secret.strip():
            raise SecretInEnvironmentError(
                f"{service} has the old {description} in the variable {printable(name)}. A "
                "start script could write it back to the file, for example after a rollback. Remove the variable and "
                "whatever writes the file, and restart the unit"
            )
