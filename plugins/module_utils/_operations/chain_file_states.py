# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member_chain_file``."""

from __future__ import annotations

import base64
import contextlib
import gzip
import hashlib

from .._execution_client import chain_file, upgrade
from .._execution_client.loaded_rules import MAX_FILE_BYTES, record_loaded
from .._member import pause
from .._member.member import Member
from .._node.rpc import NodeClient, RpcError
from .._system import systemd
from .._system.as_account import read_file
from .._system.errors import HaError
from .._system.files import write_atomic
from .._types.chain_file import MemberRules
from .state_module import State, StateResult


def compare_rules(member: Member, check: bool) -> StateResult:
    """Return the ``rules`` of the client, None if its unit is unknown."""
    if not member.client:
        return StateResult([], returned={"rules": None})
    if not check:
        systemd.reload_if_changed(member.client.service)  # the unit may name another file
    rules = chain_file.read_rules(member.unit, member.client, member.config_dir)
    try:
        role = NodeClient(member.profile["rpc_address"]).raft_node()
    except RpcError as exc:
        role = None if exc.kind == "refused" else {}  # a slow node may be voting
    found: MemberRules = {
        **rules,
        "is_voting": role is not None,
        "is_leader": bool(role and role.get("is_leader")),
        "has_leftovers": bool(rules["file"] and chain_file.find_leftovers(member, rules["file"])),
    }
    return StateResult([], returned={"rules": found})


def export_file(member: Member, _check: bool, *, chain_sha256: str) -> StateResult:
    """Return the ``content`` of the chain file, compressed and in Base64."""
    file, _rules = chain_file.require_file(member)
    rights = upgrade.read_command(member.client).rights if member.client and not file["fixed_reason"] else None
    content = read_file(rights, file["path"], max_bytes=MAX_FILE_BYTES) if rights else None
    if content is None or hashlib.sha256(content).hexdigest() != chain_sha256:
        raise HaError(f"{file['path']} on {member.name} was changed during this run. Run the playbook again.")
    return StateResult([], returned={"content": base64.b64encode(gzip.compress(content)).decode()})


def stage_file(member: Member, check: bool, *, chain_sha256: str, chain_content: str | None) -> StateResult:
    """Store the upload. The installed file becomes the only one that a revert returns to."""
    content = gzip.decompress(base64.b64decode(chain_content or ""))
    if hashlib.sha256(content).hexdigest() != chain_sha256:
        raise HaError("The chain file was changed during this run. Run the playbook again.")
    if not check and member.client:
        remove_copies(member, check)
        with contextlib.suppress(HaError):  # the record only helps after an interruption
            record_loaded(member.unit, member.client.unit, member.config_dir)
        write_atomic(chain_file.staged_path(member), content, mode=0o600)
    return StateResult([f"write {chain_file.staged_path(member)}"])


def install_file(member: Member, check: bool, *, chain_sha256: str) -> StateResult:
    """Make the client of a node that does not vote load the file. There is no revert: it has the cluster's rules."""
    change = chain_file.plan_change(member, chain_sha256)
    if not change or not member.client:
        return StateResult([])
    if check:
        return StateResult([f"restart {member.client.service}: {change.reason}"])
    upgrade.require_working_flags(member, chain=change.upgrade)
    if change.upgrade:
        change.upgrade.write_staged()
        change.upgrade.swap()
        remove_copies(member, check)
    if systemd.active_state(member.client.service) == "active":
        # A node that runs meanwhile exits, and systemd starts it again.
        systemd.restart(member.client.service)
        pause.start_client(member.client)
    return StateResult([f"update {member.client.service}: {change.reason}"])


def remove_copies(member: Member, check: bool) -> StateResult:
    """Delete the upload and the previous file."""
    file, _rules = chain_file.require_file(member)
    leftovers = chain_file.find_leftovers(member, file)
    if leftovers and not check:
        leftovers.clean()
        leftovers.keep()
    return StateResult([f"delete the copies of {file['path']}"] if leftovers else [])


STATES: dict[str, State] = {
    "compared": compare_rules,
    "exported": export_file,
    "staged": stage_file,
    "installed": install_file,
    "cleaned_up": remove_copies,
}
