# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a member's node can start again, before it is stopped for a restart."""

from __future__ import annotations

import ipaddress
import os
import typing as t
from collections.abc import Iterator

from .._system.errors import HaError
from .._system.ip_stack import list_local_addresses
from .._system.playbook import playbook_command
from .._system.process import run as _run
from .._system.service_account import service_account
from . import disks, start_check
from . import mode as _mode
from .start_files import find_file_problems
from .store import locate

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .member import Member


class NotReadyError(HaError):
    """The node would fail to start on this host."""


def require_ready(member: Member, *, run: Runner = _run) -> None:
    """Raise NotReadyError with every reason for which this member's node could not start."""
    problems = list(_find_problems(member, run))
    if problems:
        raise NotReadyError(
            f"{member.name} was not restarted, because its node would fail to start: {'; '.join(problems)}"
        )


def list_start_files(member: Member) -> dict[str, tuple[str, int]]:
    """Return by its description each path that the node needs to start, with the ``os.access`` mode."""
    node = member.profile
    files = {
        "the binary": (node["binary"], os.X_OK),
        "the signing key": ((node.get("signer") or {}).get("path"), os.R_OK),
        "the passphrase": (node.get("passphrase_file"), os.R_OK),
        "the JWT secret": (node.get("jwt_file"), os.R_OK),
        "the genesis": (f"{node['home']}/config/genesis.json", os.R_OK),
        "the node key": (f"{node['home']}/config/node_key.json", os.R_OK),
        "the block store": (locate(str(node["db_path"])), os.R_OK | os.W_OK | os.X_OK),
        "the Raft directory": (member.raft_dir, os.R_OK | os.W_OK | os.X_OK),
    }
    return {name: (str(path), right) for name, (path, right) in files.items() if path}


def _find_problems(member: Member, run: Runner) -> Iterator[str]:
    owner = service_account(member.profile, run=run)
    missing = _mode.missing_files(member.config_dir, member.unit, "raft")
    for path in missing:
        yield f"{path} is missing. Run {playbook_command('repair')} to restore it"
    if not missing and (refusal := start_check.find_refusal(member.unit, owner, member.raft_dir, member.config_dir)):
        yield f"it has {refusal['found']}. See {start_check.MANUAL}"
    if full_disk := disks.find_start_problem(member.unit, member.config_dir):
        yield f"it has {full_disk}"
    for problem in find_file_problems(list_start_files(member), owner):
        yield f"{problem['found']}. {problem['remedy']}"
    address, addresses = ipaddress.ip_address(member.me["address"]), list_local_addresses(run)
    if addresses and address not in addresses:
        yield (
            f"this host does not have the address {address} of {member.name}. Correct the inventory or the host's "
            "network configuration"
        )
