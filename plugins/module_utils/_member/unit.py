# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install and remove a member's systemd unit, and the symlink that replaces its evnode.yaml.

``install`` saves the original files to disk, then writes the unit, then the link. ``remove`` restores evnode.yaml
first, then the unit. If either is killed at any point, repeating the call completes the work.
"""

from __future__ import annotations

import base64
import os
import re
import typing as t
from collections.abc import Mapping, Sequence

from .._records.store import Record
from .._system import unit_file
from .._system.as_account import with_rights_for
from .._system.errors import HaError
from .._system.files import (
    fsync_dir,
    make_dirs,
    needs_write,
    read_bytes,
    read_link,
    read_text,
    remove_empty_dir,
    remove_files,
    switch_link,
    write_atomic,
)
from .._system.paths import DROP_IN, MARK, ORIGINAL_CONFIG, is_managed_unit
from .._system.process import run as _run
from .._system.service_account import service_account
from .._system.systemd import systemd_version
from .._system.trusted_path import TrustedPath, join, parent
from .._system.unit_writer import environment_file, variables_from
from . import mode as _mode
from .mode import ORIGINAL
from .unit_text import drop_in_texts, unit_text

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .member import Member

_T = t.TypeVar("_T")

_SAVED_FILES: Record[dict[str, t.Any]] = Record(
    _mode.ORIGINAL, dict, remedy="It records the original files to restore, so repair it before you continue"
)


class MemberUnitError(HaError):
    """The unit cannot be installed or removed."""


class Outcome(t.NamedTuple):
    """What was changed, or would be. ``reload`` is whether systemd needs a daemon-reload."""

    changed: bool
    reload: bool
    diffs: list[dict[str, str]]
    warnings: list[str]


# --- installing ------------------------------------------------------------------------------------------------------


def install(member: Member, *, check: bool = False, run: Runner = _run) -> Outcome:
    """Install the unit and the link. Raise MemberUnitError if that would change the node's configuration."""
    outcome = _install(member, check, run)
    if not check:
        _save_arguments(member)
    return outcome


def _install(member: Member, check: bool, run: Runner) -> Outcome:
    # Raises AccountError if the account is missing.
    service_account(member.profile, may_be_missing=check)
    diffs: list[dict[str, str]] = []
    warnings = _foreign_drop_in_warnings(member)
    settings: Sequence[tuple[str, str]] = ()
    if member.role == "sequencer":
        _require_same_config(member, check=check)
        settings = _operator_settings(member, run)
    version = systemd_version(run)
    texts = {**drop_in_texts(member, version), member.unit_path: unit_text(member, settings, version)}
    before = {path: read_bytes(path) or b"" for path in texts}
    unit_changes = [path for path, text in texts.items() if needs_write(path, text.encode(), mode=0o644)]
    link_before = _with_yaml_rights(member, _describe)
    link_changes = not _is_linked(member)
    variables = _environment(member)
    diffs += [_diff(path, _text_for_diff(before[path]), texts[path]) for path in unit_changes]
    if link_changes:
        diffs.append(_diff(member.yaml_path, link_before, f"link to {member.yaml_target}\n"))
    environment = environment_file(variables).encode()
    environment_changes = bool(variables) and needs_write(member.environment_path, environment, mode=0o600)
    if environment_changes:
        names = "".join(f"{name}=...\n" for name in variables)
        diffs.append(_diff(member.environment_path, "", names))
    changed = bool(unit_changes) or link_changes or environment_changes
    if check or not changed:
        return Outcome(changed, bool(unit_changes), diffs, warnings)
    if link_changes or not before[member.unit_path].startswith(MARK.encode()):
        _save_original(member)
    if environment_changes:
        make_dirs(parent(member.environment_path), mode=0o755)
        write_atomic(member.environment_path, environment, mode=0o600)
    for path in unit_changes:
        make_dirs(parent(path), mode=0o755)
        write_atomic(path, texts[path].encode(), mode=0o644)
    if link_changes and link_before and _mode.current(member.config_dir, member.unit) == "raft":
        # The node may have started with the file that replaced the link.
        replaced_at = _with_yaml_rights(member, lambda path: os.lstat(path).st_ctime)
        _mode.require_restart(member.config_dir, member.unit, replaced_at, run=run)
    if link_changes:
        _with_yaml_rights(member, lambda path: switch_link(path, member.yaml_target))
    return Outcome(True, bool(unit_changes), diffs, warnings)


def _operator_settings(member: Member, run: Runner) -> list[tuple[str, str]]:
    """Return the [Service] settings of the sequencer's unit as its operator wrote them, without the collection's."""
    result = run(["systemctl", "cat", "--", member.service])
    if result.rc != 0:
        raise MemberUnitError(f"systemctl cat {member.service} failed: {result.stderr.strip()}; check the unit")
    # systemctl prints the path of each file above its text.
    own_drop_in = re.compile(rf"^# {re.escape(member.unit_path)}$.*?(?=^# /\S+\.conf$|\Z)", re.MULTILINE | re.DOTALL)
    return unit_file.service_settings(own_drop_in.sub("", result.stdout))


def _require_same_config(member: Member, *, check: bool) -> None:
    """Raise MemberUnitError unless a restart would start the node with exactly its current configuration."""
    mode = _mode.current(member.config_dir, member.unit)
    if mode == _mode.ABSENT:
        # In check mode the mode link has not been created yet.
        if check:
            return
        raise MemberUnitError(
            f"{_mode.link_path(member.config_dir, member.unit)} does not exist, so the sequencer could not start "
            "again; set mode single first"
        )
    if mode != "single":
        return
    missing = _mode.missing_files(member.config_dir, member.unit, mode)
    if missing:
        raise MemberUnitError(f"{', '.join(missing)} does not exist; run the config stage first")
    if _is_linked(member):
        return
    live = _with_yaml_rights(member, read_bytes)
    staged_path = join(member.config_dir, member.unit, "single", "evnode.yaml")
    if (live or b"") != (read_bytes(staged_path) or b""):
        raise MemberUnitError(
            f"{member.yaml_path} has changed since {staged_path} was generated from it; run the config stage again"
        )


def _foreign_drop_in_warnings(member: Member) -> list[str]:
    directory = join(member.unit_dir, f"{member.unit}.service.d")
    warnings = []
    for name in sorted(os.listdir(directory)) if os.path.isdir(directory) else []:
        if name.endswith(".conf") and name > DROP_IN:
            text = read_text(join(directory, name))
            if re.search(r"^\s*Exec\w+\s*=", text, re.MULTILINE):
                warnings.append(
                    f"{os.path.join(directory, name)} changes how {member.unit} is started, and overrides the "
                    "collection's drop-in"
                )
    return warnings


def _environment(member: Member) -> dict[str, str]:
    """Return the variables for a root-only environment file, since any of them may contain a secret.

    A joiner gets those of the sequencer's unit. The sequencer gets those that its wrapper script set for the node.
    """
    values = variables_from(member.environment)
    listed = member.profile.get("environment") if member.role == "joiner" else member.profile.get("wrapper_variables")
    names = dict.fromkeys(item.partition("=")[0] for item in listed or [])
    unread = ", ".join(sorted(names.keys() - values.keys()))
    if unread:
        raise MemberUnitError(
            f"The sequencer's unit sets {unread}, but no values were passed for them. Read them with the option "
            "material"
        )
    return {name: values[name] for name in names}


# --- original files --------------------------------------------------------------------------------------------------


def _save_original(member: Member) -> None:
    """Save the files that are about to be replaced, once: a second call would save the collection's own files."""
    record_path = join(member.saved_dir, ORIGINAL)
    if os.path.exists(record_path):
        return
    make_dirs(member.state, mode=0o700)
    make_dirs(member.saved_dir, mode=0o700)
    record = {"yaml": _with_yaml_rights(member, lambda path: _snapshot(path, member.yaml_target)), "unit": None}
    if member.role == "joiner":
        unit = read_bytes(member.unit_path)
        if unit is not None and not unit.decode("utf-8", "replace").startswith(MARK):
            record["unit"] = _snapshot(member.unit_path, "")
    content = base64.b64decode((record["yaml"] or {}).get("content") or "")
    if content:
        # For operators only: `remove` restores from the record.
        write_atomic(join(member.saved_dir, "evnode.yaml"), content, mode=0o600)
    # Written last: if it exists, everything above is complete.
    _SAVED_FILES.write(member.saved_dir, record)


def _save_arguments(member: Member) -> None:
    """Back up the sequencer's original command line and evnode.yaml, in case the mode directories are lost."""
    arguments = read_bytes(join(member.config_dir, member.unit, "single", "args.env"))
    if arguments and os.path.isdir(member.saved_dir):
        # Later runs trust this backup, so use the validated copy. The account may have changed its own file since.
        settings = read_bytes(join(member.config_dir, member.unit, "single", "evnode.yaml"))
        if settings is not None:
            write_atomic(join(member.saved_dir, "evnode.yaml"), settings, mode=0o600)
        write_atomic(join(member.saved_dir, "args.env"), arguments, mode=0o600)


def _snapshot(path: TrustedPath, managed_target: str) -> dict[str, t.Any] | None:
    link = read_link(path)
    if link is not None:
        return None if link == managed_target else {"link": link}
    data = read_bytes(path)
    if data is None:
        return None
    info = os.lstat(path)
    return {
        "content": base64.b64encode(data).decode(),
        "mode": info.st_mode & 0o7777,
        "uid": info.st_uid,
        "gid": info.st_gid,
        "changed": info.st_mtime_ns,
    }


def _restore(path: TrustedPath, saved: Mapping[str, t.Any] | None) -> None:
    if saved is None:
        if remove_files([path]):
            fsync_dir(parent(path))
    elif "link" in saved:
        switch_link(path, str(saved["link"]))
    else:
        # Only root can change the owner; the service account restores its own files.
        owner = {"uid": int(saved["uid"]), "gid": int(saved["gid"])} if os.geteuid() == 0 else {}
        write_atomic(path, base64.b64decode(saved["content"]), mode=int(saved["mode"]), **owner)
        if "changed" in saved:
            # Otherwise the file would appear to have changed since the node started.
            os.utime(path, ns=(int(saved["changed"]),) * 2)


# --- removing --------------------------------------------------------------------------------------------------------


def remove(member: Member, *, active: bool, check: bool = False) -> Outcome:
    """Remove the unit and the link, and restore the original files. Does nothing if they are not installed.

    ``active`` is whether the unit is running. Raises MemberUnitError if that makes the removal unsafe.
    """
    record_path = join(member.saved_dir, ORIGINAL)
    record = _SAVED_FILES.read(member.saved_dir)
    unit_before = read_text(member.unit_path)
    unit_is_managed = unit_before.startswith(MARK)
    drop_ins = [path for path in drop_in_texts(member) if is_managed_unit(path)]
    yaml_is_managed = _is_linked(member)
    leftovers = [path for path in (record_path, member.environment_path) if os.path.exists(path)]
    if not (unit_is_managed or drop_ins or yaml_is_managed or leftovers):
        return Outcome(False, False, [], [])
    mode = _mode.current(member.config_dir, member.unit)
    if active and member.role == "joiner":
        raise MemberUnitError(f"{member.unit}.service is running (mode {mode}). Stop it before its unit is removed")
    if member.role == "sequencer" and mode == "raft":
        # Even if it is stopped: with its old command line it would start as a second block producer.
        raise MemberUnitError(
            f"{member.unit}.service is in mode raft, so a cutover was committed. Only a rollback, which switches the "
            "mode first, can restore its original command line"
        )
    if record is None and member.role == "sequencer" and yaml_is_managed:
        raise MemberUnitError(
            f"Cannot restore the original {member.yaml_path}, because the record {record_path} is missing. Copy "
            f"{member.config_dir}/{member.unit}/single/evnode.yaml to {member.yaml_path} by hand and run the "
            "playbook again"
        )
    yaml_saved = (record or {}).get("yaml")
    if member.role == "sequencer":
        yaml_saved = _with_carried_settings(member, yaml_saved)
    unit_saved = (record or {}).get("unit")
    diffs = []
    if yaml_is_managed:
        diffs.append(_diff(member.yaml_path, f"link to {member.yaml_target}\n", _describe_saved(yaml_saved)))
    if unit_is_managed:
        after = _text_for_diff(base64.b64decode((unit_saved or {}).get("content") or ""))
        diffs.append(_diff(member.unit_path, unit_before, after))
    diffs += [_diff(path, read_text(path), "") for path in drop_ins]
    needs_reload = unit_is_managed or bool(drop_ins)
    if check:
        return Outcome(True, needs_reload, diffs, [])
    if yaml_is_managed:
        _with_yaml_rights(member, lambda path: _restore(path, yaml_saved))
    if unit_is_managed:
        _restore(member.unit_path, unit_saved)
    remove_files([*drop_ins, member.environment_path])
    remove_empty_dir(parent(member.last_drop_in))  # unless it contains the operator's drop-ins
    # Removed last: until then the call can be repeated.
    if remove_files([record_path]):
        fsync_dir(member.saved_dir)
    return Outcome(True, needs_reload, diffs, [])


def _with_carried_settings(member: Member, saved: dict[str, t.Any] | None) -> dict[str, t.Any] | None:
    """Return the evnode.yaml to restore: that of mode single, if the inventory's settings were merged into it."""
    path = join(member.config_dir, member.unit, "single", "evnode.yaml")
    content = read_bytes(path)
    if content is None:
        return saved
    if saved and "content" in saved:
        before = saved["content"]
    else:
        # The operator's file was a symlink, whose target is left unchanged, or did not exist.
        before = Record(ORIGINAL_CONFIG, lambda fields: fields["yaml"]).find(member.state)
        if before is None:
            return saved
    if base64.b64decode(before) == content:
        return saved
    owner = service_account(member.profile, may_be_missing=True)
    attributes = saved if saved and "content" in saved else {"mode": 0o600, "uid": owner.uid, "gid": owner.gid}
    # Tighten the permissions: the original file may have contained no secret.
    mode = attributes["mode"] & ~0o007 if attributes["uid"] == owner.uid else 0o640
    group = attributes["gid"] if attributes["uid"] == owner.uid else owner.gid
    text = base64.b64encode(content).decode()
    return {**attributes, "content": text, "mode": mode, "gid": group, "changed": os.stat(path).st_mtime_ns}


def _with_yaml_rights(member: Member, action: t.Callable[[TrustedPath], _T]) -> _T:
    """Call ``action`` on the node's evnode.yaml, as the account that can change that file."""
    owner = service_account(member.profile, may_be_missing=True)
    return with_rights_for(member.yaml_path, owner, action)


def _is_linked(member: Member) -> bool:
    return _with_yaml_rights(member, read_link) == member.yaml_target


def _describe(path: str) -> str:
    link = read_link(path)
    if link is not None:
        return f"link to {link}\n"
    return "regular file\n" if os.path.exists(path) else ""


def _describe_saved(saved: Mapping[str, t.Any] | None) -> str:
    if saved is None:
        return ""
    return f"link to {saved['link']}\n" if "link" in saved else "regular file\n"


def _text_for_diff(data: bytes) -> str:
    """Return a unit's text for a diff. A unit that the collection did not write is hidden: it may contain secrets."""
    text = data.decode("utf-8", "replace")
    return text if not text or text.startswith(MARK) else "(a unit that is not the collection's)\n"


def _diff(path: str, before: str, after: str) -> dict[str, str]:
    return {"before": before, "after": after, "before_header": path, "after_header": path}
