# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of member_config: builds the files here, where PyYAML is installed, and writes them on the member."""

from __future__ import annotations

import base64
import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._member.store import yaml_copy_path
from ..module_utils._node.flags import HIDDEN
from ..module_utils._system.errors import HaError
from ..module_utils._system.paths import (
    APPLIED_CONFIG,
    CONFIG_DIR,
    ORIGINAL_CONFIG,
    RAFT_STATE,
    RESTART_DELAY,
    STATE_DIR,
)
from ..module_utils._system.unit_file import parse_environment_file
from ..module_utils._system.unit_writer import arguments_file, environment_file
from ..module_utils._types.config import ModeTexts, OnDisk
from ..module_utils._types.mode import Mode
from ..module_utils._types.profile import Profile
from ..plugin_utils._action.remote import call, secrets_hidden
from ..plugin_utils._config import member_files as _member_files
from ..plugin_utils._config import raft_state, sources
from ..plugin_utils._config.compare import expanded_values, pending_keys, restart_reason, with_pending
from ..plugin_utils._config.desired import Applied, Inputs, single_arguments, single_yaml
from ..plugin_utils._config.member_files import Hide, Request, build, has_long_timeouts, redacted
from ..plugin_utils._config.original import Original, has_own_unit
from ..plugin_utils._config.snapshot import APPLICATION_FLAGS, Snapshot, differing_keys
from ..plugin_utils._config.timings import ELECTION, FIRST_LEASE_MS, KeptTimings, duration_ms, stable_rtt_ms
from ..plugin_utils._run.chain import MemberFacts
from ..plugin_utils._run.run import Run
from ..plugin_utils._run.vault import Hider

_SPEC: dict[str, dict[str, t.Any]] = {
    "cluster": {"type": "dict", "required": True},
    "peer_ids": {"type": "dict", "required": True},
    "round_trip_ms": {"type": "float", "required": True},
    "stage": {"type": "str", "required": True, "choices": ["first", "final"]},
    "modes": {"type": "list", "elements": "str", "required": True, "choices": list(_member_files.MODES)},
    "after_restart": {"type": "bool", "default": False},
    "keep_time": {"type": "bool", "default": False},
}


class ActionModule(ActionBase):
    _requires_connection = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(argument_spec=_SPEC)
        run, variables = Run(task_vars), task_vars or {}
        profile, name = run.sequencer_profile, str(variables["inventory_hostname"])
        with secrets_hidden(run):
            on_disk: OnDisk | None = None
            if options["stage"] == "final":
                on_disk = call(self, "config_info", {"unit": profile["unit"]}, variables)["config"]
            original = sources.original_of(run, {name: on_disk} if on_disk else None)
            inputs = sources.inputs_of(run, name, original)
            modes = _modes(options["modes"], on_disk)
            snapshots = _operators_single(run, name, original, inputs, on_disk) if Mode.SINGLE in modes else None
            generated = [mode for mode in modes if mode != Mode.SINGLE or snapshots is None]
            snapshots, delays, long_timeouts = snapshots or {}, {}, False
            state_files = []
            if generated:
                request = self._request(run, name, original, inputs, options)
                long_timeouts = has_long_timeouts(request)
                for mode, built in build(request, generated).items():
                    snapshots[mode] = Snapshot(built.yaml, built.arguments, inputs.environment)
                    delays[mode] = built.restart_delay_s
                    if built.raft_state:
                        state_files.append(_state_file(profile, raft_state.to_json(built.raft_state, built.yaml)))
            texts = {mode: _texts(snapshot) for mode, snapshot in snapshots.items()}
            changed_keys = _changed_keys(on_disk, texts["raft"]) if "raft" in texts else []
        mode_files = [
            # The time of these files tells whether the node needs a restart.
            {**file, "keep_time": options["keep_time"] or (mode == Mode.RAFT and bool(on_disk) and not changed_keys)}
            for mode in texts
            for file in _mode_files(profile, mode, texts[mode], delays.get(mode, 0))
        ]
        changed_keys = [] if options["keep_time"] else changed_keys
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
        if "raft" in texts:
            files_to_write.append(_yaml_copy(profile, texts["raft"]["yaml"]))
        before = self._before([file["path"] for file in mode_files], variables) if self._task.diff else {}
        # The store's path in these files has to exist before a node starts with them.
        store = {"store": profile["db_path"], **{key: profile[key] for key in ("user", "group", "unit")}}
        files = call(self, "secret_files", {"files": files_to_write, **store}, variables)["files"]
        changed = {file["path"] for file in files if file["changed"]}
        result.update(
            changed=bool(changed),
            files=[{"path": file["path"], "changed": file["changed"]} for file in files],
            modes=options["modes"],
            long_timeouts=long_timeouts,
            restart_reason=restart_reason(on_disk, pending) if on_disk else "",
        )
        if before and changed:
            changed_files = [file for file in mode_files if file["path"] in changed]
            replaced = _replaced_secrets(on_disk, inputs)
            expanded = Hider(value for _key, value in expanded_values(original, on_disk))
            result["diff"] = [
                _diff(file, before[file["path"]], lambda data: expanded(run.settings.hide(data)), replaced)
                for file in changed_files
            ]
        return result

    def _request(self, run: Run, name: str, original: Original, inputs: Inputs, options: dict[str, t.Any]) -> Request:
        profile, cluster, round_trip_ms = run.sequencer_profile, options["cluster"], options["round_trip_ms"]
        if run.chain["state"] == "cluster":
            round_trip_ms = stable_rtt_ms(round_trip_ms, float(profile.get("round_trip_ms") or 0))
        return Request(
            profile=profile,
            base=original.yaml,
            arguments=original.arguments,
            origin_address=original.address,
            member=name,
            members=_member_files.members_from(self._known(name, options)),
            raft_port=cluster["port"],
            raft_dir=cluster["raft_dir"],
            round_trip_ms=round_trip_ms,
            stage=options["stage"],
            leases_ms={} if options["after_restart"] else _leases_ms(run),
            kept_timings=_kept_timings(run, name),
            extra_peers=inputs.extra_peers,
            overrides=inputs.overrides,
            vaulted=inputs.vaulted,
            application_flags=inputs.application_flags or None,
        )

    def _known(self, name: str, options: dict[str, t.Any]) -> list[MemberFacts]:
        """Return the members with their peer IDs, in check mode with placeholders for node keys still to be made."""
        members: t.Sequence[MemberFacts] = options["cluster"]["members"]
        peer_ids: dict[str, str] = options["peer_ids"]
        if options["stage"] == "final" and Mode.RAFT not in options["modes"]:
            # A blank host has no peer ID, which must not prevent a rollback.
            members = [m for m in members if peer_ids.get(m["name"]) or m["name"] == name or m.get("sequencer")]
        assumed = {member["name"]: f"<made-on-{member['name']}>" for member in members if self._task.check_mode}
        return [
            {**member, "peer_id": peer_ids.get(member["name"]) or assumed.get(member["name"]) or ""}
            for member in members
        ]

    def _before(self, paths: list[str], task_vars: dict[str, t.Any]) -> dict[str, str]:
        answer = call(self, "secret_files", {"state": "read", "paths": paths}, task_vars)
        return {file["path"]: file["content"] for file in answer["files"]}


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
    if sources.cluster_readings(run):
        return {}
    running = sources.running_sequencer(run)
    on_disk = sources.readings_of(run).get(name)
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


def _mode_files(profile: Profile, mode: str, texts: ModeTexts, restart_delay_s: int) -> list[dict[str, t.Any]]:
    """Return the files of a mode in the format of the module secret_files."""
    directory = f"{CONFIG_DIR}/{profile['unit']}/{mode}"
    return [
        {
            "path": f"{directory}/{name}",
            "content": content,
            "owner": "root",
            "group": group,
            "mode": permissions,
            "parents_mode": "0755",
        }
        for name, content, permissions, group in (
            ("args.env", _encoded(texts["arguments"]), "0600", "root"),
            ("evnode.yaml", texts["yaml"], "0640", str(profile["group"])),
            (RESTART_DELAY, _encoded(f"{restart_delay_s}\n"), "0644", "root"),
        )
    ]


def _record(profile: Profile, name: str, text: str) -> dict[str, t.Any]:
    owner = {"owner": "root", "group": "root", "mode": "0600", "parents_mode": "0700"}
    return {"path": f"{STATE_DIR}/{profile['unit']}/{name}", "content": _encoded(text), **owner}


def _state_file(profile: Profile, text: str) -> dict[str, t.Any]:
    owner = {"owner": "root", "group": "root", "mode": "0644", "parents_mode": "0755"}
    return {"path": f"{CONFIG_DIR}/{profile['unit']}/raft/{RAFT_STATE}", "content": _encoded(text), **owner}


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode("utf-8", "surrogateescape")).decode()


def _yaml_copy(profile: Profile, content: str) -> dict[str, str]:
    """Return a copy of the member's evnode.yaml in the node's home, so that an archive of that home contains it."""
    owner = {"owner": str(profile["user"]), "group": str(profile["group"]), "mode": "0600", "parents_mode": "0750"}
    return {"path": yaml_copy_path(profile["home"]), "content": content, **owner}


def _replaced_secrets(on_disk: OnDisk | None, inputs: Inputs) -> Hide:
    """Return a mask for the vaulted values that were applied last, and that the inventory no longer has."""
    applied = Applied.of(on_disk) if on_disk else None
    old, vaulted = (applied.inputs.overrides, applied.inputs.vaulted) if applied else ({}, ())
    hide = Hider(str(old[key]) for key in vaulted if key in old and old[key] != inputs.overrides.get(key))
    # The record does not say which application flag was vaulted, so the value of each removed one is masked.
    old_flags = applied.inputs.application_flags if applied and APPLICATION_FLAGS in vaulted else ()
    removed = {word: _without_value(word) for word in old_flags if word not in inputs.application_flags}

    def mask(data: t.Any) -> t.Any:
        return hide([removed.get(word, word) for word in data] if isinstance(data, list) else data)

    return mask


def _without_value(argument: str) -> str:
    if not argument.startswith("--"):
        return HIDDEN
    name, equals, _value = argument.partition("=")
    return f"{name}={HIDDEN}" if equals else name


def _diff(file: dict[str, str], before: str, hide: Hide, replaced: Hide) -> dict[str, str]:
    was, becomes = (base64.b64decode(text).decode("utf-8", "replace") for text in (before, file["content"]))
    return {
        "before": redacted(was, lambda data: hide(replaced(data))) if was else "",
        "after": redacted(becomes, hide),
        "before_header": file["path"],
        "after_header": file["path"],
    }
