# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which parts of the client path a run wants, and what the hosts have reported about them."""

from __future__ import annotations

import typing as t

from ...module_utils._types.clients import ClientHost
from .._run.registered import Result
from .._run.run import Run

MANUAL = "docs/migrate/clients.md"

Part = t.Literal["proxy", "peers"]


def is_installed(run: Run, part: Part) -> bool:
    return any(part in parts for parts in run.results.parts(Result.DISCOVERY_SELF, "client_path").values())


def wants_peers(run: Run) -> bool:
    """Peering restarts execution clients, so a cluster that was created without it has to ask for it."""
    profile = run.find_sequencer_profile()
    if not profile or not profile["execution"] or not run.settings.get("evnode_execution_peering"):
        return False
    if _only_updates(run):
        return is_installed(run, "peers")
    is_migration = run.chain["state"] == "single" and not run.result(Result.ROLLBACK_OUTCOME)
    return is_migration or run.settings.is_chosen("evnode_execution_peering") or is_installed(run, "peers")


def list_parts(run: Run) -> list[Part]:
    """Return the parts that this run has to set up, check or remove."""
    if not run.find_sequencer_profile():
        return []
    wanted: dict[Part, bool] = {"proxy": run.settings.get("evnode_client_proxy"), "peers": wants_peers(run)}
    if _only_updates(run):
        return [part for part, is_wanted in wanted.items() if is_wanted and is_installed(run, part)]
    return [part for part, is_wanted in wanted.items() if is_wanted or is_installed(run, part)]


def _only_updates(run: Run) -> bool:
    """Return whether this is a repair of a single sequencer, which neither installs nor removes anything."""
    return run.chain["state"] == "single" and "repair" in run.tags.selected


def read_hosts(run: Run) -> dict[str, ClientHost]:
    return {name: host for name, host in run.results.parts(Result.CLIENTS_READ, "host").items() if host}
