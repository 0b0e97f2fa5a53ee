# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit of a member's execution client: as discovery has found it, unless the inventory overrides that."""

from __future__ import annotations

from ...module_utils._types.found_client import ClientSearch
from .run import Run


def find_client_unit(run: Run, name: str) -> str | None:
    found = run.chain.get("execution_units") or {}
    return run.settings.get("evnode_execution_service") or found.get(name)


def find_copied_unit(run: Run) -> str | None:
    """Return the unit of the execution clients if a copy of the block store includes their data."""
    profile = run.find_sequencer_profile()
    if run.chain["seed"] != "copy" or not profile or not profile["execution"] or run.chain["client_copy_problem"]:
        return None
    return find_client_unit(run, run.chain["seed_from"])


def read_search(run: Run, name: str) -> ClientSearch | None:
    return (run.results.discovered.get(name) or {}).get("execution_client")


def explain_unknown_unit(run: Run, name: str) -> str:
    search = read_search(run, name)
    return search["reason"] if search else "the host was not read"
