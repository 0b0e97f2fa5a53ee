# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move the execution client between its container and a unit, while its node is stopped.

A node needs its client at its start, and the other way round a client that is killed may lose blocks. So the node stops
first and starts last, and the client gets as much time for its end as it needs. Programs between the two end before
the client and start after it. Both directions can be repeated from wherever they were interrupted.
"""

from __future__ import annotations

import typing as t

from .._member.member import Client
from .._member.pause import start_client
from .._node.execution import ExecutionClient
from .._system import systemd, tree
from .._system.errors import HaError
from .._system.wait import SYSTEM_CLOCK, wait_until
from . import home as adopt_home
from . import old_process
from .record import AdoptError

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .._system.wait import Clock
    from .record import OldClient

STOP_S = 600.0
"""Seconds that a client has to end, as in the unit that it gets."""
_ANSWER_S = 60.0
_STOPPED = ("inactive", "failed")


def hold(client: OldClient, *, run: Runner) -> None:
    """Keep the container engine from starting the client, and what belongs to it, by itself."""
    for program in client.programs:
        old_process.hold(program.old, run=run)


def into_unit(client: OldClient, *, run: Runner, clock: Clock = SYSTEM_CLOCK) -> None:
    """Stop the client in its container, and return once the one in the unit answers with the same data."""
    home = client.home
    if systemd.active_state(client.service, run=run) in _STOPPED:
        for helper in client.helpers:
            old_process.end(old_process.running(helper.old), run=run, clock=clock)
        old_process.stop(old_process.running(client.old), limit=STOP_S, run=run, clock=clock)
        if adopt_home.place(home) == adopt_home.BEFORE:
            adopt_home.take(home)
        if home.before != home.after:
            adopt_home.close_old_path(home, f"moved to {home.after}, the data of {client.service}")
        tree.hand_over(home.after, client.uid, client.gid, former=[home.uid, client.old.uid])
        old_process.await_ports(client.old, clock=clock)
    start_client(Client(client.unit, client.url), run=run, clock=clock)


def into_container(client: OldClient, movement: str, *, run: Runner, clock: Clock = SYSTEM_CLOCK) -> None:
    """Stop the unit, and return once the client answers in its container, with every block that it has got since.

    ``movement`` is the run that does it.
    """
    if not old_process.is_running(client.old.node):  # else it has not been stopped yet
        _give_back(client, movement, run)
    for program in client.programs:
        old_process.release(program.old, run=run)
        old_process.start(program.old, client.home.before, (), unit="", run=run)
    with old_process.network(client.old, run=run):
        rpc = ExecutionClient(f"http://{client.old.rpc_address}")

        def silence() -> str:
            try:
                rpc.block(None)
            except HaError as exc:
                return exc.message
            return ""

        answer = wait_until(silence, lambda reason: not reason, timeout=_ANSWER_S, interval=0.1, clock=clock)
    if not answer.ok:
        raise AdoptError(f"{client.old.name} did not respond within {_ANSWER_S:g} s: {answer.last}")


def _give_back(client: OldClient, movement: str, run: Runner) -> None:
    """Stop the unit, and move the data to where the container finds them."""
    home = client.home
    if systemd.active_state(client.service, run=run) not in _STOPPED:
        systemd.stop(client.service, timeout=STOP_S, run=run)
    is_away = home.before != home.after and adopt_home.place(home) == adopt_home.AFTER
    tree.hand_over(
        home.after if is_away else home.before,
        home.uid,
        home.gid,
        former=[home.uid, client.old.uid, client.uid],
        keeps_unsuitable=True,
    )
    if is_away:
        adopt_home.give_back(home, movement)
