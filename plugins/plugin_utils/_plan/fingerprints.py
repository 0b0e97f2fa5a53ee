# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fingerprint of this run's plan, and what an approved fingerprint does not cover.

A migration is identified by its single sequencer, see ``plan.fingerprint``. A plan on a cluster is identified by the
cluster and the inventory, so that it is the same whichever member is the reference, and while it is being applied.
"""

from __future__ import annotations

import collections
import typing as t
from collections.abc import Iterable, Sequence

from ...module_utils._node.flags import mask_arguments, mask_settings
from ...module_utils._types.mode import Mode
from .._clients.proxy import plan_proxy
from .._config.changes import planned_choices
from .._preflight.evidence import inventory_flags
from .._run.chain import ChainState
from .._run.installed import KEPT_SETTINGS
from .._run.rules import RULES
from .._run.run import Run
from .cluster_changes import describe_setting, find_changed_settings, find_settings_left_to_restart
from .plan import Choices, changed_parts, digest, expand, fingerprint, join_parts, read_digests

CLUSTER_STATES = ("committed", "cluster", "regroup", "replace")
_PARTS = ("chain", "members", "operation", "settings")
_CHANGES = "changes"
# If they are unset, these follow from what is installed.
_OPTIONAL_SETTINGS = (*KEPT_SETTINGS, "evnode_proxy_ports", "evnode_rpc_port")
_MEMBER_SETTINGS = (
    "evnode_close_raft_ports",
    "evnode_config_overrides",
    "evnode_da_polling",
    "evnode_execution_service",
    "evnode_extra_peers",
    "evnode_intake_ports",
    "evnode_overrides",
)


class Mismatch(t.NamedTuple):
    """``parts``: those in which the plan differs from the approved one. ``settings``: the changed settings."""

    parts: Sequence[str]
    settings: Sequence[str] = ()


def current_fingerprint(run: Run) -> str:
    """Return the long form. On a cluster, it ends with a digest of the name of each changed setting.

    The names are needed because a secret's value is in no digest. They are listed one by one, so that the approval
    still covers the rest after an interrupted run has applied some.
    """
    if run.chain["state"] not in CLUSTER_STATES:
        return _migration_fingerprint(run, run.chain["state"], run.chain["seed"])
    parts = _cluster_parts(run)
    if changes := find_changed_settings(run):
        parts[_CHANGES] = "".join(_digest_change(run, change) for change in changes)
    return join_parts(parts)


def find_mismatch(run: Run, approved: str) -> Mismatch | None:
    """Return how the plan differs from the approved one; None if that covers everything that the run changes."""
    if run.chain["state"] in CLUSTER_STATES:
        return _find_cluster_mismatch(run, approved)
    parts = _compare_with_migration(run, approved, run.chain["state"], run.chain["seed"])
    if parts and run.chain["cluster"]["number"] > 1:
        # A membership change may have been interrupted after its rollback.
        if _approves_cutover(run, approved, "regroup"):
            return None
        continued = _compare_with_cluster(run, approved, [])
        if "chain" not in continued:
            parts = continued
    return Mismatch(parts) if parts else None


def _find_cluster_mismatch(run: Run, approved: str) -> Mismatch | None:
    state, changes = run.chain["state"], find_changed_settings(run)
    if state != "regroup":
        postponed = find_settings_left_to_restart(run)
        changes = [change for change in changes if change not in postponed]
    parts = _compare_with_cluster(run, approved, changes)
    if state in ("committed", "cluster"):
        # The approved operation, if there was one, has got this far.
        parts = [part for part in parts if part != "operation"]
        if not changes or _approves_missing_proxy(run, approved, changes):
            return None
    return Mismatch(parts, changes) if parts else None


def _approves_missing_proxy(run: Run, approved: str, changes: Sequence[str]) -> bool:
    """Let the approved migration continue while it is unfinished, or no node shows whether a proxy is possible."""
    if list(changes) != [describe_setting("evnode_client_proxy", value=True)]:
        return False
    if plan_proxy(run).spec and all(profile["final"] for profile in run.profiles.values()):
        return False
    return _approves_cutover(run, approved, "single") or _approves_cutover(run, approved, "regroup")


def _approves_cutover(run: Run, approved: str, state: ChainState) -> bool:
    """Return whether this is the migration fingerprint of a run that began in ``state``, and has made progress.

    A handover rewrites the sequencer's unit and configuration, and ``auto`` chooses its seed method by the state.
    """
    seeds = {run.chain["seed"]}
    if run.settings.get("evnode_seed") != "copy" and not run.settings.get("evnode_seed_from"):
        seeds.add("follow")
    rewritten = {"service", "settings"}
    if run.chain["state"] != "single":
        rewritten.add("chain")  # only a running node reports its DA namespaces
    return any(rewritten.issuperset(_compare_with_migration(run, approved, state, seed)) for seed in seeds)


def _compare_with_migration(run: Run, approved: str, state: ChainState, seed: str) -> list[str]:
    current = _migration_fingerprint(run, state, seed)
    return changed_parts(expand(approved, current), current)


def _migration_fingerprint(run: Run, state: ChainState, seed: str) -> str:
    members = run.chain["cluster"]["members"]
    return fingerprint(run.sequencer_profile, members, {"state": state, "choices": read_choices(run, seed)})


def read_choices(run: Run, seed: str) -> Choices:
    """Mask secrets: the fingerprint is printed, and a weak secret could be recovered from it by guessing."""
    choices = {
        **{rules.planned: run.settings.get(name) for name, rules in RULES.items() if rules.planned},
        **planned_choices(run),
        **_proxy_choices(run),
        "application_flags": inventory_flags(run),
        "seed": " from ".join(filter(None, (seed, run.settings.get("evnode_seed_from")))),
    }
    return t.cast("Choices", run.settings.hide(choices))


def _proxy_choices(run: Run) -> dict[str, object]:
    """Return the proxy's settings. They have no effect without the proxy."""
    if not run.settings.get("evnode_client_proxy"):
        return {}
    choices: dict[str, object] = {"proxy_ports": run.settings.get("evnode_proxy_ports")}
    if run.sequencer_profile["execution"] and run.settings.get("evnode_proxy_local_filters"):
        choices["local_filters"] = True
    if port := run.settings.get("evnode_rpc_port"):
        choices["rpc_port"] = [port, *run.balancers]
    return choices


def _compare_with_cluster(run: Run, approved: str, changes: Sequence[str]) -> list[str]:
    """Return the parts that differ; all parts if the approved text is not the fingerprint of a plan on a cluster."""
    digests, current = read_digests(approved), _cluster_parts(run)
    seen = dict(zip(_PARTS, digests, strict=False))
    if seen.get("chain") != current["chain"]:
        return list(_PARTS)
    parts = [name for name in _PARTS if seen.get(name) != current[name]]
    is_listed = all(_digest_change(run, change) in digests[len(_PARTS) :] for change in changes)
    return parts if is_listed or "settings" in parts else [*parts, _CHANGES]


def _digest_change(run: Run, change: str) -> str:
    return digest(run.settings.hide(change))


def _cluster_parts(run: Run) -> dict[str, str]:
    """Node ids contain the number of the cluster, so no approval outlives a later cutover."""
    profiles = [profile for profile in run.profiles.values() if profile["mode"] != Mode.ABSENT]
    members = run.chain["cluster"]["members"]
    values = {
        "chain": _most_common(profile["genesis_sha256"] for profile in profiles),
        "members": sorted((member["name"], member["node_id"], member["raft_address"]) for member in members),
        "operation": _describe_operation(run),
        "settings": _masked_settings(run),
    }
    return {name: digest(values[name]) for name in _PARTS}


def _describe_operation(run: Run) -> dict[str, object] | None:
    chain = run.chain
    if chain["state"] in ("committed", "cluster"):
        return None
    # Not the chosen method and source, which depend on the state and on the current leader.
    seed = {
        name: run.settings.get(name) for name in ("evnode_seed", "evnode_seed_from") if run.settings.is_chosen(name)
    }
    if chain["state"] == "replace":
        return {"replace": {name: _find_lost_peer(run, name) for name in chain["joining"]}, **seed}
    return {"sequencer": run.sequencer, "binary": run.sequencer_profile["binary_sha256"], **seed}


def _find_lost_peer(run: Run, name: str) -> str | None:
    """Return the peer address of a lost host, which tells this replacement from the next one of the same member."""
    return _most_common(
        peer
        for profile in run.profiles.values()
        if profile["mode"] == Mode.RAFT
        # Members are listed before any full node on the same host.
        for peer in [peer for peer in profile["p2p_peers"] if peer.split("/")[2:3] == [run.addresses[name]]][:1]
    )


def _masked_settings(run: Run) -> dict[str, object]:
    """Return the inventory's settings without secrets. Variables count by name, because any may be a secret."""
    settings = run.settings
    shared = {name: settings.get(name) for name in _OPTIONAL_SETTINGS if not settings.is_unset(name)}
    members = {
        host: {
            **mask_settings({name: settings.hide(settings.get(name, host)) for name in _MEMBER_SETTINGS}),
            "evnode_application_flags": mask_arguments(settings.hide(settings.get("evnode_application_flags", host))),
            "evnode_environment": sorted(settings.get("evnode_environment", host)),
        }
        for host in run.names
    }
    return {"shared": shared, "members": members}


def _most_common(values: Iterable[str | None]) -> str | None:
    counts = collections.Counter(filter(None, values))
    return max(sorted(counts), key=counts.__getitem__, default=None)
