# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a repair can bring the hosts in line with the inventory, and what it leaves out."""

from __future__ import annotations

import typing as t

from ...module_utils._system.errors import HaError
from .._discovery.availability import describe_missing_reference
from .._findings.typed_command import typed_command
from .._health.in_sync import REPLACE_HINT
from .._run.run import Run


class RepairScope(t.TypedDict):
    lines: t.Sequence[str]


def check_repair(run: Run) -> RepairScope:
    """Return ``lines`` about what this run leaves out. Raises HaError. Stopped members have been started before."""
    chain, name = run.chain, run.sequencer
    if outdated := chain["outdated"]:
        raise HaError(f"{outdated['finding']} {outdated['remedy']}")
    if chain["state"] == "unknown":
        if run.reference["kind"] == "inventory" and any(profile["membership"] for profile in run.profiles.values()):
            raise HaError(describe_missing_reference(run))
        reason = chain["unread"].get(name, "it has no sequencer").rstrip(".")
        raise HaError(
            f"There is no cluster, and {name} is not known to run the single sequencer: {reason}. Nothing was changed. "
            f"For the state of the other hosts, run {typed_command('status')}"
        )
    if chain["state"] == "single":
        return {
            "lines": [
                f"{name} is a single sequencer, so this run only updates the proxy and the services that are "
                "installed. It starts no node and no migration."
            ]
        }
    if chain["membership_differences"]:
        remedy = f"To change the members to those of the inventory, run {typed_command()}"
        if chain["missing"]:
            remedy = f"Put {', '.join(chain['missing'])} back into the inventory. {REPLACE_HINT}. {remedy}"
        raise HaError(
            f"repair only starts stopped members while the inventory differs from the Raft membership. "
            f"{' '.join(chain['membership_differences'])} {remedy}"
        )
    if not chain["down"]:
        return {"lines": []}
    return {
        "lines": [
            f"NOTE: Without {', '.join(chain['down'])}, this run restarts no running node, and leaves the nodes' "
            "settings and the Raft firewall as they are. Run it again once every member is back."
        ]
    }
