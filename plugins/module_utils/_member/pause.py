# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stop a node for a limited time. A systemd timer on its host starts it again if the run does not.

An execution client is stopped after its node, and must respond before the node is started: a node without its client
exits immediately.
"""

from __future__ import annotations

import shlex
import typing as t

from .._node.execution import ExecutionClient, ExecutionError
from .._system import systemd
from .._system.process import run as _run
from .._system.procfs import is_replaced
from .._system.systemd import UnitError, run_after
from .._system.wait import SYSTEM_CLOCK, wait_until

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .._system.wait import Clock
    from .member import Client

_CLIENT_TIMEOUT_S = 120.0
_CLIENT_RESTART_TIMEOUT_S = 180
# How often to check that an unresponsive client is still running, and how many restarts by systemd to tolerate.
_POLL_INTERVAL_S = 2.0
_MAX_RESTARTS = 3
# How long the timer's command keeps trying to start the node, which exits until its client responds.
_RESUME_TIMEOUT_S = 300


def timer_unit(unit: str) -> str:
    return f"evnode-pause-{unit}"


def is_paused(unit: str, *, run: Runner = _run) -> bool:
    return systemd.active_state(f"{timer_unit(unit)}.timer", run=run) == "active"


def pause(unit: str, limit: int, *, client: Client | None = None, run: Runner = _run) -> None:
    """Stop the unit and its client. systemd starts them again after ``limit`` seconds, even if the caller dies.

    The timer is armed before the stop, so the node is never stopped without it.
    """
    if systemd.active_state(f"{unit}.service", run=run) != "active":
        raise UnitError(f"{unit}.service is not running. Start it first.")
    run_after(timer_unit(unit), limit, _resume_command(unit, client), run=run)
    systemd.stop(f"{unit}.service", run=run)
    if client:
        systemd.stop(client.service, run=run)


def resume(unit: str, *, client: Client | None = None, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> None:
    """Start the client and then the unit, unless the unit is running, and cancel the timer."""
    if systemd.active_state(f"{unit}.service", run=run) != "active":
        if client:
            start_client(client, run=run, clock=clock)
        systemd.start(f"{unit}.service", run=run)
    if is_paused(unit, run=run):
        # Also stop the timer's service: it starts the node, and would cancel a later stop.
        for kind in ("timer", "service"):
            systemd.stop(f"{timer_unit(unit)}.{kind}", run=run)


def restart_with_client(unit: str, client: Client, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> None:
    stop_with_client(unit, client, run=run)
    resume(unit, client=client, run=run, clock=clock)


def stop_with_client(unit: str, client: Client, *, run: Runner = _run) -> None:
    """Stop node and client until ``resume``. A timer starts both again if this process dies.

    The node need not be running: a leader exits when it loses leadership, and systemd is then about to start it.
    """
    if not is_paused(unit, run=run):
        run_after(timer_unit(unit), _CLIENT_RESTART_TIMEOUT_S, _resume_command(unit, client), run=run)
    for service in (f"{unit}.service", client.service):
        systemd.stop(service, run=run)


def _resume_command(unit: str, client: Client | None) -> list[str]:
    quoted = shlex.quote(f"{unit}.service")
    # The command also runs ahead of its timer, which must not start the node again hours later.
    cancel = f"systemctl stop {shlex.quote(timer_unit(unit))}.timer"
    if client is None:
        return ["/bin/sh", "-c", f"systemctl start {quoted} && {cancel}"]
    first = f"systemctl start {shlex.quote(client.service)}"
    is_running = f"systemctl start {quoted} && sleep 2 && systemctl is-active --quiet {quoted}"
    # Avoid dollar signs: systemd would expand them as its own variables. The client's stop may come after ``first``.
    retry_loop = f"until {is_running}; do {first}; sleep 1; done"
    return ["/bin/sh", "-c", f"{first}; timeout {_RESUME_TIMEOUT_S} sh -c {shlex.quote(retry_loop)} && {cancel}"]


def is_outdated(client: Client, *, run: Runner = _run) -> bool:
    """Return whether the client is still running a binary that has been replaced."""
    return is_replaced(systemd.read_main_pid(client.service, run=run))


def start_client(client: Client, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> None:
    """Start the client and wait until it responds. Raise UnitError on a timeout or a crash loop."""
    restarts_before = systemd.restart_count(client.service, run=run)
    systemd.start(client.service, run=run)
    next_check = clock.monotonic() + _POLL_INTERVAL_S

    def probe() -> str:
        nonlocal next_check
        try:
            ExecutionClient(client.url).block(None)
        except ExecutionError as exc:
            if clock.monotonic() >= next_check:
                next_check = clock.monotonic() + _POLL_INTERVAL_S
                _require_running(client, restarts_before, run)
            return exc.message
        return ""

    result = wait_until(probe, lambda reason: not reason, timeout=_CLIENT_TIMEOUT_S, interval=0.1, clock=clock)
    if not result.ok:
        raise UnitError(
            f"{client.service} is running but did not respond within {_CLIENT_TIMEOUT_S:g} s: {result.last}. Last log "
            f"lines: {systemd.log_summary(client.service, run=run)}"
        )


def _require_running(client: Client, restarts_before: int, run: Runner) -> None:
    state = systemd.active_state(client.service, run=run)
    restarts = systemd.restart_count(client.service, run=run) - restarts_before
    if state in systemd.STOPPED_STATES or restarts >= _MAX_RESTARTS:
        raise UnitError(
            f"{client.service} exits after each start: {systemd.last_exit_summary(client.service, run=run)}"
        )
