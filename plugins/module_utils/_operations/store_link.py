# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install the store link on a member, and close it once the running node no longer uses the old path."""

from __future__ import annotations

import os
import typing as t

from .._facts.protections import RERUN, STORE_DIRECTORY_PROBLEM, STORE_LINK_PROBLEM, Problem
from .._facts.store_layout import find_reason_for_link
from .._member import disks, store_directory
from .._member import mode as _mode
from .._member.isolated_node import data_in_home
from .._member.store import (
    NESTED,
    Store,
    StoreError,
    has_member_path,
    is_store_directory,
    locate,
    member_path,
    sibling_path,
    yaml_copy_path,
)
from .._member.unit_needs import UnitNeeds, read_unit_needs, uses_path
from .._records.store import Record
from .._services import directories, mounts
from .._system import systemd
from .._system.as_account import with_rights_for
from .._system.files import read_bytes, remove_files
from .._system.process import run as _run
from .._system.procfs import EXACT, read_argv
from .._system.service_account import service_account
from .._system.service_names import GUARD, service_unit
from .._system.trusted_path import join
from .._types.mode import Mode

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.process import Runner


class LinkResult(t.NamedTuple):
    """The changes, and a warning if an old configuration on this host can still open the block store."""

    changes: list[str]
    warnings: list[str]


def link_store(member: Member, *, check: bool = False, run: Runner = _run) -> LinkResult:
    """Install the store link, so that only the cluster's configuration can open the block store; see ``_member.store``.

    If that is impossible the member runs without the link. The reason is returned as a warning, and recorded for
    ``status``.
    """
    unit = read_unit_needs(member.service, run)
    changes, problem = _link(member, unit, check, run)
    if not check:
        _record_problem(STORE_LINK_PROBLEM, member, problem)
    warnings = []
    if problem:
        warnings.append(
            f"{member.name} has no store link, so an old configuration of {member.service} could open the block "
            f"store: {problem.reason}. To fix it, {problem.remedy}"
        )
    moves, reason = _arrange(member, unit, check, run)
    if not check:
        _record_problem(STORE_DIRECTORY_PROBLEM, member, reason)
    return LinkResult([*changes, *moves], warnings)


def _arrange(member: Member, unit: UnitNeeds, check: bool, run: Runner) -> tuple[list[str], Problem | None]:
    """Make the store link a store directory if this host can have one, and the reverse if it no longer can."""
    store = _store(member)
    if not store.is_linked():
        return [], None
    save_sibling = f"add {store.own} to your backup jobs"
    try:
        if reason := find_reason_for_link(store.db_path, unit, store.owner):
            is_due, convert, target = is_store_directory(store.db_path), store_directory.remove, store.own
        else:
            is_due, convert = _is_directory_due(member, store, run), store_directory.install
            target = f"{store.db_path}/{NESTED}, and link its databases"
        if is_due and not check:
            convert(store)
            _follow_store(member, run)
    except StoreError as exc:
        return [], Problem(exc.reason, f"{save_sibling}. Or {exc.remedy}, then {RERUN}")
    return [f"move the block store to {target}"] if is_due else [], Problem(reason, save_sibling) if reason else None


def _follow_store(member: Member, run: Runner) -> None:
    """Update the records of the store's path, if this host has them."""
    if os.path.exists(disks.record_path(member.unit, member.config_dir)):
        found = directories.find(member)
        directories.install(member, found, check=False)
        mounts.install(member.unit, found, check=False, run=run)


def _is_directory_due(member: Member, store: Store, run: Runner) -> bool:
    if is_store_directory(store.db_path):
        return not store_directory.is_complete(store)
    is_movable = locate(store.db_path) == store.own and store_directory.has_databases(store)
    return is_movable and not _is_sibling_in_use(member, store, run)


def _is_sibling_in_use(member: Member, store: Store, run: Runner) -> bool:
    """Return whether the node or the guard opens the store at the path that a store directory removes."""
    paths = [join(store.config_dir, mode, "args.env") for mode in _mode.MODES]
    paths.append(join(member.unit_dir, service_unit(GUARD, member.unit)))
    texts = [*_read_node_arguments(member, run), *(os.fsdecode(read_bytes(path) or b"") for path in paths)]
    return any(store.own in text for text in texts)


def _link(member: Member, unit: UnitNeeds, check: bool, run: Runner) -> tuple[list[str], Problem | None]:
    store, path = _store(member), member.profile["db_path"]
    problem = _start_command_problem(member, unit)
    # With a closed link, that command would fail and the member could not start.
    open_in = _mode.MODES if problem else _modes_using_old_path(member, run)
    if store.is_linked():
        expected = [name for name in _mode.MODES if name == "single" or name in open_in]
        has_to_close = [name for name in store.open_modes() if name not in expected]
        changes = [f"block old configurations from opening {path}"] if has_to_close else []
        changes += [] if has_member_path(path) else [f"link {member_path(path)} to the block store"]
        if not check:
            store.close(open_in if has_to_close or problem else store.open_modes())
        return changes, problem
    if not problem and store.link_problem():
        problem = Problem(store.link_problem(), f"mount the volume at {os.path.dirname(path)} instead, then {RERUN}")
    problem = problem or _secret_problem(member) or (None if check else _application_problem(member))
    if problem:
        return [], problem
    if not check:
        try:
            store.link(open_in)
        except StoreError as exc:
            return [], Problem(exc.reason, f"{exc.remedy}, then {RERUN}")
    return [f"restrict {path} to the cluster configuration"], None


def _record_problem(record: Record[Problem], member: Member, problem: Problem | None) -> None:
    if problem is None:
        record.remove(member.state)
    else:
        record.write(member.state, problem)


def _start_command_problem(member: Member, unit: UnitNeeds) -> Problem | None:
    path = member.profile["db_path"]
    account = service_account(member.profile, may_be_missing=True)
    argv = next((argv for argv in unit.commands if uses_path(argv, path, account)), None)
    if argv is None:
        return None
    # Without its arguments, which may hold secrets.
    return Problem(
        f"{argv[0]}, which {member.service} runs at each start, uses {path}",
        f"remove that command from the unit, or prefix it with '-' so that it may fail, then {RERUN}",
    )


def _secret_problem(member: Member) -> Problem | None:
    """The link would cut a member off from such a file."""
    node, store = member.profile, member.profile["db_path"]
    files = [(node.get("signer") or {}).get("path"), node.get("passphrase_file"), node.get("jwt_file")]
    files += [path.removeprefix("-") for path in node.get("environment_files") or ()]
    inside = next((path for path in files if path and path.startswith(f"{store}/")), None)
    remedy = f"roll back, move that file out of {store}, and migrate again"
    return Problem(f"the node reads {inside}, which is inside the block store", remedy) if inside else None


def unlink_store(member: Member, *, check: bool = False) -> list[str]:
    """Move the block store back to its path in the operator's configuration."""
    store = _store(member)
    if not check:
        for record in (STORE_LINK_PROBLEM, STORE_DIRECTORY_PROBLEM):
            record.remove(member.state)
        copy = yaml_copy_path(member.profile["home"])
        with_rights_for(copy, store.owner, lambda path: remove_files([path]))
    if not (os.path.islink(store.own) or os.path.islink(member_path(store.db_path)) or store.is_linked()):
        return []
    if not check:
        store_directory.remove(store)
        store.unlink()
    return [f"move the block store back to {member.profile['db_path']}"]


def _store(member: Member) -> Store:
    owner = service_account(member.profile, may_be_missing=True)
    return Store(member.profile["db_path"], join(member.config_dir, member.unit), owner)


def _modes_using_old_path(member: Member, run: Runner) -> list[str]:
    """Return the node's mode if it was started with the operator's path of the store, or would be."""
    mode, path = _mode.detect(member.config_dir, member.unit, exists=True), member.profile["db_path"]
    own = (member_path(path), sibling_path(path))
    if arguments := _read_node_arguments(member, run):
        return [] if any(argument.endswith(own) for argument in arguments) else [mode]
    configured = read_bytes(join(member.config_dir, member.unit, Mode.RAFT, "args.env")) if mode == Mode.RAFT else None
    return [mode] if configured and b"--evnode.db_path=" not in configured else []


def _read_node_arguments(member: Member, run: Runner) -> list[str]:
    return read_argv(systemd.read_main_pid(member.service, run=run), errors=EXACT)


def _application_problem(member: Member) -> Problem | None:
    """Return why the link would keep the application from its own data, or None if it would not."""
    home, store = member.profile["home"], f"{member.profile['db_path']}/"
    owner = service_account(member.profile)
    for name in data_in_home(member, owner):
        path = f"{os.path.join(home, name)}/"
        if path.startswith(store) or store.startswith(path):
            return Problem(
                f"the application keeps its own data in {path.rstrip('/')}, regardless of db_path",
                f"configure the application to keep that data outside {member.profile['db_path']}, if it can",
            )
    return None
