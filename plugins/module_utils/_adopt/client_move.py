# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move the execution client between its container and a unit, while its node is stopped.

A node needs its client in order to start, and a client that is killed may lose blocks. So the node stops first and
starts last, and the client gets a long shutdown timeout. Sidecars stop before the client and start after it. Both
directions can be resumed after an interruption.
"""

from __future__ import annotations

from .._member.member import Client
from .._member.pause import start_client
from .._node.execution import ExecutionClient
from .._system import systemd, tree
from .._system.errors import HaError
from .._system.process import Runner
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from . import home as adopt_home
from . import old_process
from .record import AdoptError, OldClient

STOP_TIMEOUT_S = 600.0
"""Shutdown timeout of the client, the same as in its new unit."""
_RPC_TIMEOUT_S = 60.0


def disable_restart(client: OldClient, *, run: Runner) -> None:
    """Prevent the container engine from restarting the client and its sidecars."""
    for component in client.components:
        old_process.disable_restart(component.old, run=run)


def into_unit(client: OldClient, *, run: Runner, clock: Clock = SYSTEM_CLOCK) -> None:
    """Stop the client's container, and wait until its unit responds with the same data."""
    home = client.home
    if systemd.active_state(client.service, run=run) in systemd.STOPPED_STATES:
        for helper in client.helpers:
            old_process.kill(old_process.with_current_pids(helper.old), run=run, clock=clock)
        old_process.stop(old_process.with_current_pids(client.old), timeout=STOP_TIMEOUT_S, run=run, clock=clock)
        if adopt_home.place(home) == adopt_home.BEFORE:
            adopt_home.move_to_unit(home)
        if home.before != home.after:
            adopt_home.close_old_path(home, f"moved to {home.after}, the data of {client.service}")
        tree.chown_tree(home.after, client.uid, client.gid, former=[home.uid, client.old.uid])
        old_process.await_ports(client.old, clock=clock)
    start_client(Client(client.unit, client.url), run=run, clock=clock)


def into_container(client: OldClient, run_id: str, *, run: Runner, clock: Clock = SYSTEM_CLOCK) -> None:
    """Stop the unit, and wait until the client responds in its container. No blocks are lost."""
    if not old_process.is_running(client.old.node):  # else it has not been stopped yet
        _restore_data_directory(client, run_id, run)
    for component in client.components:
        old_process.release(component.old, run=run)
        old_process.start(component.old, client.home.before, (), unit="", run=run)
    with old_process.network(client.old, run=run):
        rpc = ExecutionClient(f"http://{client.old.rpc_address}")

        def rpc_error() -> str:
            try:
                rpc.block(None)
            except HaError as exc:
                return exc.message
            return ""

        result = wait_until(rpc_error, lambda reason: not reason, timeout=_RPC_TIMEOUT_S, interval=0.1, clock=clock)
    if not result.ok:
        raise AdoptError(f"{client.old.name} did not respond within {_RPC_TIMEOUT_S:g} s: {result.last}")


def _restore_data_directory(client: OldClient, run_id: str, run: Runner) -> None:
    """Stop the unit, and move the data directory back to the container's volume."""
    home = client.home
    if systemd.active_state(client.service, run=run) not in systemd.STOPPED_STATES:
        systemd.stop(client.service, timeout=STOP_TIMEOUT_S, run=run)
    is_moved = home.before != home.after and adopt_home.place(home) == adopt_home.AFTER
    tree.chown_tree(
        home.after if is_moved else home.before,
        home.uid,
        home.gid,
        former=[home.uid, client.old.uid, client.uid],
        keeps_unsuitable=True,
    )
    if is_moved:
        adopt_home.move_back(home, run_id)
