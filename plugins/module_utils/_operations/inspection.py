# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out, without a change, what an earlier run has left unfinished on a member, and which secrets it has."""

from __future__ import annotations

import hashlib
import hmac
import os
import typing as t
from pathlib import Path

from .._facts.protections import STORE_LINK_PROBLEM
from .._handover.settings import busy
from .._member import file_pair
from .._member.incomplete_copy import CLEANUP, list_directories
from .._member.member import Member
from .._member.mode import restart_reason
from .._node.execution import normalize_jwt_secret
from .._node.rpc import NodeClient
from .._system import tools
from .._system.as_account import read_file
from .._system.nftables import intake_table
from .._system.paths import fence_path, lock_path
from .._system.process import Runner
from .._system.process import run as _run
from .._system.service_account import service_account
from .._types.mode import Mode
from .._upgrade.formats import FORMAT, read_format
from . import rotate_passphrase


def read_checksums(member: Member, run_key: bytes) -> dict[str, t.Any]:
    """Return keyed checksums, which can be compared within this run and reveal nothing about a weak secret."""
    profile, account = member.profile, service_account(member.profile)
    passphrase_file, jwt_file = profile.get("passphrase_file"), profile.get("jwt_file")
    has_key = bool(passphrase_file) and profile["signer"]["type"] == "file"
    passphrase = read_file(account, passphrase_file) if passphrase_file and has_key else None
    jwt = read_file(account, jwt_file) if jwt_file else None
    secrets = {"passphrase": (passphrase or b"").strip(), "jwt": normalize_jwt_secret(jwt or b"")}
    return {
        "checksums": {name: hmac.new(run_key, value, hashlib.sha256).hexdigest() for name, value in secrets.items()},
        "interrupted": has_key and file_pair.is_interrupted(rotate_passphrase.pair_paths(member), account),
    }


def find_leftovers(member: Member, *, run: Runner = _run) -> list[str]:
    """Return what only a run with the lock may finish or remove."""
    closed_ports = ["nft", "list", "table", "inet", intake_table(member.unit)]
    found = {
        "a run lock": os.path.exists(lock_path(member.unit, member.run_dir)),
        "an upgrade of the records": read_format(member.unit) < FORMAT,
        "a handover": busy(member.state),
        "a fence": os.path.exists(fence_path(member.unit, member.run_dir)),
        "a copy": list_directories(member.state) or any(Path(member.state).glob(f"*{CLEANUP}")),
        "closed client ports": tools.find("nft") and run(closed_ports).rc == 0,
        "a missing store link": os.path.exists(STORE_LINK_PROBLEM.path(member.state)),
    }
    return [leftover for leftover, is_there in found.items() if is_there]


def find_due_restart(member: Member) -> list[str]:
    """Return why a run without tags would restart the node. It never restarts the leader."""
    reason = restart_reason(member.config_dir, member.unit, Mode.RAFT)
    is_leader = (NodeClient(member.profile["rpc_address"]).raft_node() or {}).get("is_leader")
    return [reason] if reason and not is_leader else []
