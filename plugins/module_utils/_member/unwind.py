# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remove the newest block from reth's database, with reth's own offline command."""

from __future__ import annotations

import os
import typing as t

from .._node.client_flags import parse_flags
from .._node.execution import ExecutionClient
from .._system import journal, procfs, systemd, unit_writer
from .._system.as_account import user_entry
from .._system.errors import HaError
from .._system.process import Runner
from .._system.process import run as _run
from .._system.service_names import UNWIND
from .._system.wait import SYSTEM_CLOCK, Clock
from . import client_sandbox, pause
from .member import Client, Member

_STORAGE_FLAGS = ("datadir", "chain", "config", "db", "static-files", "log")
"""The flags of ``reth node`` that ``reth stage unwind`` needs too, up to their first dot.

Not ``--storage.v2``: the database records it, and it would take the subcommand as its value.
"""


class Unwind:
    """Removes the blocks from ``height`` on. Create it while the client runs, because it reads that process."""

    def __init__(self, node_unit: str, client: Client, height: int, run: Runner = _run) -> None:
        self._client, self._height, self._run = client, height, run
        command = build_command(_read_arguments(client, run), height - 1)
        self._service = client_sandbox.name_unit(UNWIND, node_unit, client)
        self._text = client_sandbox.render_unit(
            [("Description", f"Unwind {client.service}"), ("Before", unit_writer.Units([client.service]))],
            client_sandbox.read_settings(client, run),
            command,
        )

    def apply(self, clock: Clock = SYSTEM_CLOCK) -> None:
        """Unwind the client, and start it. The caller has stopped it and its node. Raises HaError."""
        outcome = client_sandbox.run_once(self._service, self._text, self._run)
        pause.start_client(self._client, run=self._run, clock=clock)
        head = ExecutionClient(self._client.url).block(None)["height"]
        # After a command that has failed halfway, reth starts one block lower and then restores the block. A head below
        # that means that the command has failed because the newest blocks were never written to disk.
        if head >= self._height or (outcome.has_failed and head == self._height - 1):
            raise HaError(f"reth has not removed it: {outcome.last_output}")


def unwind_head(member: Member, client_unit: str, height: int, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> None:
    """Stop node and client, remove the client's block ``height``, and start both. Raises HaError."""
    client = Client(client_unit, member.execution_url("eth_url"))
    unwind = Unwind(member.unit, client, height, run)
    journal.append(member.journal, member.run, "unwinding", {"height": height})
    try:
        pause.stop_with_client(member.unit, client, run=run)
        unwind.apply(clock)
    finally:
        systemd.reset_failed(member.service, run=run)
        pause.resume(member.unit, client=client, run=run, clock=clock)
    journal.append(member.journal, member.run, "unwound", {"height": height})


def build_command(arguments: t.Sequence[str], kept_height: int) -> list[str]:
    if "node" not in arguments or "reth" not in os.path.basename(arguments[0]):
        raise HaError("the main process of the execution client's unit is not 'reth node'")
    flags = [flag for flag in parse_flags(arguments[1:]) if flag.name.partition(".")[0] in _STORAGE_FLAGS]
    options = [word for flag in flags for word in flag.arguments]
    return [arguments[0], "stage", "unwind", *options, "to-block", str(kept_height)]


def _read_arguments(client: Client, run: Runner) -> list[str]:
    """The process can forge them, which gains it nothing: the command runs with its own account and sandbox."""
    pid = systemd.read_main_pid(client.service, run=run)
    binary = procfs.executable(pid)
    if binary.is_deleted:
        raise HaError(f"the binary of {client.service} was replaced, so that unit needs a restart first")
    name, *arguments = procfs.read_argv(pid, errors=procfs.EXACT) or [""]
    _require_unit_account(client, pid, run)  # last, because a process that is just starting may still drop root
    return [name if os.path.isabs(name) else binary.reported_path, *arguments]


def _require_unit_account(client: Client, pid: int, run: Runner) -> None:
    """Refuse a unit that switches accounts in its command. What else that command restricts cannot be reproduced."""
    process = procfs.credentials(pid)
    if process is None:
        raise HaError(f"{client.service} is not running")
    unit = systemd.show(client.service, ["User", "UID"], run=run)
    try:
        uid = str(user_entry(unit["User"] or "0").pw_uid)
    except KeyError:  # a dynamic user, or a number without an account
        uid = unit["UID"]
    if uid != str(process.uid):
        raise HaError(
            f"it cannot be removed as the client's account: the client runs as UID {process.uid}, but "
            f"{client.service} starts its commands as UID {uid}. For future repairs, set User= in that unit"
        )
