# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start a handover in a systemd unit, which outlives SSH, the controller and a reboot, and read its receipt."""

from __future__ import annotations

import dataclasses
import json
import os
import shlex
import sys
import typing as t

from .._drain.drain_mark import reopen_script
from .._member.receipt import read_receipt
from .._system import files as _files
from .._system import journal, systemd, unit_writer
from .._system.errors import HaError
from .._system.packed import pack
from .._system.paths import raft_firewall_name
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, join
from .._system.unit_writer import Command
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .removal import remove_handover
from .settings import WATCHDOG, Settings, busy, under_way

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from . import program  # noqa: F401 - Ansible copies the modules that it sees imported


class LaunchError(HaError):
    """A handover cannot be started."""


def restore_script(settings: Settings) -> str:
    """Return the script that systemd runs whenever the handover process exits, so that the node never stays stopped.

    It flushes the mode link to disk, removes the fence, starts the node in the link's mode, and opens the client ports.
    A node that is already running is not affected. An execution client is started only if the handover has stopped it.
    """
    lines = [
        # Without --data, the sync of uutils (Ubuntu 26.04) flushes all file systems, and may outlast TimeoutStopSec.
        f"sync --data -- {shlex.quote(os.path.dirname(settings.current))} || exit 1",
        f"rm -f -- {shlex.quote(settings.fence)}",
    ]
    if settings.reth_unit:
        client = shlex.quote(f"{settings.reth_unit}.service")
        lines.append(
            f"rm -- {shlex.quote(settings.client_stopped)} 2>/dev/null && systemctl start --no-block -- {client}"
        )
    lines.append(f"systemctl start --no-block -- {shlex.quote(settings.service)}")
    if settings.has_intake:
        lines.append(f"{reopen_script(settings.unit)} 2>/dev/null")
    return "\n".join(["#!/bin/sh", *lines, "exit 0", ""])


def unit_text(settings: Settings, python: str) -> str:
    """Return the handover's unit. It restarts after a reboot, until the outcome is known and it is removed."""
    # The Raft firewall is loaded before the node's first start as a member, and adds nothing to the downtime.
    needed = unit_writer.Units(["network-online.target", f"{raft_firewall_name(settings.unit)}.service"])
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Cutover or rollback of {settings.unit} (run {settings.run})"),
                ("Wants", needed),
                ("After", needed),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("Type", "exec"),
                ("ExecStart", Command([python, "-I", f"{settings.folder}/handover.pyz", settings.folder])),
                ("ExecStopPost", Command(["/bin/sh", f"{settings.folder}/restore.sh"], prefix="-")),
                ("Restart", "on-failure"),
                ("RestartSec", "500ms"),
                # A process that hangs or has been suspended must not keep the chain stopped.
                ("WatchdogSec", str(WATCHDOG)),
                ("NotifyAccess", "main"),
                ("TimeoutStopSec", "10"),
                ("UMask", "0077"),
                # The process is short-lived, and no blocks are produced while it works.
                ("Nice", "-5"),
                ("OOMScoreAdjust", "-900"),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        }
    )


def receipt(settings: Settings) -> dict[str, t.Any] | None:
    """Return the receipt of this run's handover, or None if there is none yet."""
    content = read_receipt(settings.state)
    return content if content.get("run") == settings.run else None


def end(state: TrustedPath, *, check: bool = False, run: Runner = _run) -> bool:
    """Stop and remove the handover that an earlier run left in this state directory. Return whether there was one.

    With ``check``, nothing is changed. The caller must hold the run lock.
    """
    unfinished = under_way(state)
    if unfinished and not check:
        systemd.stop(unfinished.own_unit, run=run)
        remove_handover(unfinished, run=run)
    return unfinished is not None


def start(settings: Settings, key: str, *, python: str = sys.executable, run: Runner = _run) -> bool:
    """Start the handover. Return False if this run already has, and raise LaunchError if another is in progress."""
    unfinished = under_way(settings.state)
    if receipt(settings) is not None or (unfinished and unfinished.run == settings.run):
        return False
    if busy(settings.state):
        raise LaunchError(busy(settings.state))
    end(settings.state, run=run)
    settings = dataclasses.replace(settings, was=_files.read_link(settings.current) or "")
    _files.make_dirs(settings.state, mode=0o700)
    _files.remove_tree(settings.folder, ignore_errors=True)  # left by an interrupted ``remove_handover``
    _files.make_dirs(settings.folder, mode=0o700)
    files = {
        "handover.pyz": pack("_handover.program"),
        "restore.sh": restore_script(settings).encode(),
        "key": key.encode(),
        "settings.json": json.dumps(settings.dump()).encode(),
    }
    for name, data in files.items():
        _files.write_atomic(join(settings.folder, name), data, mode=0o600)
    unit = join(settings.units, settings.own_unit)
    _files.write_atomic(unit, unit_text(settings, python).encode(), mode=0o644)
    journal.append(settings.journal, settings.run, "handover_start", {"to": settings.to})
    # systemd reads a new unit file at the start, but not while it remembers a failed unit of the same name.
    systemd.reset_failed(settings.own_unit, run=run)
    systemd.enable(settings.own_unit, run=run)
    systemd.start(settings.own_unit, run=run)
    return True


def follow(settings: Settings, *, clock: Clock = SYSTEM_CLOCK, run: Runner = _run) -> dict[str, t.Any]:
    """Wait until the handover has ended on this host, and return its receipt."""
    result = wait_until(
        lambda: receipt(settings),
        lambda content: bool(content and content.get("final")),
        timeout=settings.longest,
        interval=0.2,
        clock=clock,
    )
    if result.ok and result.last:
        return dict(result.last)
    mode = _files.read_link(settings.current)
    log = " / ".join(dict.fromkeys(systemd.unit_log(settings.own_unit, lines=5, run=run))) or "nothing"
    unit_state = f"its mode is {mode}, and {settings.own_unit} logged: {log}"
    receipt_fields = result.last or {"run": settings.run, "member": settings.member, "parts": {}, "reason": ""}
    if result.last or mode == settings.after != "follower":
        # The mode link shows the commit, even without a receipt.
        problem = f"it did not report whether block production continues; {unit_state}"
        return {"outcome": "committed", **receipt_fields, "healthy": False, "problem": problem}
    return {
        **receipt_fields,
        "outcome": "waiting",
        "reason": f"it has not received the outcome of the handover; {unit_state}",
    }
