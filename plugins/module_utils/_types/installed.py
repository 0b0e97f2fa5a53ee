# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings with which a host's services were installed."""

from __future__ import annotations

import typing as t

from .clients import RpcPort


class _IfOpen(t.TypedDict, total=False):
    rpc: RpcPort


class InstalledSettings(_IfOpen):
    """A value is None if no run can change it: the operator has masked its service, or nft does not work.

    ``has_services``: false if a service or the record of its settings is missing.
    ``is_outdated``: whether the upgrade step has yet to replace the unit and the services.
    ``repair_intake_ports`` and ``repair_client_unit``: the settings of self-repair, empty without it.
    """

    client_proxy: bool
    local_filters: bool
    execution_peering: bool
    self_repair: bool | None
    watch_port: int | None
    has_services: bool
    is_outdated: bool
    raft_firewall: bool | None
    repair_intake_ports: t.Sequence[int]
    repair_client_unit: str
