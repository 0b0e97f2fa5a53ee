# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checksums of the files that decide by which rules a member produces blocks."""

from __future__ import annotations

import os
import time

from .._clients.execution_unit import read_execution_unit
from .._member.member import Member
from .._node.client_flags import LIGHT_CHAIN
from .._system import systemd
from .._system.as_account import Account, with_account
from .._system.errors import HaError
from .._system.files import find_sha256
from .._system.procfs import PROC, is_replaced
from .._system.service_account import service_account
from .._system.trusted_path import join
from .._types.status import CHAIN_FILE, CLIENT_BINARY, NODE_BINARY


def read_checksums(member: Member, *, of_processes: bool = False) -> dict[str, str | None]:
    """A checksum is None if the file is missing, or if a process still runs with its previous content.

    ``of_processes`` returns the checksum of a replaced binary that is still running instead.
    An execution client whose unit is unknown is left out.
    """
    node = _hash_binary(member.profile["binary"], service_account(member.profile), member.service, of_processes)
    if not member.profile.get("execution"):
        return {NODE_BINARY: node}
    try:
        client = read_execution_unit(member, member.client.unit if member.client else "")
    except HaError:
        return {NODE_BINARY: node}
    service = f"{client.unit}.service"
    checksums = {NODE_BINARY: node, CLIENT_BINARY: _hash_binary(client.binary, client.account, service, of_processes)}
    chain = os.path.join(client.working_directory, client.flags.get("chain", ""))
    # A light file differs from the full one that the other members have.
    if LIGHT_CHAIN not in chain and os.path.isfile(chain):
        is_edited = client.pid and os.path.getmtime(chain) > _read_start_time(service)
        checksums[CHAIN_FILE] = None if is_edited else with_account(client.account, chain, find_sha256)
    return checksums


def _hash_binary(path: str, account: Account, service: str, of_process: bool) -> str | None:
    pid = systemd.read_main_pid(service)
    if not is_replaced(pid):
        return with_account(account, path, find_sha256)
    return find_sha256(join(PROC, str(pid), "exe")) if of_process else None


def _read_start_time(service: str) -> float:
    return time.time() - systemd.seconds_since_start(systemd.show(service, [systemd.STARTED]))
