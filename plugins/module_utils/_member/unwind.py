# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remove the newest block from reth's database, with reth's own offline command."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._node.client_flags import parse_flags
from .._node.execution import ExecutionClient
from .._system import files, journal, procfs, systemd, unit_writer
from .._system.errors import HaError
from .._system.paths import MARK
from .._system.process import Runner
from .._system.process import run as _run
from .._system.service_names import UNWIND, service_unit
from .._system.trusted_path import TrustedPath, join
from .._system.unit_file import service_settings
from .._system.wait import SYSTEM_CLOCK, Clock
from . import pause
from .member import Client, Member

_RUNTIME_UNITS = TrustedPath("/run/systemd/system")
_TIMEOUT_S = 150
_STORAGE_FLAGS = ("datadir", "chain", "config", "db", "static-files", "storage", "log")
"""The flags of ``reth node`` that ``reth stage unwind`` needs too, up to their first dot."""
_LIFECYCLE_SETTINGS = ("ExecCondition", "ExecStart", "ExecStop", "ExecReload", "Restart", "Watchdog", "PIDFile")


def unwind_head(member: Member, client_unit: str, height: int, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> None:
    """Stop node and client, remove the client's block ``height``, and start both. Raises HaError."""
    client, service = Client(client_unit, member.profile["execution"]["eth_url"]), service_unit(UNWIND, member.unit)
    text = _render_unit(client, build_command(_read_arguments(client, run), height - 1), run)
    journal.append(member.journal, member.run, "unwinding", {"height": height})
    try:
        pause.stop_with_client(member.unit, client, run=run)
        # Only the result counts: the command also fails if reth had not written the block to disk.
        with contextlib.suppress(systemd.UnitError):
            _run_once(service, text, run)
        pause.start_client(client, run=run, clock=clock)
        head = ExecutionClient(client.url).block(None)["height"]
    finally:
        systemd.reset_failed(member.service, run=run)
        pause.resume(member.unit, client=client, run=run, clock=clock)
    if head >= height:
        raise HaError(f"reth has not removed it: {systemd.last_exit_summary(service, run=run)}")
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
    name, *arguments = os.fsdecode(files.read_bytes(join(procfs.PROC, str(pid), "cmdline")) or b"")[:-1].split("\0")
    return [name if os.path.isabs(name) else binary.reported_path, *arguments]


def _render_unit(client: Client, command: t.Sequence[str], run: Runner) -> str:
    """A unit of its own, because a leftover command in the client's unit would remove good blocks at its next start."""
    source = run(["systemctl", "cat", "--", client.service])
    if source.rc != 0:
        raise HaError(f"the files of {client.service} cannot be read")
    settings: list[tuple[str, unit_writer.Value]] = [
        (name, unit_writer.Verbatim(value))
        for name, value in service_settings(source.stdout)
        if not name.startswith(_LIFECYCLE_SETTINGS)
    ]
    settings += [
        *systemd.show(client.service, ["User", "Group"], run=run).items(),  # they may depend on the unit's name
        ("Type", "oneshot"),
        ("RemainAfterExit", "no"),
        ("TimeoutStartSec", str(_TIMEOUT_S)),
        ("ExecStart", unit_writer.Command(command)),
    ]
    return unit_writer.unit(
        {
            "Unit": [("Description", f"Unwind {client.service}"), ("Before", unit_writer.Units([client.service]))],
            "Service": settings,
        },
        comments=[MARK],
    )


def _run_once(service: str, text: str, run: Runner) -> None:
    path = join(_RUNTIME_UNITS, service)
    files.write_atomic(path, text.encode(), mode=0o600)  # the client's variables may be secret
    try:
        systemd.daemon_reload(run=run)
        systemd.start(service, timeout=_TIMEOUT_S + 10, run=run)
    finally:
        files.remove_files([path])
        systemd.reset_failed(service, run=run)
        systemd.daemon_reload(run=run)
