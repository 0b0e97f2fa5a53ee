# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace the JWT secret of one member, while its node and its execution client are both stopped."""

from __future__ import annotations

import contextlib
import functools
import os
import re
import typing as t
from collections.abc import Sequence

from .._facts import client_unit, unit_command
from .._member import pause
from .._member.file_pair import Ownership, ownership_after_write
from .._member.member import Client, Member
from .._node.client_flags import JWT_FLAG, parse_flags
from .._node.execution import ExecutionClient, ExecutionError, normalize_jwt_secret
from .._node.rpc import NodeClient, RpcError
from .._system import journal, systemd
from .._system.as_account import Account, named, read_file, with_account
from .._system.errors import HaError
from .._system.files import read_link
from .._system.process import Runner
from .._system.process import run as _run
from .._system.service_account import service_account
from .._system.trust import exposure
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from . import restart
from .secret_origin import refuse_secret_in_environment

_RESTART_TIMER_S = 180  # a timer on the host starts client and node if this process dies
_ENGINE_TIMEOUT_S = 15.0  # the Engine API may start listening after the client's other port
_SECRET = re.compile(rb"[0-9a-f]{64}")


class JwtError(HaError):
    """The JWT secret cannot be rotated on this member."""


class JwtFile(t.NamedTuple):
    """A file with the secret, its current content, and the account that replaces it."""

    path: str
    content: bytes
    writer: Account
    ownership: Ownership

    def write(self, content: bytes) -> None:
        with_account(self.writer, self.path, functools.partial(self.ownership.write, content))


def rotate(
    member: Member,
    secret: bytes,
    *,
    timeout: float,
    check: bool = False,
    run: Runner = _run,
    clock: Clock = SYSTEM_CLOCK,
) -> list[str]:
    """Write the secret for client and node, restart both, and wait until the member is in sync; return the changes."""
    client = member.client
    if client is None:
        raise JwtError("The execution client's unit is unknown. Set evnode_execution_service")
    path = member.profile["jwt_file"]
    if path is None:
        raise JwtError(f"{member.service} reads its JWT secret from no file, so there is none to replace")
    files = inspect_files([(path, service_account(member.profile, run=run)), client_file(client)])
    outdated = [file for file in files if normalize_jwt_secret(file.content) != normalize_jwt_secret(secret)]
    if not outdated and _find_rejection(member, secret) is None:
        return []
    for file in outdated:
        for service in (member.service, client.service):
            refuse_secret_in_environment(service, file.content, "JWT secret", run=run)
    changes = [*(f"write {file.path}" for file in outdated), f"restart {client.service} and {member.service}"]
    if check:
        return changes

    node = NodeClient(member.profile["rpc_address"])
    role = None
    with contextlib.suppress(RpcError):
        role = node.raft_node()
    # A node without a Raft role does not count for the quorum, and its restart may repair an interrupted rotation.
    indexes = restart.wait_for_peers_in_sync(member, (), clock) if role else restart.read_peer_indexes(member, ())
    journal.append(member.journal, member.run, "settling", {"reason": "new JWT secret", "level_peers": len(indexes)})
    with contextlib.ExitStack() as stack:
        if role and role.get("is_leader"):
            stack.enter_context(restart.step_down(member, None, node, run, clock, stops_client=True))
        restart_with(member, client, outdated, secret, run, clock)
        target_index = max(indexes, default=0)
        height, seconds = restart.wait_until_caught_up(member, target_index, node, run, clock, timeout=timeout)
    journal.append(member.journal, member.run, "settled", {"height": height, "seconds": round(seconds, 3)})
    return changes


def client_file(client: Client) -> tuple[str, Account]:
    """Return the file from which the client reads the secret, and the client's account."""
    raw, _root = client_unit.read_unit(client.unit)
    if raw["properties"].get("LoadState") != "loaded":
        raise JwtError(f"evnode_execution_service names {client.service}, but there is no such unit. Correct it")
    path, path_by_root = (
        next((flag.value for flag in reversed(parse_flags(raw[key])) if flag.name == JWT_FLAG), None)
        for key in ("arguments", "arguments_by_root")
    )
    if path != path_by_root:
        raise JwtError(
            f"{client.service} takes --{JWT_FLAG} from a file that accounts other than root can write. Put the flag "
            "into ExecStart= of the unit"
        )
    if path is None:
        described = client_unit.describe(client.unit, raw)
        path = os.path.join(described.root, "jwtsecret" if described.kind == "geth" else "jwt.hex")
    return client_unit.resolve_path(client.unit, raw, JWT_FLAG, path), unit_command.rights_of(raw["account"])


def inspect_files(readers: Sequence[tuple[str, Account]]) -> list[JwtFile]:
    """Return the files to replace, given each path with its reader; JwtError if a reader would lose access."""
    accounts = [account for _path, account in readers]
    by_file: dict[str, list[Account]] = {}
    for path, reader in readers:
        content = read_file(reader, path)
        if not content:
            raise JwtError(f"The JWT secret {path} is missing or empty. Copy it there from another member")
        # Root may be the writer, and a container or a process may have chosen the client's path.
        if not _SECRET.fullmatch(normalize_jwt_secret(content)):
            raise JwtError(
                f"{path} does not contain a JWT secret of 64 hex digits, so it is not replaced. Check the path in the "
                "unit. If it is correct, copy the secret there from another member"
            )
        target = with_account(reader, path, read_link)
        resolved = os.path.normpath(os.path.join(os.path.dirname(path), target)) if target else path
        # Only a link to the other reader's file is followed, because an account may have chosen the target.
        if target and (resolved not in dict(readers) or with_account(reader, resolved, read_link)):
            raise JwtError(f"{path} is a symbolic link, so another tool may manage it. Replace it with a regular file")
        by_file.setdefault(resolved, []).append(reader)
    files = []
    for path, file_readers in by_file.items():
        writer = next(
            (account for account in accounts if exposure(path, account, content=False)),
            Account(os.geteuid(), os.getegid()),
        )
        if not with_account(writer, os.path.dirname(path), lambda directory: os.access(directory, os.W_OK)):
            raise JwtError(f"{named(writer)} cannot replace {path}. Make its directory writable for its owner")
        ownership = ownership_after_write(writer, path)
        for reader in file_readers:
            if not ownership.is_readable_by(reader):
                raise JwtError(
                    f"{named(reader)} could not read {path} after it is replaced, because its ACL or group would be "
                    "lost. Move it to a directory owned by root, and grant access through its group"
                )
        files.append(JwtFile(path, read_file(file_readers[0], path) or b"", writer, ownership))
    return files


def restart_with(
    member: Member, client: Client, files: Sequence[JwtFile], secret: bytes, run: Runner, clock: Clock
) -> None:
    """Stop node and client, write the files, and start both. Restore the files if the client rejects the secret."""
    if systemd.active_state(member.service, run=run) == "active":
        pause.pause(member.unit, _RESTART_TIMER_S, client=client, run=run)
    else:
        for service in (member.service, client.service):
            systemd.stop(service, run=run)
    for service in (member.service, client.service):
        systemd.reset_failed(service, run=run)
    try:
        for file in files:
            file.write(secret)
        pause.start_client(client, run=run, clock=clock)
        rejection = wait_until(
            lambda: _find_rejection(member, secret), lambda reason: reason is None, timeout=_ENGINE_TIMEOUT_S,
            interval=0.2, clock=clock,
        ).last  # fmt: skip
        if rejection:
            raise JwtError(f"{client.service} rejects the new JWT secret: {rejection}. Check its --{JWT_FLAG} flag")
    except HaError as exc:
        systemd.stop(client.service, run=run)
        for file in files:
            file.write(file.content)
        systemd.reset_failed(client.service, run=run)
        pause.resume(member.unit, client=client, run=run, clock=clock)
        raise JwtError(f"{exc.message.rstrip('.')}. Client and node were restarted with the previous secret") from exc
    pause.resume(member.unit, client=client, run=run, clock=clock)


def _find_rejection(member: Member, secret: bytes) -> str | None:
    """Return why the client's Engine API does not accept the secret, None if it does."""
    try:
        url = member.execution_url("engine_url")
        ExecutionClient(url, timeout=5, jwt_secret=normalize_jwt_secret(secret).decode("ascii")).engine_methods()
    except ExecutionError as exc:
        return exc.message
    return None
