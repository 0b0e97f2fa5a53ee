# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove the rest of the collection from a host after a rollback, without touching a running node."""

from __future__ import annotations

import os
import typing as t

from .._adopt import record as adoption
from .._clients import peering, proxy
from .._member.member import Member
from .._member.raft_record import STATE_DIRECTORIES, state_directory
from .._member.store import is_store_directory
from .._proxy.client_proxy import proxy_user
from .._services import member_services
from .._system import files, systemd
from .._system.accounts import remove_account
from .._system.as_account import Account, with_account
from .._system.errors import HaError, printable
from .._system.paths import PROXY_DIR
from .._system.process import run
from .._system.service_account import service_account
from .._system.service_names import watch_user
from .._system.trusted_path import TrustedPath, join, parent
from .firewall_states import open_raft_port

if t.TYPE_CHECKING:
    from .._types.profile import MemberProfile

_MAX_LINKS = 40  # as the kernel


def require_own_start(member: Member) -> None:
    """Raise HaError if the sequencer's node needs anything that ``uninstall`` removes."""
    adopted = adoption.load(adoption.record_directory(member.state_dir, member.unit))
    if adopted and adopted.phase != adoption.RETURNED:
        raise HaError(
            f"Cannot uninstall: the adopt playbook has written {member.service}, so you have no unit of your own. "
            "To run the sequencer as before, see docs/migrate/docker.md. Nothing was changed."
        )
    db_path = member.profile["db_path"]
    if is_store_directory(db_path):
        raise HaError(
            f"Cannot uninstall: {db_path} contains links that would break. Run the rollback playbook again. Nothing "
            "was changed."
        )
    _refuse_links(member, service_account(member.profile), [db_path, member.yaml_path])
    unit_text = run(["systemctl", "cat", "--", member.service]).stdout
    for directory in _list_removed(member):
        if f"{directory}/" in unit_text:
            raise HaError(
                f"Cannot uninstall: {member.service} or one of its drop-ins uses {directory}, which would be removed. "
                f"Find the line with 'systemctl cat {member.service}', and remove it. Nothing was changed."
            )


def _list_removed(member: Member) -> list[TrustedPath]:
    return [join(member.config_dir, member.unit), join(PROXY_DIR, member.unit)]


def _refuse_links(member: Member, owner: Account, paths: t.Iterable[str]) -> None:
    for path in paths:
        for target in with_account(owner, path, _follow_links):
            if any(os.path.commonpath([target, directory]) == directory for directory in _list_removed(member)):
                raise HaError(
                    f"Cannot uninstall: {path} is a link to {printable(target)}, which would be removed. Run the "
                    "rollback playbook again, or replace that link with what it leads to. Nothing was changed."
                )


def _follow_links(path: TrustedPath) -> list[str]:
    """Return every target on the way from this path to its file. A link that is removed breaks the whole chain."""
    targets = [str(path)]
    while os.path.islink(targets[-1]) and len(targets) <= _MAX_LINKS:
        targets.append(os.path.normpath(os.path.join(os.path.dirname(targets[-1]), os.readlink(targets[-1]))))
    return [*targets[1:], os.path.realpath(path)]


def uninstall(member: Member, *, check: bool) -> list[str]:
    """Return the changes. The state directory stays, because the next cluster must not reuse a cluster's number."""
    changes = _remove_services(member, check=check)
    if not check:
        _remove_empty_raft_dirs(member)
    return changes


def uninstall_without_unit(unit: str, *, check: bool) -> list[str]:
    """Uninstall from a host whose adoption is undone, or from a removed joiner, and return the changes."""
    if systemd.show(f"{unit}.service", ["LoadState"]).get("LoadState") != "not-found":
        raise HaError(f"Cannot uninstall: {unit}.service exists again. Run the playbook again. Nothing was changed.")
    # Without a node, the name of its unit is all that identifies the services.
    member = Member(t.cast("MemberProfile", {"unit": unit}), {}, "", role="sequencer")
    if undone := adoption.load(adoption.record_directory(member.state_dir, unit)):
        paths = [os.path.join(undone.home.before, name) for name in (undone.store, "config/evnode.yaml")]
        _refuse_links(member, Account(undone.old.uid, undone.old.gid, undone.old.groups), paths)
    # A migration that ended before its cutover has left these.
    changes = list(open_raft_port(member, check).changes)
    if os.path.exists(member.last_drop_in):
        changes.append(f"remove {member.last_drop_in}")
        if not check:
            files.remove_files([member.last_drop_in])
            files.remove_empty_dir(parent(member.last_drop_in))
    return [*changes, *_remove_services(member, check=check)]


def _remove_services(member: Member, *, check: bool) -> list[str]:
    # The proxy first, because it needs the watch service.
    changes = proxy.remove(member, check=check)
    changes += member_services.remove(member, check=check)
    changes += peering.remove(member, check=check)
    watch_state = state_directory(member.unit)
    link = join(STATE_DIRECTORIES, watch_state)
    for path in (link, join(STATE_DIRECTORIES, "private", watch_state), join(member.config_dir, member.unit)):
        if os.path.lexists(path):
            changes.append(f"remove {path}")
            if not check:
                files.remove_path(path)
    if not check:
        files.remove_empty_dir(member.config_dir)
    for user in (proxy_user(member.unit), watch_user(member.unit)):
        changes += [f"remove the account {user}"] if remove_account(user, check=check) else []
    return changes


def _remove_empty_raft_dirs(member: Member) -> None:
    """``member.cluster`` is the next cluster. The directory of each but the first ends with its number."""
    number, owner = member.cluster["number"], service_account(member.profile, may_be_missing=True)
    first = member.raft_dir.removesuffix(f"-{number}")
    for path in (first, *(f"{first}-{each}" for each in range(2, number + 1))):
        with_account(owner, path, files.remove_empty_dir)
