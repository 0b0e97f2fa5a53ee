# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which parts of the client path a run wants, and what the hosts have reported about them."""

from __future__ import annotations

import typing as t

from ...module_utils._adopt.record import ADOPTED
from ...module_utils._types.clients import ClientHost
from .._run.actions import ACTIONS
from .._run.registered import Result
from .._run.run import Run

MANUAL = "docs/migrate/clients.md"

Part = t.Literal["proxy", "peers"]


def is_installed(run: Run, part: Part) -> bool:
    installed = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["client_path"])
    return any(part in parts for parts in installed.values())


def wants_peers(run: Run) -> bool:
    profile = run.find_sequencer_profile()
    if not profile or not profile["execution"] or not run.settings.get("evnode_execution_peering"):
        return False
    return is_installed(run, "peers") or not _only_updates(run)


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


def precedes_cutover(run: Run) -> bool:
    """Return whether this run prepares a new cluster. An existing one is never refused for what it already lacks."""
    return run.chain["state"] in ("single", "regroup") and not is_action(run)


def is_action(run: Run) -> bool:
    return bool(run.tags.selected & ACTIONS.keys())


def has_adopted_client(run: Run) -> bool:
    """Return whether ``adopt`` has moved the execution client's ports to loopback, on the first sequencer's host."""
    profile = run.find_sequencer_profile()
    phases = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["adoption"]).values()
    return bool(profile and profile["execution"] and ADOPTED in phases)


def read_hosts(run: Run) -> dict[str, ClientHost]:
    return run.results.parts(Result.CLIENTS_READ, lambda each: each["host"])
