# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit of a member's execution client: as the inventory names it, or as an action has found it."""

from __future__ import annotations

from .registered import Result
from .run import Run


def find_client_unit(run: Run, name: str) -> str | None:
    found = run.results.get(Result.DISCOVERY_CLIENT, name) or {}
    return run.settings.get("evnode_execution_service") or found.get("client_unit") or None


def explain_unknown_unit(run: Run, name: str) -> str:
    found = run.results.get(Result.DISCOVERY_CLIENT, name) or {}
    return str(found.get("reason") or "it was not read")
