# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a node's unit of format 2 or 3 safe until it is replaced."""

from __future__ import annotations

from .._system.errors import HaError
from .._system.files import read_bytes
from .._system.paths import RESTART_DELAY
from .._system.playbook import playbook_command
from .._system.trusted_path import TrustedPath
from .format_11 import FIRST_LEADER_COMMENT


def require_delay_file(drop_in: TrustedPath, raft_yaml: TrustedPath) -> None:
    """Raise HaError if the first leader's restart delay depends on a comment, which a new evnode.yaml would lack."""
    unit, comment = read_bytes(drop_in) or b"", FIRST_LEADER_COMMENT.encode()
    if comment in unit and RESTART_DELAY.encode() not in unit and comment in (read_bytes(raft_yaml) or b""):
        raise HaError(
            f"{raft_yaml} was not changed, because {drop_in} is too old to start the node safely with a new one. "
            f"First run {playbook_command('repair')}"
        )
