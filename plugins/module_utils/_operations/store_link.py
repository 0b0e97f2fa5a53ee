# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install the store link on a member, and close it once the running node no longer uses the old path."""

from __future__ import annotations

import json
import os
import re
import typing as t

from .._facts.protections import RERUN, Problem, store_link_problem_path
from .._member import mode as _mode
from .._member.isolated_node import data_in_home
from .._member.store import Store, StoreError, ensure_member_path, member_path, yaml_copy_path
from .._system import systemd
from .._system.as_account import NOBODY, Account, with_rights_for
from .._system.files import FileError, make_dirs, open_regular, read_bytes, remove_files, write_atomic
from .._system.process import run as _run
from .._system.procfs import PROC
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, join, parent

if t.TYPE_CHECKING:
    from collections.abc import Sequence

    from .._member.member import Member
    from .._system.process import Runner


_COMMANDS = ("ExecCondition", "ExecStartPre", "ExecStartPost")
_MAX_SCRIPT_BYTES = 1 << 16


class LinkResult(t.NamedTuple):
    """The changes, and a warning if an old configuration on this host can still open the block store."""

    changes: list[str]
    warnings: list[str]


def link_store(member: Member, *, check: bool = False, run: Runner = _run) -> LinkResult:
    """Install the store link, so that only the cluster's configuration can open the block store; see ``_member.store``.

    If that is impossible the member runs without the link. The reason is returned as a warning, and recorded for
    ``status``.
    """
    changes, problem = _link(member, check, run)
    if not check:
        _record_problem(member, problem)
    if problem is None:
        return LinkResult(changes, [])
    warning = (
        f"{member.name} has no store link, so an old configuration of {member.service} could open the block store: "
        f"{problem.reason}. To fix it, {problem.remedy}"
    )
    return LinkResult(changes, [warning])


def _link(member: Member, check: bool, run: Runner) -> tuple[list[str], Problem | None]:
    store, path = _store(member), member.profile["db_path"]
    problem = _start_command_problem(member, run)
    # With a closed link, that command would fail and the member could not start.
    open_in = _mode.MODES if problem else _modes_using_old_path(member, run)
    if store.is_linked():
        expected = [name for name in _mode.MODES if name == "single" or name in open_in]
        has_to_close = [name for name in store.open_modes() if name not in expected]
        if (has_to_close or problem) and not check:
            store.close(open_in)
        return [f"block old configurations from opening {path}"] if has_to_close else [], problem
    if not problem and store.link_problem():
        problem = Problem(store.link_problem(), f"mount the volume at {os.path.dirname(path)} instead, then {RERUN}")
    problem = problem or (None if check else _application_problem(member))
    if problem:
        return [], problem
    if not check:
        try:
            ensure_member_path(path, store.owner)
            store.link(open_in)
        except StoreError as exc:
            return [], Problem(exc.reason, f"{exc.remedy}, then {RERUN}")
    return [f"restrict {path} to the cluster configuration"], None


def _record_problem(member: Member, problem: Problem | None) -> None:
    path = store_link_problem_path(member.unit, member.state_dir)
    if problem is None:
        remove_files([path])
    else:
        make_dirs(parent(path), mode=0o700)
        write_atomic(path, json.dumps({"reason": problem.reason, "remedy": problem.remedy}).encode(), mode=0o600)


def _start_command_problem(member: Member, run: Runner) -> Problem | None:
    path = member.profile["db_path"]
    account = service_account(member.profile, may_be_missing=True)
    argv = next((argv for argv in _start_commands(member, run) if uses_path(argv, path, account)), None)
    if argv is None:
        return None
    # Without its arguments, which may hold secrets.
    return Problem(
        f"{argv[0]}, which {member.service} runs at each start, uses {path}",
        f"remove that command from the unit, or prefix it with '-' so that it may fail, then {RERUN}",
    )


def _start_commands(member: Member, run: Runner) -> list[list[str]]:
    """Return the commands that have to succeed for the unit to start, without the node's own."""
    properties = systemd.all_properties(member.service, run=run)
    commands = [command for name in _COMMANDS for command in properties.get(name) or []]
    return [argv for _program, argv, may_fail, *_times in commands if not may_fail]


def uses_path(argv: Sequence[str], path: str, account: Account = NOBODY) -> bool:
    """Return whether a command mentions ``path`` in its arguments, or in a script among them."""
    end = r"(?![\w.-])"
    if any(re.search(re.escape(path) + end, word) for word in argv):
        return True
    in_script = re.compile(f"/{re.escape(os.path.basename(path))}{end}".encode())
    return any(in_script.search(with_rights_for(word, account, _read_script)) for word in argv if os.path.isabs(word))


def _read_script(path: TrustedPath) -> bytes:
    """Return the beginning of a script; empty for other files."""
    try:
        with open_regular(path) as file:
            return file.read(_MAX_SCRIPT_BYTES) if file.read(2) == b"#!" else b""
    except (OSError, FileError):
        return b""


def unlink_store(member: Member, *, check: bool = False) -> list[str]:
    """Move the block store back to its path in the operator's configuration."""
    store = _store(member)
    if not check:
        _record_problem(member, None)
        copy = yaml_copy_path(member.profile["home"])
        with_rights_for(copy, store.owner, lambda path: remove_files([path]))
    if not (os.path.islink(store.own) or store.is_linked()):
        return []
    if not check:
        store.unlink()
    return [f"move the block store back to {member.profile['db_path']}"]


def _store(member: Member) -> Store:
    owner = service_account(member.profile, may_be_missing=True)
    return Store(member.profile["db_path"], join(member.config_dir, member.unit), owner)


def _modes_using_old_path(member: Member, run: Runner) -> list[str]:
    """Return the mode of the running node if it was started with the operator's path of the store."""
    mode = _mode.detect(member.config_dir, member.unit, exists=True)
    pid = systemd.read_main_pid(member.service, run=run)
    arguments = (read_bytes(join(PROC, str(pid), "cmdline")) or b"").split(b"\0") if pid else []
    own = member_path(member.profile["db_path"]).encode()
    return [mode] if arguments and not any(argument.endswith(own) for argument in arguments) else []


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
