# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stop a member and move its block store and Raft directory aside, so that it can sync the chain again."""

from __future__ import annotations

import os
import typing as t

from .._member import incomplete_copy, mode
from .._member.isolated_node import data_in_home
from .._member.store import is_nested, member_target, sibling_path
from .._node.rpc import NodeClient, is_leader
from .._records.rebuild import REBUILD, Rebuild
from .._system import disk, files, journal, systemd
from .._system.as_account import with_account
from .._system.errors import HaError
from .._system.files import has_entries
from .._system.playbook import playbook_command
from .._system.process import run as _run
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, join, parent, resolve, with_suffix
from .._types.mode import Mode

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.as_account import Account
    from .._system.process import Runner

# Exists from before the member leaves Raft mode until all of its data has been moved.
_MARKER = "rebuilding"
_SIZE_TIMEOUT_S = 600


class RebuildError(HaError):
    """The member's data cannot be moved aside."""


class MoveResult(t.NamedTuple):
    """``moved``: the new path of each directory, by its old one. ``is_empty``: whether the sync has yet to begin."""

    moved: dict[str, str]
    is_empty: bool


def move_data_aside(
    member: Member, *, check: bool = False, run: Runner = _run, client: NodeClient | None = None
) -> MoveResult:
    """Leave the member stopped, in the mode of a full node, with an empty block store and Raft directory.

    A member whose data was moved by an interrupted run keeps what it has synced since.
    """
    owner, marker = service_account(member.profile), join(member.state, _MARKER)
    db_path = member.profile["db_path"]
    store = member_target(db_path)
    # In a store directory, the old copy would be in every archive.
    names = {store: os.path.basename(sibling_path(db_path))} if is_nested(db_path) and not os.path.islink(store) else {}
    if mode.current(member.config_dir, member.unit) != Mode.RAFT and not os.path.exists(marker):
        is_empty = bool(incomplete_copy.list_directories(member.state)) or not with_account(owner, store, has_entries)
        if is_empty and not check:
            systemd.stop(member.service, run=run)
        return MoveResult({}, is_empty)
    # The Raft log goes first: without it, no run switches the member back to Raft mode.
    directories = (member.raft_dir, store)
    suffix = f".before-rebuild-{member.run}"
    _require_movable(member, owner, directories, check)
    if is_leader(client or NodeClient(member.profile["rpc_address"])):
        raise RebuildError(f"{member.name} has just become the leader. Nothing was changed. Run the command again.")
    if check:
        return MoveResult({path: _aside(TrustedPath(path), names.get(path), suffix) for path in directories}, True)
    journal.append(member.journal, member.run, "emptying", {"suffix": suffix})
    REBUILD.write(member.state, Rebuild(member.run))
    files.write_atomic(marker, b"", mode=0o600)
    # Disabled too: after a reboot, a node without blocks would roll its execution client back to genesis.
    systemd.disable(member.service, run=run)
    # Before any data moves: in Raft mode, a node with an empty log would vote for any candidate.
    mode.switch(member.config_dir, member.unit, "follower")
    moved: dict[str, str] = {}
    for directory in directories:
        moved.update(with_account(owner, directory, lambda path: _replace_with_empty(path, names.get(path), suffix)))
    files.remove_files([marker])
    files.fsync_dir(parent(marker))
    systemd.daemon_reload(run=run)
    journal.append(member.journal, member.run, "emptied", {"moved": moved})
    return MoveResult(moved, True)


def _require_movable(member: Member, owner: Account, directories: t.Sequence[str], check: bool) -> None:
    problems = [with_account(owner, path, _find_move_problem, limit=_SIZE_TIMEOUT_S) for path in directories]
    problems += [
        f"{path} is missing. Run {playbook_command('repair')} to restore it"
        for name in ("follower", "raft")
        for path in mode.missing_files(member.config_dir, member.unit, name)
    ]
    # Finding this out may run the binary once, in a temporary home.
    if not check and not any(problems) and (names := data_in_home(member, owner)):
        problems.append(
            f"the application keeps data outside the block store ({', '.join(names)} in {member.profile['home']}). "
            "Wipe the host and replace it with evnode_wiped instead"
        )
    if any(problems):
        raise RebuildError(f"Cannot rebuild {member.name}: {'; '.join(filter(None, problems))}. Nothing was changed.")


def _find_move_problem(path: TrustedPath) -> str | None:
    """Return why a directory cannot be moved aside and filled again, with the remedy."""
    directory = os.path.realpath(path)
    parent_dir = os.path.dirname(directory)
    if os.path.ismount(directory):
        return f"{directory} is a mount point, which cannot be renamed. Replace the host with evnode_wiped instead"
    if not os.access(parent_dir, os.W_OK | os.X_OK):
        return f"the node's account cannot rename {directory}. Let it write to {parent_dir}"
    needed, free = disk.allocated_bytes(directory) or 0, disk.free_bytes(parent_dir)
    if free is not None and free < needed:
        return (
            f"a second copy of {directory} needs {needed >> 20} MiB, but only {free >> 20} MiB are free. Free up disk "
            "space"
        )
    return None


def _aside(directory: TrustedPath, name: str | None, suffix: str) -> TrustedPath:
    """Return where a directory goes: next to itself, or with ``name`` next to its parent."""
    return with_suffix(join(parent(parent(directory)), name) if name else directory, suffix)


def _replace_with_empty(path: TrustedPath, name: str | None, suffix: str) -> dict[str, str]:
    """Rename the directory that a path leads to, unless it is empty, and create a new one in its place."""
    directory = resolve(path)
    aside = _aside(directory, name, suffix)
    moved = {str(directory): str(aside)} if has_entries(directory) else {}
    if moved:
        files.rename(directory, aside)
    files.make_dirs(directory, mode=0o700, uid=os.geteuid(), gid=os.getegid())
    files.fsync_dir(parent(directory))
    return moved
