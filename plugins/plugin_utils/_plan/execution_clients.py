# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The row of the plan that names the execution clients' units, and says what a run and self-repair do with them."""

from __future__ import annotations

from .._run.client_unit import explain_unknown_unit, find_client_unit
from .._run.run import Run
from .._run.running_nodes import settings_of


def describe_execution_clients(run: Run) -> str:
    """Return the row, which is empty for a chain without execution clients."""
    profile, chain = run.sequencer_profile, run.chain
    if not profile["execution"]:
        return ""
    members: dict[str | None, list[str]] = {}
    for name in run.names:
        members.setdefault(find_client_unit(run, name), []).append(name)
    unknown = members.pop(None, [])
    sentences = []
    if members:
        sentences.append("; ".join(f"{unit}.service on {', '.join(names)}" for unit, names in members.items()) + ".")
        if run.settings.get("evnode_self_repair") and not settings_of(profile).get("da.forced_inclusion_namespace"):
            sentences.append("Self-repair may restart it to remove an abandoned block.")
    if unknown:
        sentences.append(
            f"No unit was found on {', '.join(unknown)}: {explain_unknown_unit(run, unknown[0])}. Nothing restarts or "
            "repairs the client there, unless evnode_execution_service names its unit."
        )
    if chain["seed"] == "copy" and chain["joining"] and chain["client_copy_problem"]:
        sentences.append(f"New members execute all blocks, and copy no client data: {chain['client_copy_problem']}.")
    return " ".join(sentences)
