# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""All files that a run writes on one member: those of its modes, and the records of what was applied."""

from __future__ import annotations

import base64
import json
import math
import typing as t

from ...module_utils._member.store import yaml_copy_path
from ...module_utils._records.node import RAFT_STATE, node_record
from ...module_utils._records.store import Record
from ...module_utils._system.errors import HaError
from ...module_utils._system.paths import (
    APPLIED_CONFIG,
    CONFIG_DIR,
    ORIGINAL_CONFIG,
    RESTART_DELAY,
    STATE_DIR,
)
from ...module_utils._system.unit_file import parse_environment_file
from ...module_utils._system.unit_writer import arguments_file, environment_file
from ...module_utils._types.config import File, ModeTexts, OnDisk, WriteRequest
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile
from .._run.chain import Cluster, MemberFacts
from .._run.module_results import FollowedSettings
from .._run.run import Run
from . import member_files as _member_files
from . import sources
from .compare import pending_keys, restart_reason, with_pending
from .dependencies import followed_settings
from .desired import Applied, Inputs, single_arguments, single_yaml
from .member_files import Request, build, has_interim_timeouts
from .original import Original, has_own_unit
from .raft_log import default_trailing_logs
from .snapshot import Snapshot, differing_keys
from .timings import (
    ELECTION,
    FIRST_LEASE_MS,
    LEASE,
    KeptTimings,
    beside_running_nodes,
    duration_ms,
    shortest_heartbeat_ms,
    stable_rtt_ms,
    timings,
)

_T = t.TypeVar("_T")


class Options(t.NamedTuple):
    """The options of the module member_config."""

    cluster: Cluster
    peer_ids: t.Mapping[str, str]
    round_trip_ms: float
    stage: str
    modes: list[str]
    after_restart: bool = False
    keep_time: bool = False
    check_mode: bool = False
    previous: bool = False
    da_start_height: int = 0


class FileSet(t.NamedTuple):
    """``files`` in the order in which they are written. ``mode_files``: those that a node starts with."""

    files: list[File]
    mode_files: list[File]
    long_timeouts: bool
    restart_reason: str
    original: Original
    inputs: Inputs
    followed: FollowedSettings


def pack_request(request: WriteRequest) -> str:
    """Return one opaque string: Ansible would mask each value of a no_log dictionary in the module's result."""
    return _encoded(json.dumps(request))


def build_file_set(run: Run, options: Options, on_disk: OnDisk | None) -> FileSet:
    """Return the files of the task's host. ``on_disk``: what it has now, None for the first start of a cluster."""
    profile, name = run.sequencer_profile, run.host
    original = sources.original_of(run, {name: on_disk} if on_disk else None)
    inputs = sources.inputs_of(run, name, original, is_invalid=options.previous)
    if options.da_start_height:
        inputs = inputs._replace(overrides={**inputs.overrides, "da.start_height": options.da_start_height})
    modes = _modes(options.modes, on_disk)
    snapshots = _operators_single(run, name, original, inputs, on_disk) if Mode.SINGLE in modes else None
    generated = [mode for mode in modes if mode != Mode.SINGLE or snapshots is None]
    snapshots, delays, long_timeouts = snapshots or {}, {}, False
    state_files = []
    if generated:
        request = _request(run, name, original, inputs, options)
        long_timeouts = has_interim_timeouts(request)
        for mode, built in build(request, generated).items():
            snapshots[mode] = Snapshot(built.yaml, built.arguments, inputs.environment)
            delays[mode] = built.restart_delay_s
            if built.raft_state:
                state_files.append(_mode_record(profile, RAFT_STATE, built.raft_state))
    for mode, snapshot in snapshots.items():
        state_files.append(_mode_record(profile, node_record(mode), snapshot.node_settings(), str(profile["group"])))
    texts = {mode: _texts(snapshot) for mode, snapshot in snapshots.items()}
    changed_keys = _changed_keys(on_disk, texts["raft"]) if "raft" in texts else []
    mode_files: list[File] = [
        # The time of these files tells whether the node needs a restart.
        {**file, "keep_time": options.keep_time or (mode == Mode.RAFT and bool(on_disk) and not changed_keys)}
        for mode in texts
        for file in _mode_files(profile, mode, texts[mode], delays.get(mode, 0))
    ]
    changed_keys = [] if options.keep_time else changed_keys
    files_to_write = [*mode_files, *state_files]
    if "raft" in texts or (on_disk and on_disk["original"] is None):
        # First: without the record, a later run would take the files of the mode single for the original.
        files_to_write.insert(0, _record(profile, ORIGINAL_CONFIG, original.to_json()))
    pending = []
    if on_disk:
        pending = with_pending(on_disk, changed_keys) if changed_keys else pending_keys(on_disk)
    if "raft" in texts:
        applied = Applied(texts["raft"], inputs, on_disk["process"] if on_disk else "", pending)
        if on_disk and not changed_keys and (earlier := Applied.of(on_disk)):
            applied = applied._replace(process=earlier.process, pending=earlier.pending)
        files_to_write.append(_record(profile, APPLIED_CONFIG, applied.to_json()))
        files_to_write.append(_yaml_copy(profile, texts["raft"]["yaml"]))
    reason = restart_reason(on_disk, pending) if on_disk else ""
    followed = followed_settings(snapshots["raft"]) if "raft" in snapshots else {}
    return FileSet(files_to_write, mode_files, long_timeouts, reason, original, inputs, followed)


def _request(run: Run, name: str, original: Original, inputs: Inputs, options: Options) -> Request:
    profile, cluster, round_trip_ms = run.sequencer_profile, options.cluster, options.round_trip_ms
    if run.chain["state"] == "cluster":
        round_trip_ms = stable_rtt_ms(round_trip_ms, float(profile.get("round_trip_ms") or 0))
    return Request(
        profile=profile,
        base=original.yaml,
        arguments=original.arguments,
        origin_address=original.address,
        member=name,
        members=_member_files.members_from(_in_written_order(run, name, _known(name, options))),
        raft_port=cluster["port"],
        raft_dir=cluster["raft_dir"],
        round_trip_ms=round_trip_ms,
        stage=options.stage,
        leases_ms={} if options.after_restart else _leases_ms(run),
        heartbeat_ms=math.inf if options.after_restart else _heartbeat_ms(run),
        kept_timings=_kept_timings(run, name),
        default_trailing_logs=default_trailing_logs(
            run.chain["state"], profile, run.profiles.values(), inputs.overrides
        ),
        extra_peers=inputs.extra_peers,
        overrides=inputs.overrides,
        vaulted=inputs.vaulted,
        application_flags=inputs.application_flags or None,
        polls_da=inputs.polls_da,
    )


def _known(name: str, options: Options) -> list[MemberFacts]:
    """Return the members with their peer IDs, in check mode with placeholders for node keys still to be made."""
    members: t.Sequence[MemberFacts] = options.cluster["members"]
    peer_ids = options.peer_ids
    if options.stage == "final" and Mode.RAFT not in options.modes:
        # A blank host has no peer ID, which must not prevent a rollback.
        members = [m for m in members if peer_ids.get(m["name"]) or m["name"] == name or m.get("sequencer")]
    assumed = {member["name"]: f"<made-on-{member['name']}>" for member in members if options.check_mode}
    return [
        {**member, "peer_id": peer_ids.get(member["name"]) or assumed.get(member["name"]) or ""} for member in members
    ]


def _in_written_order(run: Run, name: str, members: list[MemberFacts]) -> list[MemberFacts]:
    """Return the members in the order in which this one lists its peers now, because another order takes a restart."""
    positions = {node_id: index for index, node_id in enumerate(run.roster.entries[name].claim.membership)}
    return sorted(members, key=lambda member: positions.get(member["node_id"], len(positions)))


def _leases_ms(run: Run) -> dict[str, float]:
    """Return the longest leader lease with which the node of each member may run.

    In the run that has created the cluster, the members were read before it.
    """
    if run.chain["state"] in ("single", "regroup"):
        return {run.sequencer: FIRST_LEASE_MS}
    profiles = run.profiles
    leases = {name: float(profile.get("lease_ms") or 0) for name, profile in profiles.items()}
    for name in run.chain.get("down") or []:
        # No member was given an election timeout that is shorter than the lease of a running node.
        leases[name] = max(duration_ms(profile["raft_timings"][ELECTION]) for profile in profiles.values() if profile)
    return leases


def _heartbeat_ms(run: Run) -> float:
    """Return the shortest heartbeat timeout with which the node of any member may run."""
    bounds = [
        shortest_heartbeat_ms(profile["heartbeat_ms"], duration_ms(lease), is_older=bool(profile["restart"]))
        for profile in run.profiles.values()
        if profile.get("heartbeat_ms") and (lease := profile["raft_timings"].get(LEASE))
    ]
    return math.inf if run.chain["state"] in ("single", "regroup") else min(bounds, default=math.inf)


def has_outdated_timings(run: Run, name: str) -> bool:
    """Return whether a member gets other Raft timeouts, at the recorded RTT."""
    profile = run.profiles.get(name)
    if not profile or not profile["heartbeat_ms"] or run.chain["down"]:
        return False
    wanted = timings(profile["round_trip_ms"], run.settings.get("evnode_config_overrides", name))
    return beside_running_nodes(wanted, max(_leases_ms(run).values()), _heartbeat_ms(run)) != profile["raft_timings"]


def _kept_timings(run: Run, name: str) -> KeptTimings | None:
    """Return the current timings of a member if they must not change, because another member is unreadable."""
    if not run.chain.get("down"):
        return None
    profile = run.profiles[name]
    return KeptTimings(profile["raft_timings"], profile["has_restart_delay"])


def _modes(requested: list[str], on_disk: OnDisk | None) -> list[str]:
    """Return the modes to write. A member's settings go into all its modes, so that none keeps an old token."""
    if not on_disk or "raft" not in requested:
        return requested
    has_single = on_disk["single"] is not None and on_disk["mode"] not in (Mode.SINGLE, Mode.UNMANAGED)
    return [mode for mode in _member_files.MODES if mode != Mode.SINGLE or has_single or mode in requested]


def _operators_single(
    run: Run, name: str, original: Original, inputs: Inputs, on_disk: OnDisk | None
) -> dict[str, Snapshot] | None:
    """Return the mode single if it consists of the operator's own files, None if the collection generates it."""
    if on_disk:
        if not has_own_unit(on_disk) and (name != run.sequencer or on_disk["provisioned"]):
            return None
        arguments = single_arguments(original, inputs, on_disk["unit_arguments"])
        return {"single": Snapshot(single_yaml(original, inputs.overrides), arguments, {})}
    # An aborted cutover restarts exactly what runs now. In a membership change, the rollback has written that.
    if sources.cluster_configs(run):
        return {}
    running = sources.running_sequencer(run)
    on_disk = sources.configs_of(run).get(name)
    single = on_disk["single"] if on_disk else None
    is_generated = single and run.chain["sequencer"].get("provisioned")
    environment = Snapshot.from_texts(single).environment if single and is_generated else {}
    return {"single": Snapshot(running.yaml, running.arguments, environment)}


def _texts(snapshot: Snapshot) -> ModeTexts:
    arguments = arguments_file(snapshot.arguments)
    written = parse_environment_file(arguments)
    variables = {name: value for name, value in snapshot.environment.items() if name not in written}
    return {"arguments": arguments + environment_file(variables), "yaml": base64.b64encode(snapshot.yaml).decode()}


def _changed_keys(on_disk: OnDisk | None, texts: ModeTexts) -> list[str]:
    """Return what the new files of the mode raft change for the node. Comments and the order of flags do not count."""
    if not on_disk:
        return []
    try:
        before = Snapshot.from_texts(on_disk["raft"]).values() if on_disk["raft"] else None
    except HaError:
        before = None
    return differing_keys(before, Snapshot.from_texts(texts).values()) if before else ["the configuration files"]


def _mode_files(profile: Profile, mode: str, texts: ModeTexts, restart_delay_s: int) -> list[File]:
    directory = f"{CONFIG_DIR}/{profile['unit']}/{mode}"
    return [
        _file(f"{directory}/args.env", _encoded(texts["arguments"]), "0600", "0755"),
        _file(f"{directory}/evnode.yaml", texts["yaml"], "0640", "0755", group=str(profile["group"])),
        _file(f"{directory}/{RESTART_DELAY}", _encoded(f"{restart_delay_s}\n"), "0644", "0755"),
    ]


def _file(path: str, content: str, mode: str, parents_mode: str, owner: str = "root", group: str = "root") -> File:
    return File(path=path, content=content, owner=owner, group=group, mode=mode, parents_mode=parents_mode)


def _record(profile: Profile, name: str, text: str) -> File:
    return _file(f"{STATE_DIR}/{profile['unit']}/{name}", _encoded(text), "0600", "0700")


def _mode_record(profile: Profile, record: Record[_T], value: _T, group: str = "root") -> File:
    path, content = f"{CONFIG_DIR}/{profile['unit']}/{record.name}", base64.b64encode(record.encode(value)).decode()
    return _file(path, content, f"{record.mode:04o}", "0755", group=group)


def _yaml_copy(profile: Profile, content: str) -> File:
    """Return a copy of the member's evnode.yaml in the node's home, so that an archive of that home contains it."""
    return _file(yaml_copy_path(profile["home"]), content, "0600", "0750", profile["user"], str(profile["group"]))


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode("utf-8", "surrogateescape")).decode()
