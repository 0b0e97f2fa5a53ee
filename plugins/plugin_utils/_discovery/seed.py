# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose whether new members fetch every block or copy a block store, and from which member."""

from __future__ import annotations

from collections.abc import Mapping
from collections.abc import Set as AbstractSet

from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile
from .._findings.typed_command import typed_command
from .._health.remedies import advise_on_rebuild
from .._plan.plan import chosen_seed, pruned_height
from .._run.chain import ChainFacts, Seed
from .._run.members import Host, list_needing_rebuild
from .._run.prerequisites import advise
from .._run.run import Run
from .execution_clients import find_copy_problem


def choose_seed(run: Run, stages: AbstractSet[str], hosts: Mapping[str, Host], chain: ChainFacts) -> None:
    """Record in ``chain`` how new members get the chain data, and from which member."""
    earlier, profile = run.find_chain(), run.profiles.get(run.sequencer)
    if "rebuild" in stages:
        member, seed, source = _rebuild(run, chain, hosts)
        chain.update({"state": "replace", "joining": [member], "seed": seed, "seed_from": source})
    # Chosen once in a run: the chain may grow beyond the limit meanwhile.
    if earlier:
        chain["seed_from"], chain["seed"] = chain["seed_from"] or earlier["seed_from"], chain["seed"] or earlier["seed"]
    chain["seed_from"] = chain["seed_from"] or _seed_source(run, chain, hosts)
    if profile and profile["execution"]:
        targets = chain["joining"] or [name for name in run.joiners if name not in chain["raft_members"]]
        chain["client_copy_problem"] = find_copy_problem(run, chain["seed_from"], targets)
    chain["seed"] = chain["seed"] or _seed(run, chain, profile)


def _rebuild(run: Run, chain: ChainFacts, hosts: Mapping[str, Host]) -> tuple[str, Seed, str]:
    """Return the member to rebuild, its seed method and its source. A copy stops its source, so it is opt-in."""
    member = str(run.settings.get("evnode_rebuild"))
    # An interrupted rebuild has left the member in the mode of a full node.
    outside = [
        f"{name} is in mode {host.mode}"
        for name, host in hosts.items()
        if host.mode != Mode.RAFT and (name, host.mode) != (member, Mode.FOLLOWER)
    ]
    if chain["outdated"]:
        raise HaError(f"{chain['outdated']['finding']} {chain['outdated']['remedy']} Nothing was changed.")
    if chain["state"] == "unknown":
        outside.append(f"{run.sequencer} is not known to be one of its members")
    if outside:
        unfinished = [name for name in list_needing_rebuild(hosts) if name != member]
        remedy = advise_on_rebuild(run, unfinished[0]) if unfinished else f"First run {advise(run, 'repair')}"
        raise HaError(
            f"Cannot rebuild {member}, because the cluster is incomplete: {', '.join(outside)}. Nothing was changed. "
            f"{remedy}"
        )
    chosen = str(run.settings.get("evnode_seed_from") or "")
    others = [name for name in hosts if name != member]
    source = max(others, key=lambda name: (hosts[name].is_running, hosts[name].leads is False))
    copies = run.settings.get("evnode_seed") == "copy" if run.settings.is_chosen("evnode_seed") else bool(chosen)
    seed: Seed = "copy" if copies else "follow"
    return member, seed, chosen or source


def _seed(run: Run, chain: ChainFacts, profile: Profile | None) -> Seed:
    """Return whether joiners ``follow`` or ``copy``."""
    setting, has_source = str(run.settings.get("evnode_seed")), bool(run.settings.get("evnode_seed_from"))
    must_copy = chain["state"] == "single" and pruned_height(profile) > 0
    if (has_source or must_copy) and not run.settings.is_chosen("evnode_seed"):
        setting = "copy"
    elif chain["state"] == "replace" and chain["seed_from"] != run.sequencer and setting != "copy":
        # A follower can stop briefly, so the faster method causes no downtime.
        setting = "follow" if run.settings.is_chosen("evnode_seed") and setting == "follow" else "auto"
    elif setting == "auto" and chain["state"] in ("regroup", "replace") and not has_source:
        # The sequencer's host may lead the cluster, and a copy from it would stop the leader.
        return "follow"
    return chosen_seed(setting, profile, copies_client=not chain["client_copy_problem"])


def _seed_source(run: Run, chain: ChainFacts, hosts: Mapping[str, Host]) -> str:
    """Return the member from which block stores are copied.

    For the replacement of a lost host it is a follower, if a quorum remains while that follower is stopped.
    """
    chosen = str(run.settings.get("evnode_seed_from") or "")
    if chosen or chain["state"] != "replace":
        return chosen or run.sequencer
    running = {name: hosts[name].leads for name in chain["raft_members"] if hosts[name].is_running}
    followers = [name for name, leads in running.items() if leads is False]
    has_spare_member = len(running) > chain["cluster"]["quorum"] and True in running.values()
    return followers[-1] if followers and has_spare_member else run.sequencer


def refuse_downtime_in_prepare(run: Run, stages: AbstractSet[str], chain: ChainFacts, profile: Profile | None) -> None:
    if "prepare" in stages and chain["seed"] == "copy" and chain["seed_from"] == run.sequencer:
        is_pruned = pruned_height(profile) > 0
        choice = (
            "It has pruned old blocks, so the copy is required. Run"
            if is_pruned
            else "Either set evnode_seed: follow, or run"
        )
        raise HaError(
            "The tag prepare never stops the sequencer, but copying its block store needs a few seconds of downtime. "
            f"{choice} {typed_command('preflight', 'plan', 'provision', 'secrets', 'peer_ids')} now and "
            f"{typed_command('sync')} when downtime is "
            "acceptable. Nothing was changed."
        )
