# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the state of the chain, its members, and what this run has to do."""

from __future__ import annotations

import posixpath
from collections.abc import Mapping, Sequence
from collections.abc import Set as AbstractSet
from datetime import datetime, timezone

from ...module_utils._member.member import profile_of
from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from ...module_utils._system.host_port import host_of, join_address
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import EmptyProfile, Profile
from .._config.secret_files import root_paths, secret_files, sources
from .._config.snapshot import Snapshot
from .._config.sources import cluster_configs
from .._findings.typed_command import typed_command
from .._health import table as _status_table
from .._health.in_sync import REPLACE_HINT
from .._preflight.evidence import DA
from .._preflight.sequencer_blocks import CHAIN_STALLED
from .._preflight.sequencer_problems import findings_of
from .._run import members as _members
from .._run.actions import ACTIONS, Absence, select_actions
from .._run.addresses import host_and_port
from .._run.chain import ChainFacts, ChainState, Cluster, Endpoint, OutdatedSequencer, Removals
from .._run.cluster_end import ALONE, find_cluster_end, is_full_node_of_own_cluster
from .._run.connection_errors import is_sudo_error
from .._run.halt import read_halts
from .._run.identity import cluster_suffix
from .._run.members import Host, hosts_from
from .._run.mismatch import advise_on_missing, list_changed_ids
from .._run.prerequisites import refuse_during_halt
from .._run.registered import Result
from .._run.request import PREPARE, STAGES
from .._run.results import unreadable
from .._run.rules import RULES
from .._run.run import Run
from .._run.running_nodes import value
from .._run.vault import Verbatim
from . import availability as _availability
from .execution_clients import list_client_units
from .installed import find_installed
from .seed import choose_seed, refuse_downtime_in_prepare
from .upgrade import list_upgrades

CHANGING = frozenset({"provision", "secrets", "sync", "config", "clients", "cutover", "finalize", "repair"})
"""Stages that change hosts, and the action that runs some of them."""


def describe_chain(run: Run) -> Verbatim[ChainFacts]:
    """Return the result of discovery, which all later stages use. Raises HaError."""
    for result in run.results.discovered.values():
        if result and result.get("unsafe"):
            raise HaError(result["msg"])
    _refuse_limit(run)
    stages, unread = _stages(run), unreadable(run.results.discovered, "sequencer")
    _refuse_mix_up(run, stages)
    _refuse_different_settings(run)
    unread |= _availability.find_blank_members(run, stages)
    profiles = {name: profile for name, profile in run.profiles.items() if name not in unread}
    hosts, sequencer = hosts_from({name: profiles.get(name) for name in run.names}), run.sequencer
    profile = profiles.get(sequencer)
    modes = {name: host.mode for name, host in hosts.items()}
    refuse_during_halt(run, stages)
    state, outdated = _find_state(run, hosts, stages)
    _refuse_wrong_access(run, stages, hosts, unread)
    _refuse_missing_sequencer(run, stages)
    _refuse_wiped_sequencer(run, stages, hosts)
    down = _availability.tolerated_members(run, stages, hosts, unread)
    if not down:
        _refuse_unread_members(run, stages, unread)
    elif state == "committed" and all(mode == Mode.RAFT for name, mode in modes.items() if name not in down):
        state = "cluster"
    _refuse_without_cluster(run, stages, state)
    chain = _read_facts(run, stages, hosts, state)
    chain.update({"unread": unread, "down": down, "outdated": outdated})
    chain["outage"] = _starts_members_first(run, stages, hosts, chain)
    if state in ("committed", "cluster"):
        _compare_membership(run, stages, hosts, chain)
    _refuse_member_count(run, stages, chain["state"])
    _refuse_finalizing_other_members(run, stages, chain)
    choose_seed(run, stages, hosts, chain)
    refuse_downtime_in_prepare(run, stages, chain, profile)
    members = chain["cluster"]["members"]
    chain["execution_rpc"] = {
        name: (profile_of(name, chain["sequencer"], members).get("execution") or {}).get("eth_url") or ""
        for name in run.names
    }
    chain["starting"] = _members_to_start(chain["state"], [name for name in run.names if name not in down], profiles)
    _availability.check_maintenance(run, stages, chain)
    _add_recorded_peer_ids(run, stages, chain, profiles, has_cluster=state in ("committed", "cluster"))
    if "repair" in stages:
        _limit_repair(run, hosts, chain)
    elif chain["state"] in ("single", "regroup"):
        chain["joining"] = [name for name in run.joiners if name not in chain["raft_members"]]
    chain["to_upgrade"] = list_upgrades(run, stages, hosts, chain["state"])
    return chain


def _starts_members_first(run: Run, stages: AbstractSet[str], hosts: Mapping[str, Host], chain: ChainFacts) -> bool:
    """Return whether stopped members have to start before a check can refuse the rest of the run."""
    members = [host for host in hosts.values() if host.mode == Mode.RAFT]
    if "repair" in stages and chain["state"] == "single":
        return False
    # If the sequencer host disagrees with the members, the operator has to decide which side is right.
    has_left = bool(members and _members.list_catching_up(hosts))
    is_stopped = not chain["outdated"] and (has_left or not all(host.is_running for host in members))
    if "repair" in stages:
        return is_stopped
    return bool(members and chain["unread"]) or (is_stopped and bool(run.settings.get("evnode_approved_plan")))


def _limit_repair(run: Run, hosts: Mapping[str, Host], chain: ChainFacts) -> None:
    """Leave out of ``chain`` what a repair must not do."""
    if chain["state"] == "single":
        # The services still have the settings of the cluster that has ended. A host that missed its end stays as it is.
        chain["cluster"] = cluster(run, max(host.cluster for host in hosts.values()), run.ids)
        others = [name for name, host in hosts.items() if host.mode in (Mode.ABSENT, Mode.RAFT, Mode.LOST)]
        chain["down"] = sorted({*chain["down"], *others})
        return
    # Only a rebuild can bring such a member back.
    chain["down"] = sorted({*chain["down"], *_members.list_needing_rebuild(hosts)})
    if chain["down"]:
        # The quorum may need every running node.
        chain["starting"] = [
            name for name in chain["starting"] if not hosts[name].is_running and name not in chain["down"]
        ]


def _find_state(
    run: Run, hosts: Mapping[str, Host], stages: AbstractSet[str]
) -> tuple[ChainState, OutdatedSequencer | None]:
    """Return the state that the hosts' modes show, and why the sequencer's host cannot be trusted, if so."""
    sequencer = run.sequencer
    if outdated := _members.find_outdated_sequencer(hosts, sequencer):
        return "unknown", outdated
    is_forced = "rollback" in stages and bool(run.settings.get("evnode_rollback_trust"))
    # A run that reads the hosts again has made the change itself.
    if not is_forced and not run.chain and hosts.get(sequencer, Host()).mode not in ALONE:
        end = find_cluster_end(hosts, run.ids)
        if end:
            return "unknown", end.describe()
    if is_full_node_of_own_cluster(hosts, sequencer, is_forced=is_forced):
        return "committed", None  # an interrupted rebuild or rollback has left it so
    return _members.migration_state({name: host.mode for name, host in hosts.items()}, sequencer or None), None


def _find_unfinished_removals(run: Run, newest: int) -> Removals | None:
    """Return those of a membership change that was interrupted after its rollback. A host may be listed again."""
    recorded = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["removals"]).get(run.sequencer)
    if not recorded or recorded["cluster"]["number"] != newest:
        return None
    listed = set(run.addresses.values())
    members = {node_id: each for node_id, each in recorded["members"].items() if host_of(each) not in listed}
    return {"cluster": recorded["cluster"], "members": members}


def _read_facts(run: Run, stages: AbstractSet[str], hosts: Mapping[str, Host], state: ChainState) -> ChainFacts:
    """Return the facts of a chain for which this run has nothing to do yet."""
    profiles, modes = run.profiles, {name: host.mode for name, host in hosts.items()}
    profile = profiles.get(run.sequencer)
    newest = max((host.cluster for host in hosts.values()), default=0)
    earlier = run.find_chain()
    return {
        "run": earlier["run"] if earlier else datetime.now(timezone.utc).strftime("%Y%m%dT%H%M%SZ"),
        "changes": bool(CHANGING & stages),
        "state": state,
        "producing": run.settings.hide(_describe_producer(run.sequencer, profile, state)),
        "before": _status_table.rows_from_modes(modes),
        "sequencer": profile or EmptyProfile(),
        "cluster": cluster(run, newest + 1, {name: run.roster.entries[name].listed_id for name in run.names}),
        "old": None,
        "taken_out": {},
        "removals": _find_unfinished_removals(run, newest) if state == "single" else None,
        "peer_ids": {name: (profiles[name]["peer_id"] if name in profiles else None) or "" for name in run.names},
        "unread": {},
        "down": [],
        "outdated": None,
        "outage": False,
        "lacks_quorum": len([host for host in hosts.values() if host.is_running]) < quorum(len(run.names)),
        "hosts_without_config": [name for name, mode in modes.items() if mode == Mode.LOST],
        "missing": [],
        "readdressed": [],
        "membership_differences": [],
        "raft_members": [],
        "waiting": [],
        "starting": [],
        "joining": [],
        "to_upgrade": [],
        "away": 0,
        "seed": "",
        "seed_from": "",
        "installed": find_installed(run, stages, hosts, state),
        "execution_rpc": {},
        "execution_units": list_client_units(run),
        "client_copy_problem": "",
        "secrets": secret_files(profile) if profile else [],
        "secret_root_paths": root_paths(profile) if profile else [],
        "secret_sources": sources(profile) if profile else [],
        "endpoints": {name: _da_node(run, profile, name) for name in run.names},
    }


def _compare_membership(run: Run, stages: AbstractSet[str], hosts: Mapping[str, Host], chain: ChainFacts) -> None:
    """Record in ``chain`` whether the run keeps the running cluster, replaces a host, or creates a new cluster."""
    sequencer, newest = run.sequencer, max(host.cluster for host in hosts.values())
    running = cluster(run, newest, run.ids)
    wiped = str(run.settings.get("evnode_wiped") or "")
    diff = _members.compare_membership(hosts, sequencer, running["members"], wiped)
    diff.differences.extend(sentence for _name, sentence in list_changed_ids(run.roster))
    by_mode = _members.group_by_mode(hosts, sequencer, running["members"])
    chain.update({"raft_members": by_mode.raft_members, "waiting": by_mode.waiting, "away": by_mode.away})
    chain.update(
        {"membership_differences": diff.differences, "missing": diff.left_out, "readdressed": diff.readdressed}
    )
    _availability.require_membership(run, stages, " ".join(diff.differences))
    # A plan alone shows what a run without tags would do.
    prepares = "repair" not in stages and (chain["changes"] or (bool(stages) and stages <= {"preflight", "plan"}))
    if prepares and diff.differences and run.sequencer_choice["kind"] == "stand-in":
        if not chain["unread"]:
            raise HaError(
                f"Cannot change the members of the cluster without {run.inventory_sequencer}, the host in "
                f"evnode_sequencer, because that takes a rollback to it. {' '.join(diff.differences)} Otherwise put a "
                "member that will remain in the cluster into that group. Nothing was changed."
            )
        prepares = False  # stopped members are started first, and then preflight refuses the run
    if prepares and not run.chain:
        _refuse_wiping_running_member(wiped, hosts.get(wiped, Host()))
    if prepares and diff.differences:
        membership = _members.membership_of(hosts, sequencer)
        error = _members.membership_change_error(hosts, sequencer, diff.left_out, len(membership))
        if error:
            remedy = f" {advise_on_missing(run.roster)}" if run.roster.missing else ""
            raise HaError(f"Cannot change the members of the cluster: {error} Nothing was changed.{remedy}")
        if not chain["unread"]:  # otherwise stopped members are started first, and then preflight refuses the run
            _refuse_incomplete_inventory(run)
        taken_out = {node_id: membership[node_id] for node_id in diff.left_out}
        chain.update({"state": "regroup", "old": running, "taken_out": taken_out})
        chain["removals"] = {"cluster": running, "members": taken_out}
    else:
        chain["cluster"] = running
        if prepares and hosts.get(wiped, Host()).mode in (Mode.ABSENT, Mode.FOLLOWER):
            chain.update({"state": "replace", "joining": [wiped]})


def _add_recorded_peer_ids(
    run: Run, stages: AbstractSet[str], chain: ChainFacts, profiles: Mapping[str, Profile], *, has_cluster: bool
) -> None:
    """Take the peer IDs of unreadable members from the files of the others, if the run works without them."""
    unread, down = chain["unread"], chain["down"]
    # A rollback writes the members' peers too. The automatic one is in a run that has read the chain before.
    may_roll_back = has_cluster and ("rollback" in stages or bool(run.chain))
    absent = list(unread) if may_roll_back else down
    recorded = {name: _availability.recorded_peer_id(run.addresses[name], profiles) for name in absent}
    chain["peer_ids"] = {**chain["peer_ids"], **recorded}
    if down and "restart" in stages and chain["state"] == "cluster":
        _availability.require_recorded_settings(profiles, recorded)


def _members_to_start(state: ChainState, names: Sequence[str], profiles: Mapping[str, Profile]) -> list[str]:
    """Return the members whose unit is stopped or disabled, or all of them if the cluster is incomplete."""
    return [
        name
        for name in names
        if state == "committed"
        or (state == "cluster" and (profiles[name]["active_state"] != "active" or not profiles[name]["enabled"]))
    ]


def _describe_producer(sequencer: str, profile: Profile | None, state: ChainState) -> str:
    """Return a sentence about the single sequencer, if it was producing blocks when the run began."""
    if state != "single" or profile is None or profile["node"]["height"] is None:
        return ""
    if any(finding.id == CHAIN_STALLED.id for finding in findings_of(profile)):
        return ""
    return f"{sequencer} is the single sequencer. It was at height {profile['node']['height']} when this run started."


def cluster(run: Run, number: int, ids: Mapping[str, str]) -> Cluster:
    """Return ports, Raft directory, quorum and members of the cluster with this number. ``ids`` lack its suffix.

    Every new cluster gets the next number. Node ids, Raft directory and port depend on it, so that a member of an old
    cluster that comes back gets no votes. The names of the first cluster have no suffix. Clusters alternate between two
    ports, and the handover uses the other one. The members are sorted by node id, so that nothing that is built from
    them depends on the order of the inventory.
    """
    number = max(number, 1)
    suffix = cluster_suffix(number)
    first = run.settings.get("evnode_raft_port")
    port = first + (number - 1) % 2
    addresses = run.addresses
    return {
        "number": number,
        "port": port,
        "handover_port": first + number % 2,
        "raft_dir": f"{_find_raft_dir(run)}{suffix}",
        "quorum": quorum(len(run.names)),
        "members": [
            {
                "name": name,
                "node_id": f"{ids[name]}{suffix}",
                "address": addresses[name],
                "raft_address": join_address(addresses[name], port),
                "sequencer": name in run.sequencers,
            }
            for name in sorted(run.names, key=ids.__getitem__)
        ],
    }


def _find_raft_dir(run: Run) -> str:
    """Return the Raft directory without a cluster's suffix. An unknown setting may be the one that was to name it."""
    for on_disk in cluster_configs(run).values() if run.settings.are_held else ():
        if on_disk["raft"] and (in_use := Snapshot.from_texts(on_disk["raft"]).settings().get("raft.raft_dir")):
            return str(in_use).removesuffix(cluster_suffix(on_disk["cluster"]))
    profile, overrides = run.profiles.get(run.sequencer), run.settings.get("evnode_config_overrides") or {}
    return str(overrides.get("raft.raft_dir") or posixpath.join(profile["home"] if profile else "", "raft"))


def _refuse_mix_up(run: Run, stages: AbstractSet[str]) -> None:
    """A repair starts stopped members first. That needs only what each host says about itself."""
    if not run.mix_up or run.chain or "status" in stages:
        return
    if "repair" not in stages or read_halts(run):
        raise HaError(f"{run.mix_up} Nothing was changed.")


def _refuse_missing_sequencer(run: Run, stages: AbstractSet[str]) -> None:
    """Without that host, the state of the chain is unknown, and any other refusal would only report that."""
    if run.sequencer or not run.roster.missing or run.chain or stages & {"repair", "status", "halt", "resume"}:
        return
    raise HaError(f"{_availability.describe_missing_sequencer(run)} Nothing was changed.")


def _refuse_incomplete_inventory(run: Run) -> None:
    """Preflight would only report the number of hosts, and not which member is missing."""
    count = len(run.names)
    if run.roster.missing and (count < 3 or count % 2 == 0):
        raise HaError(
            f"The inventory lacks a member of the cluster, and its {count} hosts cannot form a new one, which needs an "
            f"odd number of at least 3. Nothing was changed. {advise_on_missing(run.roster)} {REPLACE_HINT}"
        )


def _refuse_limit(run: Run) -> None:
    limit = run.variable("ansible_limit")
    if limit is not None:
        raise HaError(
            f"--limit {limit} is not supported, because every stage compares the members with each other. Run again "
            "without --limit. To run only some stages, use --tags."
        )


def _refuse_different_settings(run: Run) -> None:
    sequencer = run.sequencer or run.names[0]
    settings = {
        name: {key: run.settings.get(key, name) for key, rules in RULES.items() if rules.alike} for name in run.names
    }
    differences = _members.describe_differing_settings(settings, sequencer)
    if differences:
        raise HaError(
            f"Some settings must be the same on all members, but differ. {' '.join(differences)} Set them once, in "
            "group_vars/evnode_members.yml, and run again. Nothing was changed."
        )


def _stages(run: Run) -> set[str]:
    """Return the tags of the stages, or of the action, that this run executes."""
    if "repair" in run.tags.selected:
        return {"repair"}
    skipped = run.tags.skipped
    chosen = run.tags.selected | (STAGES if run.tags.selects_all else set())
    return chosen - skipped - (PREPARE if "prepare" in skipped else set())


def _refuse_member_count(run: Run, stages: AbstractSet[str], state: ChainState) -> None:
    """Refuse to create a cluster of an even number of members, or of fewer than three, in a run without preflight."""
    count = len(run.names)
    if run.chain or "preflight" in stages or "cutover" not in stages or state not in ("single", "regroup"):
        return
    if count < 3 or count % 2 == 0:
        raise HaError(
            f"A cluster needs an odd number of members, at least 3, but the inventory has {count}. Add or remove "
            "hosts in evnode_joiners, and run again. Nothing was changed."
        )


def _refuse_finalizing_other_members(run: Run, stages: AbstractSet[str], chain: ChainFacts) -> None:
    """Refuse to restart members with the peers of a cluster that this run does not create."""
    if chain["state"] == "regroup" and "finalize" in stages and "cutover" not in stages:
        raise HaError(
            f"The stage finalize needs an inventory that matches the Raft membership. "
            f"{' '.join(chain['membership_differences'])} "
            f"Nothing was changed. To change the members, run {typed_command()}"
        )


def _refuse_wrong_access(
    run: Run, stages: AbstractSet[str], hosts: Mapping[str, Host], unread: Mapping[str, str]
) -> None:
    """Refuse two mistakes that would look like lost hosts. Preflight has checks of its own for them."""
    if run.chain or stages & {"preflight", "status"}:
        return
    locked = {name: reason for name, reason in unread.items() if is_sudo_error(reason)}
    can_continue = run.settings.get("evnode_rollback_trust") or ("repair" in stages and run.profiles)
    if locked and not can_continue:
        raise HaError(
            f"Ansible cannot become root on {', '.join(locked)}: {min(locked.values())}. Nothing was changed."
        )
    member_units = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["member_units"])
    units = sorted({unit for units in member_units.values() for unit in units})
    if units and all(host.mode == Mode.ABSENT for name, host in hosts.items() if name not in unread):
        raise HaError(
            f"No host has the unit {run.settings.get('evnode_service')}, but they are members of a cluster with the "
            f"unit {' or '.join(units)}. Correct evnode_service. Nothing was changed."
        )


def _refuse_unread_members(run: Run, stages: AbstractSet[str], unread: Mapping[str, str]) -> None:
    # Preflight has a result for each such member, and status and rollback work without it. If the chain is read again
    # within a run, the run continues with the members that could be read.
    unchecked = select_actions(stages, lambda action: action.unreachable is Absence.UNCHECKED)
    if run.chain or "preflight" in stages or unchecked:
        return
    if unread:
        reasons = "; ".join(f"{name}: {reason.rstrip('.')}" for name, reason in unread.items())
        raise HaError(
            f"Some members could not be queried: {reasons}. Nothing was changed. "
            f"{_availability.advise_on_unread(run, unread)}"
        )


def _refuse_without_cluster(run: Run, stages: AbstractSet[str], state: ChainState) -> None:
    """Refuse an action that needs a cluster if there is none. The message must not suggest a migration as the fix."""
    if state != "single" or run.chain:
        return
    actions = select_actions(stages, lambda action: action.needs_cluster)
    if not actions and stages <= {"verify", "finalize"} and not run.variable("ansible_check_mode"):
        actions = set(stages)
    if actions:
        raise HaError(
            f"The action {sorted(actions)[-1]} needs a cluster, but {run.sequencer} runs as a single sequencer. "
            f"Nothing was changed. This is not a fault of the chain; {typed_command('status')} shows the role of each "
            "host."
        )


def _refuse_wiped_sequencer(run: Run, stages: AbstractSet[str], hosts: Mapping[str, Host]) -> None:
    """Refuse to replace the sequencer host if no other member could take its place as the source of keys."""
    name = run.sequencer
    if run.chain or stages & ACTIONS.keys() or not name or run.settings.get("evnode_wiped") != name:
        return
    if hosts[name].mode in (Mode.ABSENT, Mode.FOLLOWER):
        raise HaError(f"Cannot replace {name}. Nothing was changed. {_availability.describe_missing_stand_in(run)}")
    if hosts[name].mode in (Mode.SINGLE, Mode.UNMANAGED):
        raise HaError(
            f"evnode_wiped is {name}, but that host has the unit of a single sequencer. Wipe the host first, or "
            "correct the name. Nothing was changed."
        )


def _refuse_wiping_running_member(wiped: str, host: Host) -> None:
    """Refuse ``evnode_wiped`` for a member that is running, because its host was not lost.

    A host that has already replaced a lost one may be named again, so that the same command can be repeated.
    """
    if host.mode == Mode.RAFT and host.is_running and host.was_handed_over:
        raise HaError(
            f"evnode_wiped is {wiped}, but that member is running in the cluster. The setting is for a member whose "
            "old host was wiped (its disk erased or destroyed). Correct the name, or omit the setting if the host is "
            "back. Nothing was changed."
        )


def _da_node(run: Run, profile: Profile | None, name: str) -> list[Endpoint]:
    """Return the endpoint of a member's DA node, empty if its address has no host or no port."""
    overrides = run.settings.get("evnode_config_overrides", name) or {}
    place = host_and_port(str(overrides.get("da.address") or value(profile, "da.address") or ""))
    return [{"name": DA, "address": place[0], "port": place[1]}] if place else []
