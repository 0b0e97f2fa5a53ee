# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings with which a host's services were installed."""

from __future__ import annotations

import typing as t


class InstalledSettings(t.TypedDict):
    """A value is None if no run can change it: the operator has masked its service, or nft does not work.

    ``has_services``: false if the unit of a service is missing or damaged, so that its settings are unknown.
    ``repair_intake_ports`` and ``repair_client_unit``: the settings of self-repair, empty without it.
    """

    client_proxy: bool
    local_filters: bool
    self_repair: bool | None
    watch_port: int | None
    has_services: bool
    raft_firewall: bool | None
    repair_intake_ports: t.Sequence[int]
    repair_client_unit: str
