# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member_unit``."""

from __future__ import annotations

import os
import typing as t

from .._member import mode as _mode
from .._member.member import Member
from .._member.new_member import directories, directory_refusals, file_refusals
from .._member.unit import install
from .._node.node_key import create, read_peer_id
from .._records.services import update_services
from .._system import bundled_libraries, selinux, systemd
from .._system.accounts import create_account
from .._system.as_account import Account, make_dir, with_rights_for
from .._system.errors import HaError
from .._system.files import find_sha256, make_dirs
from .._system.service_account import service_account
from .._system.trust import exposure
from .._system.trusted_path import join
from .._types.mode import Mode
from .state_module import State, StateResult
from .store_link import link_store
from .unit_changes import describe_switch, reload_systemd


def prepare_host(member: Member, check: bool) -> StateResult:
    """Create the account and the directories of the node."""
    node = member.profile
    home, binary = node["home"], node["binary"]
    directory = os.path.dirname(binary)
    states = create_account(node["user"], str(node["group"]), os.path.dirname(home), check=check)
    owner = service_account(node, may_be_missing=check)
    has_program = _read_checksum(binary, owner) == node["binary_sha256"]
    refused = directory_refusals(node, member.raft_dir, owner) + file_refusals(node, owner, has_binary=has_program)
    if refused:
        raise HaError(". ".join(map(str, refused)))
    for path, mode in directories(node, member.raft_dir).items():
        state = make_dir(owner, path, mode=mode, check=check)
        if state is not None:
            states[path] = state
    if not os.path.isdir(directory):
        states[directory] = "absent"
        if not check:
            # The directory may be in the home, which the account owns by now.
            with_rights_for(
                directory, owner, lambda path: make_dirs(path, mode=0o755, uid=os.geteuid(), gid=os.getegid())
            )
    lines = [f"{item}: {state}" for item, state in sorted(states.items())]
    diff = {
        "before": "\n".join([*lines, ""]),
        "after": "".join(f"{item}: present\n" for item in sorted(states)),
    }
    return StateResult(lines, [diff] if lines else (), {"has_program": has_program})


def install_unit(member: Member, check: bool) -> StateResult:
    """Install the unit, and a joiner's missing node key. Members and the sequencer also get the store link."""
    is_new = member.role == "sequencer" and _mode.current(member.config_dir, member.unit) == Mode.ABSENT
    if is_new and not check:
        _mode.switch(member.config_dir, member.unit, "single")
    outcome = install(member, check=check)
    changes = [f"write {diff['after_header']}" for diff in outcome.diffs] + (["set mode single"] if is_new else [])
    changes += reload_systemd(member, check, outcome.reload)
    results: dict[str, t.Any] = {}
    if member.role == "joiner":
        key, results["peer_id"] = _ensure_node_key(member, check)
        changes += [*key, *_label_binary(member, check)]
    warnings = list(outcome.warnings)
    if member.role == "sequencer" or _mode.current(member.config_dir, member.unit) == Mode.RAFT:
        linked = link_store(member, check=check)
        changes += linked.changes
        warnings += linked.warnings
    changes += update_services(join(member.config_dir, member.unit), check=check, has_outdated_unit=False)
    return StateResult(changes, outcome.diffs, results, warnings)


def run_as_follower(member: Member, check: bool) -> StateResult:
    """Run the node as a full node."""
    change = _mode.switch(member.config_dir, member.unit, "follower", state_dir=member.state_dir, check=check)
    reason = _mode.restart_reason(member.config_dir, member.unit, "follower")
    if reason and not check:
        systemd.restart(member.service)
    return StateResult([*describe_switch(change), *([f"start {member.service}: {reason}"] if reason else [])])


def _ensure_node_key(member: Member, check: bool) -> tuple[list[str], str | None]:
    """Create the node key if it is missing; return the changes and the peer ID."""
    node = member.profile
    if not check:
        bundled_libraries.receive(str(node["binary"]), service_account(node).gid)
    peer_id = read_peer_id(node)
    if peer_id or check:
        return ([] if peer_id else ["generate a node key"]), peer_id
    installed_sha256 = _read_checksum(node["binary"], service_account(node))
    expected_sha256 = node.get("binary_sha256")
    if installed_sha256 != expected_sha256:
        raise HaError(
            f"{node['binary']} was replaced during this run: its SHA-256 is {installed_sha256}, but the sequencer's "
            f"binary has {expected_sha256}. Run the playbook again."
        )
    return ["generate a node key"], create(node)


def _label_binary(member: Member, check: bool) -> list[str]:
    """Let systemd execute the node's binary, and its own dynamic loader if it has one, under SELinux."""
    if not selinux.is_enabled():
        return []
    binary = member.profile["binary"]
    changes = selinux.label_binary(binary, service_account(member.profile, may_be_missing=check), check=check)
    libraries = bundled_libraries.library_dir(binary)
    return changes + (selinux.label_binaries(libraries, check=check) if exposure(libraries, None) is None else [])


def _read_checksum(binary: str, account: Account) -> str | None:
    """Return the SHA-256 of a binary, None if the file is missing."""
    return with_rights_for(binary, account, find_sha256)


STATES: dict[str, State] = {
    "prepared": prepare_host,
    "installed": install_unit,
    "following": run_as_follower,
}
