# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether an action on a running cluster can do without members that are down.

The quorum is that of the Raft membership, which is fixed when the cluster is created. The inventory does not change it.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from collections.abc import Set as AbstractSet

from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile
from .._findings.typed_command import typed_command
from .._health.in_sync import ADDRESS_HINT, REPLACE_HINT
from .._run.actions import Absence, select_actions
from .._run.chain import ChainFacts
from .._run.identity import cluster_suffix
from .._run.maintenance import in_maintenance
from .._run.members import Host
from .._run.mismatch import advise_on_missing
from .._run.prerequisites import advise, maintenance_error
from .._run.results import failure_of
from .._run.run import Run


def find_blank_members(run: Run, stages: AbstractSet[str]) -> dict[str, str]:
    """Return the members whose host has been wiped, if the run can treat them like unreachable ones."""
    if not _tolerates_absence(stages):
        return {}
    profiles = run.profiles
    members = {node_id for profile in profiles.values() for node_id in profile["membership"]}
    suffix = cluster_suffix(max((profile["cluster"] for profile in profiles.values()), default=0))
    return {
        name: "its host has no node"
        for name, profile in profiles.items()
        if profile["mode"] == Mode.ABSENT and f"{run.ids[name]}{suffix}" in members
    }


def _tolerates_absence(stages: AbstractSet[str]) -> bool:
    tolerant = select_actions(stages, lambda action: action.unreachable in (Absence.IF_SPARE, Absence.DOWN))
    return bool(stages) and stages == tolerant


def tolerated_members(
    run: Run, stages: AbstractSet[str], hosts: Mapping[str, Host], unread: Mapping[str, str]
) -> list[str]:
    """Return the unreadable members that this run works without; none if it needs all of them.

    Raises HaError if restarting one more member would leave no quorum.
    """
    size = _cluster_size(hosts)
    if "repair" in stages:
        return list(unread)  # it starts stopped members even if it is refused afterwards
    if not unread or not size or not _tolerates_absence(stages):
        return []
    reasons = "; ".join(f"{name}: {reason.rstrip('.')}" for name, reason in unread.items())
    needs_spare = select_actions(stages, lambda action: action.unreachable is Absence.IF_SPARE)
    if needs_spare and size - len(unread) <= quorum(size):
        raise HaError(
            f"Some members could not be queried: {reasons}. {describe_quorum(size, size - len(unread))} Nothing was "
            f"changed. {advise_on_unread(run, unread)}"
        )
    if run.sequencer in unread:
        raise HaError(
            f"Some members could not be queried: {reasons}. Nothing was changed. {describe_missing_stand_in(run)}"
        )
    return list(unread)


def advise_on_unread(run: Run, names: Collection[str]) -> str:
    """Return the remedy for members that could not be queried, or are blank. A host that answers SSH is not lost."""
    failures = [failure_of(run.results.discovered[name]) for name in names]
    if all(failure and not failure.is_unreachable for failure in failures):
        return "Fix this and run the same command again."
    has_cluster = any(profile["mode"] == Mode.RAFT for profile in run.profiles.values())
    hints = f" {ADDRESS_HINT} {REPLACE_HINT}" if has_cluster else ""
    return f"Bring back {', '.join(names)} and run the same command again.{hints}"


def describe_missing_stand_in(run: Run) -> str:
    return (
        f"This run needs the settings of {run.sequencer}, the host in evnode_sequencer, and the other members' records "
        f"of them are missing or disagree. If {typed_command('status')} shows a cluster, move "
        f"{run.sequencer} to evnode_joiners and a running member to evnode_sequencer, and run the same command again."
    )


def require_membership(run: Run, stages: AbstractSet[str], differences: str) -> None:
    """Refuse an action on a cluster whose members are not those of the inventory.

    Such a run would count a smaller quorum, and write Raft peers that are not the cluster's. ``differences``:
    sentences about all differences, empty if there is none.
    """
    action = min(select_actions(stages, lambda action: action.needs_membership), default=None)
    if stages == {"verify"} and run.roster.missing:
        action = "verify"  # it would find no leader if that is the missing member
    if action is None or not differences:
        return
    size, missing = len(run.roster.members), len(run.roster.missing)
    if missing and size - missing <= quorum(size):
        differences = f"{differences} {describe_quorum(size, size - missing)}"
    raise HaError(
        f"The action {action} needs an inventory that matches the Raft membership. {differences} Nothing was changed. "
        f"{advise_on_differences(run)}"
    )


def advise_on_differences(run: Run) -> str:
    """Return the remedy for an inventory that differs from the Raft membership."""
    change = f"To change the members to those of the inventory, run {advise(run, 'migrate')}"
    missing, count = run.roster.missing, len(run.names)
    if not missing:
        return f"Correct the inventory. {change}"
    can_change = count >= 3 and count % 2 == 1 and len(missing) < quorum(len(run.roster.members))
    return (
        f"Removing a host from the inventory does not remove its vote. {advise_on_missing(run.roster)} "
        f"{change if can_change else REPLACE_HINT}"
    )


def describe_missing_sequencer(run: Run) -> str:
    return (
        "The inventory lacks a member of the cluster, and has no host in evnode_sequencer. "
        f"{advise_on_missing(run.roster)} One member must be in that group."
    )


def describe_quorum(size: int, available: int) -> str:
    """Return why a cluster of ``size`` members, of which ``available`` are up, cannot spare one of them."""
    return (
        f"The cluster has {size} members and needs {quorum(size)} for a quorum. With {available} available, "
        "restarting one would stop block production."
    )


def recorded_peer_id(address: str, profiles: Mapping[str, Profile]) -> str:
    """Return the peer ID under which the other members dial the member at ``address``; empty if none does."""
    for profile in profiles.values():
        for peer in profile["p2p_peers"]:
            parts = peer.split("/")
            # Members are listed before any full node on the same host.
            if parts[2:3] == [address] and parts[-2] == "p2p":
                return parts[-1]
    return ""


def require_recorded_settings(profiles: Mapping[str, Profile], peer_ids: Mapping[str, str]) -> None:
    """Refuse to write a configuration without the values that it takes from the current files of the members.

    ``peer_ids``: the recorded peer ID of each unreadable member.
    """
    missing = [f"the peer ID of {name}" for name, peer_id in peer_ids.items() if not peer_id]
    missing += [
        f"the Raft timeouts of {name}"
        for name, profile in profiles.items()
        if not all(profile["raft_timings"].values())
    ]
    if missing:
        raise HaError(
            f"Cannot write the configuration while {', '.join(peer_ids)} is unreachable, because the members' "
            f"evnode.yaml files lack {' and '.join(missing)}. Nothing was changed. Bring the host back and run the "
            f"same command again. {REPLACE_HINT}"
        )


def _cluster_size(hosts: Mapping[str, Host]) -> int:
    """Return the number of members in the newest cluster that any host runs in, 0 if there is none."""
    sizes = [(host.cluster, len(host.membership)) for host in hosts.values() if host.mode == Mode.RAFT]
    return max(sizes, default=(0, 0))[1]


def check_maintenance(run: Run, stages: AbstractSet[str], chain: ChainFacts) -> None:
    """Count the members in maintenance as down, or raise HaError if the action needs them."""
    names = in_maintenance(run)
    if not names or run.chain or chain["state"] == "single":
        return
    chain["starting"] = [name for name in chain["starting"] if name not in names]
    chain["outage"] = chain["outage"] or bool(chain["starting"]) or chain["lacks_quorum"]
    if stages == select_actions(stages, lambda action: action.in_maintenance in (Absence.IF_SPARE, Absence.DOWN)):
        chain["down"] = sorted({*chain["down"], *names})
        size, available = len(run.names), len(run.names) - len(chain["down"])
        needs_spare = select_actions(stages, lambda action: action.in_maintenance is Absence.IF_SPARE)
        if needs_spare and available <= quorum(size):
            raise maintenance_error(run, describe_quorum(size, available))
    needed = []
    if select_actions(stages, lambda action: action.in_maintenance is Absence.REFUSED):
        needed = names
    elif "rebuild" in stages:
        needed = [name for name in names if name == run.settings.get("evnode_rebuild")]
    elif "rollback" in stages and not run.settings.get("evnode_rollback_trust"):
        needed = [name for name in names if name not in chain["unread"]]  # it can do without an unreachable one
    if needed:
        raise maintenance_error(run, "This run needs that member.", needed[0])
