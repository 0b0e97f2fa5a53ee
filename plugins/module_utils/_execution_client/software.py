# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Add to a member's status what its execution client has loaded."""

from __future__ import annotations

import typing as t

from .._facts.unit_command import start_arguments
from .._member.member import Client
from .._node.flags import execution_url
from .._system.errors import HaError
from .chain_file import hash_running_binary, read_rules


def add_loaded_software(unit: str, status: dict[str, t.Any]) -> None:
    """Complete the ``client_software`` of a ``Status``. An error becomes its reason, as for any other part."""
    software = status.get("client_software")
    if not software or not software["unit"]:
        return
    try:
        software["rules"] = read_rules(unit, Client(software["unit"], str(execution_url(start_arguments(unit)))))
        software["binary_sha256"] = hash_running_binary(software["unit"])
    except (HaError, OSError) as exc:
        status["reasons"]["client_software"] = str(exc)
