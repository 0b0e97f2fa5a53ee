# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the files that were deleted, replaced or made unreadable since a member's node has read them."""

from __future__ import annotations

import os
import re
import typing as t
from collections.abc import Iterator, Mapping

from .._member.member import Member
from .._member.readiness import list_start_files
from .._member.start_files import COPY_FILE, RESTORE_NODE_KEY, RESTORE_RAFT_STATE, find_file_problems
from .._node import flags
from .._node.execution import ExecutionClient, ExecutionError, UnauthorizedError
from .._node.signer import Signer, SignerError, address_of, verify_passphrase
from .._system.as_account import Account, read_file, with_account
from .._system.as_user import AsUserError
from .._system.files import read_bytes
from .._system.procfs import is_replaced, list_deleted_files
from .._system.trusted_path import TrustedPath
from .._types.readings import AccountFacts, Genesis
from .._types.start import StartProblem, Subject
from . import discovery, node_files, unit_command, wrapper

if t.TYPE_CHECKING:
    from .._types.profile import MemberProfile

_JWT_SECRET = re.compile(r"\s*(0x)?[0-9a-fA-F]+\s*")


class RunningNode(t.NamedTuple):
    """``argv``: the command of its next start. ``chain_id`` and ``proposer``: as the running node reports them."""

    argv: t.Sequence[str]
    working_directory: str
    account: AccountFacts
    pid: int
    started_at: float
    chain_id: str | None
    proposer: str | None

    @property
    def line(self) -> flags.CommandLine:
        return flags.parse(self.argv[1:])

    @property
    def rights(self) -> Account:
        return unit_command.rights_of(self.account)


def problem(subject: Subject, found: str, remedy: str, command: str | None = None) -> StartProblem:
    return {"subject": subject, "found": found, "remedy": remedy, "command": command}


def list_files(node: RunningNode) -> dict[str, tuple[str, int]]:
    """Return ``list_start_files`` for a member's command line, which has all the paths."""
    line = node.line

    def absolute(path: str | None) -> str:
        return os.path.join(node.working_directory, path) if path else ""

    signer_dir = line.flags.get("signer.signer_path")
    # evnode.yaml may select a KMS signer, which has no passphrase.
    is_file_signer = line.flags.get("signer.signer_type", "file") == "file" and flags.PASSPHRASE_FLAG in line.flags
    has_key_file = signer_dir and is_file_signer
    profile = {
        "binary": unit_command.which(node.argv[0]),
        "home": line.home,
        "db_path": os.path.join(line.home or "", line.flags.get("db_path", "data")),
        "signer": {"path": absolute(f"{signer_dir}/signer.json") if has_key_file else None},
        "passphrase_file": absolute(line.flags.get(flags.PASSPHRASE_FLAG)),
        "jwt_file": absolute(flags.application_value(line.application, flags.JWT_FLAGS)),
    }
    raft_dir = absolute(line.flags.get("raft.raft_dir"))
    return list_start_files(Member(t.cast("MemberProfile", profile), {"raft_dir": raft_dir}, ""))


def check_files(node: RunningNode, host: discovery.Host) -> tuple[list[StartProblem], Genesis | None]:
    """Return the problems, and the genesis if it has none. Contents are tested only if every file can be read."""
    files = list_files(node)
    if problems := list(find_file_problems(files, node.rights)):
        return problems, None
    paths = {name: path for name, (path, _right) in files.items()}
    raft_dir = paths.get("the Raft directory")
    # The names of Raft's files are left open, because another version of the node may change them.
    if raft_dir and os.path.realpath(raft_dir) in map(os.path.dirname, list_deleted_files(node.pid, host.proc)):
        problems.append(problem("node", f"its Raft state in {raft_dir} was deleted or replaced", RESTORE_RAFT_STATE))
    genesis = node_files.parse_genesis(read_file(node.rights, paths["the genesis"]))
    if not genesis or not genesis["chain_id"] or node.chain_id not in (None, genesis["chain_id"]):
        problems.append(problem("node", f"{paths['the genesis']} is not the genesis of this chain", COPY_FILE))
        genesis = None
    if not node_files.read_peer_id(paths["the node key"], node.rights):
        problems.append(problem("node", f"{paths['the node key']} does not contain a node key", RESTORE_NODE_KEY))
    # The signing key is tested with the binary.
    problems += list(_check_binary(node, paths["the binary"], host)) or _check_signer(node, paths, host)
    problems += _check_jwt_secret(node, paths.get("the JWT secret"))
    return problems, genesis


def _has_changed(node: RunningNode, path: str) -> bool:
    """ctime, because cp -p and package managers keep an old mtime."""
    return max(os.stat(path).st_ctime, os.lstat(path).st_ctime) > node.started_at


def _check_binary(node: RunningNode, binary: str, host: discovery.Host) -> Iterator[StartProblem]:
    # A start script may ignore --help, and start a second node.
    if not is_replaced(node.pid, host.proc) or wrapper.is_script(binary, node.rights):
        return
    if "raft.enable" not in (node_files.read_setting_types({**node.account, "binary": binary}, host.run_as) or ()):
        found = f"{binary} was replaced by a file that does not run, or has no Raft settings"
        yield problem("binary", found, COPY_FILE)


def _check_signer(node: RunningNode, paths: Mapping[str, str], host: discovery.Host) -> Iterator[StartProblem]:
    key, passphrase = paths.get("the signing key"), paths.get("the passphrase")
    if not key:
        return
    try:
        is_proposer = node.proposer in (None, address_of(read_file(node.rights, key), key))
    except SignerError:
        is_proposer = False
    if not is_proposer:
        yield problem("node", f"{key} is not the signing key of this chain", COPY_FILE)
    # A decryption takes long, and the running node has proved the files that it started with.
    elif passphrase and (_has_changed(node, key) or _has_changed(node, passphrase)):
        binary = paths["the binary"]
        if wrapper.is_script(binary, node.rights):
            return
        try:
            verify_passphrase(
                Signer(binary, key, passphrase, node.account["user"], rights=node.rights), run=host.run_as
            )
        except SignerError:
            remedy = "Copy both files from another member, with their owner and mode"
            yield problem("node", f"the passphrase in {passphrase} does not decrypt {key}", remedy)
        except AsUserError:
            return  # a timeout on a busy host proves nothing


def _check_jwt_secret(node: RunningNode, path: str | None) -> Iterator[StartProblem]:
    url = (flags.execution_client(node.line.application) or {}).get("engine_url")
    if not path or not url or not _has_changed(node, path):
        return
    if with_account(node.rights, path, lambda trusted_path: _is_rejected(url, trusted_path)):
        remedy = "Put back the secret that the execution client runs with. The other members have it too"
        yield problem("jwt", f"its execution client rejects the JWT secret in {path}", remedy)


def _is_rejected(engine_url: str, path: TrustedPath) -> bool:
    secret = (read_bytes(path) or b"").decode("ascii", "replace")
    if not _JWT_SECRET.fullmatch(secret):
        return True
    try:
        ExecutionClient(engine_url, jwt_secret=secret).block(None)
    except ExecutionError as exc:
        return isinstance(exc, UnauthorizedError)  # a client that is down has a finding of its own
    return False
