# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings with which a host's services were installed."""

from __future__ import annotations

import typing as t

from .._system.trusted_path import TrustedPath
from .store import Record


class Services(t.NamedTuple):
    watch_port: int | None = None
    """0 if the watch service serves no HTTP, None if it is not installed."""
    self_repair: bool | None = None
    """None if the DA monitor is not installed."""
    repair_intake_ports: t.Sequence[int] = []
    repair_client_unit: str = ""
    has_outdated_unit: bool = False
    """Whether the records have been upgraded, but the node's unit has not."""
    has_outdated_services: bool = False


SERVICES = Record("services.json", Services, mode=0o644)


def update_services(directory: TrustedPath, *, check: bool, **fields: t.Any) -> list[str]:
    """Change some fields, and return the changes."""
    before = SERVICES.find(directory) or Services()
    after = before._replace(**fields)
    return [] if after == before else SERVICES.write(directory, after, check=check)
