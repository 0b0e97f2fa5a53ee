# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a repair can bring the hosts in line with the inventory, and what it leaves out."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator

from ...module_utils._system.errors import HaError
from .._discovery.availability import advise_on_differences, describe_missing_sequencer, describe_missing_stand_in
from .._findings.typed_command import typed_command
from .._plan.cluster_changes import find_changed_settings, find_held_settings
from .._run.member_states import MemberState, classify_members
from .._run.run import Run

_FOR_ALL_MEMBERS = ("evnode_watch_port", "evnode_client_proxy", "evnode_proxy_ports", "evnode_rpc_port")


class RepairScope(t.TypedDict):
    """``holds_settings``: whether the run has to skip the steps that would apply a changed setting."""

    holds_settings: bool
    lines: t.Sequence[str]


def check_repair(run: Run) -> RepairScope:
    """Return ``lines`` about what this run leaves out. Raises HaError. Stopped members have been started before."""
    if run.mix_up:
        raise HaError(f"{run.mix_up} Until then, repair only starts stopped members.")
    _refuse_unknown_state(run)
    _refuse_other_members(run)
    _refuse_partial_change(run)
    if run.chain["state"] == "single":
        return {"holds_settings": False, "lines": list(_describe_single(run))}
    lines = list(_describe_absent(run))
    if held := find_held_settings(run):
        lines.append(
            f"WARNING: The inventory has an unknown setting, {'; '.join(run.settings.unknown)}. So this run does not "
            f"change {' and '.join(held)}, and leaves the services, the proxy and the Raft firewall as they are. "
            "Correct the name, and run it again."
        )
    return {"holds_settings": bool(held), "lines": lines}


def _refuse_unknown_state(run: Run) -> None:
    chain, name = run.chain, run.sequencer
    if outdated := chain["outdated"]:
        raise HaError(f"{outdated['finding']} {outdated['remedy']}")
    if chain["state"] != "unknown":
        return
    if not name and run.roster.missing:
        raise HaError(describe_missing_sequencer(run))
    if run.sequencer_choice["kind"] == "inventory" and any(profile["membership"] for profile in run.profiles.values()):
        raise HaError(describe_missing_stand_in(run))
    reason = chain["unread"].get(name, "runs none").rstrip(".")
    raise HaError(
        f"Found neither a cluster nor a single sequencer: {name} {reason}. Nothing was changed. "
        f"For the state of the other hosts, run {typed_command('status')}"
    )


def _refuse_other_members(run: Run) -> None:
    if differences := run.chain["membership_differences"]:
        raise HaError(
            "repair only starts stopped members while the inventory differs from the Raft membership. "
            f"{' '.join(differences)} {advise_on_differences(run)}"
        )


def _refuse_partial_change(run: Run) -> None:
    """The proxies would not find a member that returns with the old ports and becomes the leader."""
    if run.chain["state"] == "single" or not run.chain["down"]:
        return
    changes = [change for change in find_changed_settings(run) if change.partition(":")[0] in _FOR_ALL_MEMBERS]
    if changes:
        raise HaError(
            f"The inventory sets {' and '.join(changes)}, which all members must get together, so repair has only "
            f"started stopped members. Bring {', '.join(run.chain['down'])} back, or revert that, and run again."
        )


def _describe_single(run: Run) -> Iterator[str]:
    yield (
        f"{run.sequencer} is a single sequencer, so this run only updates the proxy and the services that are "
        "installed. It starts no node and no migration."
    )
    if run.sequencer_choice["kind"] == "inventory":
        yield f"If you want a cluster, run {typed_command()}"


def _describe_absent(run: Run) -> Iterator[str]:
    if down := run.chain["down"]:
        yield (
            f"NOTE: Without {', '.join(down)}, this run restarts no running node, and leaves the nodes' settings and "
            "the Raft firewall as they are. Run it again once every member is back."
        )
    for name, condition in classify_members(run, down).items():
        if condition.state is MemberState.NO_NODE:
            yield f"If the old host of {name} is wiped or destroyed, replace it: {typed_command(evnode_wiped=name)}"
