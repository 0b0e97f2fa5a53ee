# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the unit of a member's execution client for an action, if the inventory does not name it."""

from __future__ import annotations

from .._clients.execution_unit import read_execution_unit
from .._member.member import Member
from .._node.execution import read_facts
from .._system.errors import HaError


def find_client_unit(member: Member) -> str:
    """Return the unit at the Engine API, or else the recorded one. Raises HaError with the reason."""
    client = read_execution_unit(member, "")
    # A backup of a unit that the operator has since replaced would contain outdated data.
    if not client.pid and read_facts(member.execution_url("eth_url"))["height"] is not None:
        raise HaError(f"it no longer runs as {client.unit}.service")
    return client.unit
