# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move a sequencer from its old process into a unit, or back, in a process of the host.

It runs in a unit that outlives ssh and the controller and starts again after a boot. Where the home lies decides who
may write: the old process while it is at its old path, the unit while it is at the new one. An interrupted move goes on
to the unit if the home was moved, and otherwise back to the old process.
"""

from __future__ import annotations

import dataclasses
import os
import sys
import typing as t

from .._handover.node import holders
from .._node.rpc import NodeClient, RpcError
from .._system import files, systemd, tree, unit_writer
from .._system.as_account import Account
from .._system.errors import HaError
from .._system.journal import append
from .._system.packed import pack
from .._system.paths import STATE_DIR, UNITS
from .._system.process import run as _run
from .._system.program_root import root_of
from .._system.trusted_path import TrustedPath, from_unit, join
from .._system.unit_writer import Command
from .._system.wait import SYSTEM_CLOCK, wait_until
from . import client_move, old_process, port_forwards, unit_files
from . import home as adopt_home
from .record import ADOPTED, ADOPTING, RETURNED, RETURNING, AdoptError, Adoption, Block, load, save

if t.TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from .._system.process import Runner
    from .._system.wait import Clock

_PROGRAM = "adopt.pyz"
# How long the stop waits for a new block: right after one, the pause is shortest.
_NEXT_BLOCK_S = 3.0
_POLL_S = 0.02
# Seconds without an answer after which systemd is asked, which costs more than the poll itself.
_SLOW_START_S = 5.0
# systemd starts a node again two seconds after it has ended.
_MOST_RESTARTS = 3
# How often the old process may fail to start before an undo is given up. The chain stands still meanwhile.
_MOST_FAILED_STARTS = 3
_STOPPED = ("inactive", "failed")


def mover_unit(unit: str) -> str:
    """Return the name of the unit that does the move."""
    return f"evnode-adopt-{unit}.service"


def old_unit(unit: str) -> str:
    """Return the name of the transient unit in which a process from a terminal runs when it is started again."""
    return f"evnode-before-{unit}.service"


def begin(folder: TrustedPath, adoption: Adoption, *, run: Runner = _run) -> None:
    """Start the move that the record describes. ``folder`` belongs to root."""
    record(folder, adoption, run=run)
    resume(adoption, run=run)


def record(folder: TrustedPath, adoption: Adoption, *, run: Runner = _run) -> None:
    """Put the move on disk. From the last step on it will be finished, by the next run if not by this one."""
    service = mover_unit(adoption.unit)
    # The process of the last move may still be removing its unit. A start would not start it anew then.
    systemd.end(service, run=run)
    files.make_dirs(folder, mode=0o700)
    files.write_atomic(join(folder, _PROGRAM), pack("_adopt.move"), mode=0o600)
    files.write_atomic(join(UNITS, service), _unit_text(folder, adoption).encode(), mode=0o644)
    save(folder, adoption)


def resume(adoption: Adoption, *, run: Runner = _run) -> None:
    """Start the process of an unfinished move where it does not run, now and after a boot."""
    service = mover_unit(adoption.unit)
    systemd.enable(service, run=run)
    systemd.start(service, run=run)


def follow(folder: TrustedPath, limit: float, *, clock: Clock = SYSTEM_CLOCK) -> Adoption:
    """Wait until the move has ended, and return its record."""
    result = wait_until(
        lambda: load(folder),
        lambda adoption: adoption is not None and adoption.phase in (ADOPTED, RETURNED),
        timeout=limit,
        interval=0.1,
        clock=clock,
    )
    if not result.ok or result.last is None:
        unit = mover_unit(result.last.unit) if result.last else "the unit"
        raise AdoptError(
            f"The move did not finish within {limit:.0f} s: {unit} is still running. Check 'journalctl -u {unit}', "
            "and run the playbook again"
        )
    return t.cast(Adoption, result.last)


def longest_s(adoption: Adoption) -> float:
    """Return the longest time that a move can take, there and back."""
    stop = old_process.STOP_S + (client_move.STOP_S if adoption.client else 0)
    return 2 * (adoption.patience_s + stop) + 120


def _unit_text(folder: TrustedPath, adoption: Adoption) -> str:
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Move the sequencer into or out of {adoption.unit}.service (run {adoption.run})"),
                *([("After", "docker.service")] if adoption.old.container and adoption.old.engine == "docker" else []),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("Type", "exec"),
                ("ExecStart", Command([sys.executable, "-I", join(folder, _PROGRAM), folder])),
                ("Restart", "on-failure"),
                ("RestartSec", "1"),
                ("UMask", "0077"),
                ("Nice", "-5"),
                ("OOMScoreAdjust", "-900"),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        }
    )


def main(arguments: Sequence[str]) -> int:
    """Do the move in the folder that is the first argument; with ``old`` as the second become the old process."""
    folder, command = from_unit(arguments[0]), list(arguments[1:])
    adoption = load(folder)
    if adoption is None:
        return 0
    if command == ["old"]:
        old_process.become(adoption.old)
    try:
        Move(folder, adoption).finish()
    except (HaError, OSError) as exc:
        # systemd starts this program again, and it continues from the record.
        sys.stderr.write(f"{exc}\n")
        return 1
    remove(adoption.unit)
    return 0


def remove(unit: str, *, run: Runner = _run) -> None:
    """Remove the unit of a move that has ended."""
    service = mover_unit(unit)
    run(["systemctl", "disable", "--quiet", "--no-reload", "--", service])
    files.remove_files([join(UNITS, service)])
    run(["systemctl", "daemon-reload"])


class Move:
    def __init__(
        self, folder: TrustedPath, adoption: Adoption, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK
    ) -> None:
        self.folder, self.adoption, self.run, self.clock = folder, adoption, run, clock
        self.new_node = NodeClient(adoption.rpc_address)
        self._client_is_back = False

    def finish(self) -> None:
        """Continue from the record until the unit or the old process makes blocks."""
        if self.adoption.phase == ADOPTING:
            try:
                self._adopt()
            except (HaError, OSError) as exc:
                self._save("return", phase=RETURNING, reason=str(exc))
        if self.adoption.phase == RETURNING:
            self._give_back()

    def _save(self, event: str, **changes: t.Any) -> None:
        self.adoption = save(self.folder, self.adoption, **changes)
        journal = join(STATE_DIR, self.adoption.unit, "journal.jsonl")
        append(journal, self.adoption.run, f"adopt_{event}", {"reason": self.adoption.reason})

    def _adopt(self) -> None:
        adoption = self.adoption
        home, old = adoption.home, adoption.old
        is_first_run = adopt_home.place(home) == adopt_home.BEFORE
        if is_first_run:
            if adoption.stopping:
                raise AdoptError("The move was interrupted before the node's home was moved")
            self._save("stop", stopping=True)
            old_process.hold(old, run=self.run)
            if adoption.client:
                client_move.hold(adoption.client, run=self.run)
            with old_process.client(old, run=self.run) as node:
                # Kept in memory only, since the chain stands still from here on.
                self.adoption = dataclasses.replace(self.adoption, block=self._next_block(node))
            old_process.stop(old, run=self.run, clock=self.clock)
            adopt_home.take(home)
            # A script in the terminal may have started the node again before its home was away.
            self._refuse_holders(home.after)
        if is_first_run or systemd.active_state(adoption.service, run=self.run) in _STOPPED:
            self._start_unit()
        pause = self._await_next(self.new_node, adoption.patience_s, self._refuse_restarts)
        self._enable_unit()
        self._open_for_containers()
        self._save("done", phase=ADOPTED, pause_s=pause)

    def _enable_unit(self) -> None:
        """Start the unit, and that of the client, at boot; systemd reads all its files for it, so not in the pause."""
        client = self.adoption.client
        systemd.enable(self.adoption.service, *([client.service] if client else []), run=self.run)

    def _open_for_containers(self) -> None:
        try:
            port_forwards.install(self.adoption.unit, self.adoption.forwards, self.adoption.subnets, run=self.run)
        except (HaError, OSError) as exc:
            sys.stderr.write(f"{exc}\n")  # the sequencer goes on all the same

    def _start_unit(self) -> None:
        adoption, home = self.adoption, self.adoption.home
        adopt_home.close_old_path(home, f"moved to {home.after}, the home of {adoption.service}")
        for path in self._trees():
            tree.hand_over(path, adoption.uid, adoption.gid, former=[home.uid])
        old_process.await_ports(adoption.old, clock=self.clock)
        if adoption.client:
            client_move.into_unit(adoption.client, run=self.run, clock=self.clock)
        systemd.start(adoption.service, run=self.run)

    def _give_back(self) -> None:
        adoption, home = self.adoption, self.adoption.home
        if adopt_home.place(home) == adopt_home.AFTER:
            try:
                self._take_from_unit()
            except (HaError, OSError) as exc:
                # The old path is gone, or the container: the unit is the only one that can go on.
                self._keep_unit(str(exc))
                return
        old = self.adoption.old
        port_forwards.remove(adoption.unit, run=self.run)  # where the run that began this has not
        old_process.release(old, run=self.run)
        end = self.clock.monotonic() + adoption.patience_s
        pause, reason, failed_starts = None, adoption.reason, 0
        while pause is None:
            try:
                failed_starts += 1
                self._start_old()
                failed_starts = 0
                with old_process.client(old, run=self.run) as node:
                    pause = self._await_next(node, 2.0)
            except (HaError, OSError) as exc:
                is_late = self.clock.monotonic() > end
                if not adoption.reason and (failed_starts == _MOST_FAILED_STARTS or (failed_starts and is_late)):
                    # An undo: until then the unit has made blocks.
                    self._keep_unit(str(exc))
                    return
                if is_late:
                    reason = f"{reason}. {exc}" if reason else str(exc)
                    break
                self.clock.sleep(0.2)
        for program in (self.adoption, *(self.adoption.client.programs if self.adoption.client else ())):
            old_process.restart_again(program.old, run=self.run)
        # Without its home the unit cannot start, so it may be there until now.
        for program in (adoption, *(adoption.client.programs if adoption.client else ())):
            self._remove_unit(program.unit, program.files)
        systemd.daemon_reload(run=self.run)
        # Both may hold secrets, and nothing reads them any more.
        ended = dataclasses.replace(old, arguments=(), environment=())
        self._save("returned", phase=RETURNED, pause_s=pause, reason=reason, old=ended)

    def _remove_unit(self, unit: str, files_of_unit: Sequence[str]) -> None:
        self.run(["systemctl", "disable", "--quiet", "--no-reload", "--", f"{unit}.service"])
        unit_files.remove([join(UNITS, f"{unit}.service"), root_of(unit), *files_of_unit])

    def _start_old(self) -> None:
        adoption = self.adoption
        store = os.path.join(adoption.home.before, adoption.store)
        command = [sys.executable, "-I", join(self.folder, _PROGRAM), self.folder, "old"]
        if adoption.client and not self._client_is_back:
            client_move.into_container(adoption.client, adoption.run, run=self.run, clock=self.clock)
            self._client_is_back = True
        old_process.start(adoption.old, store, command, unit=old_unit(adoption.unit), run=self.run)

    def _keep_unit(self, reason: str) -> None:
        """Let the unit go on, which may have lost its home on the way back."""
        adoption = self.adoption
        if systemd.active_state(adoption.service, run=self.run) in _STOPPED:
            if adopt_home.place(adoption.home) == adopt_home.BEFORE:
                old_process.hold(adoption.old, run=self.run)
                if adoption.client:
                    client_move.hold(adoption.client, run=self.run)
                adopt_home.take(adoption.home)
            self._start_unit()
        self._enable_unit()
        self._open_for_containers()
        self._save("kept", phase=ADOPTED, reason=". ".join(filter(None, (adoption.reason, reason))))

    def _trees(self) -> list[str]:
        """Return the directories that change hands: the home, and a store outside of it, which stays in its place."""
        store = os.path.join(self.adoption.home.after, self.adoption.store)
        return [self.adoption.home.after, *([] if store.startswith(f"{self.adoption.home.after}/") else [store])]

    def _take_from_unit(self) -> None:
        adoption, home = self.adoption, self.adoption.home
        is_undo = not adoption.reason
        old = adoption.old
        heir = Account(adoption.uid, adoption.gid) if is_undo else Account(old.uid, old.gid, old.groups)
        old, client = (
            old_process.restartable(old, home.before, run=self.run, away=home.after, heir=heir),
            adoption.client,
        )
        if client:
            client_again = old_process.restartable(client.old, client.home.before, run=self.run, away=client.home.after)
            helpers = tuple(
                dataclasses.replace(helper, old=old_process.restartable_beside(helper.old, client_again, run=self.run))
                for helper in client.helpers
            )
            client = dataclasses.replace(client, old=client_again, helpers=helpers)
        self.adoption = adoption = save(self.folder, adoption, old=old, client=client)
        if systemd.active_state(adoption.service, run=self.run) == "active":
            if is_undo:
                self._refuse_unsuitable()
            port_forwards.remove(adoption.unit, run=self.run)
            # Kept in memory only, since the chain stands still from here on.
            self.adoption = dataclasses.replace(adoption, block=self._next_block(self.new_node) or adoption.block)
        systemd.stop(adoption.service, run=self.run)
        # A process of root continues with the unit's account, and so does the home.
        owner = (home.uid, home.gid) if old.uid != adoption.uid else (adoption.uid, adoption.gid)
        for path in self._trees():
            tree.hand_over(path, *owner, former=[home.uid, adoption.uid], keeps_unsuitable=True)
        adopt_home.give_back(home, adoption.run)

    def _refuse_unsuitable(self) -> None:
        for path in self._trees():
            trouble = tree.unsuitable_entry(path)
            if trouble:
                raise AdoptError(f"{path} cannot be adopted, because it contains {trouble}")

    def _refuse_holders(self, home: str) -> None:
        processes = holders([os.path.join(home, self.adoption.store)])
        if processes:
            raise AdoptError(f"The block store in {home} is still in use by {', '.join(processes)}. Stop what uses it")

    def _next_block(self, node: NodeClient) -> Block | None:
        """Return the next block that a running node makes, or its newest one where none comes soon."""

        def height() -> int:
            try:
                return int(node.state()["height"])
            except RpcError:
                return 0

        first = height()
        newest = wait_until(
            height, lambda now: now > first, timeout=_NEXT_BLOCK_S, interval=_POLL_S, clock=self.clock
        ).last
        try:
            block_hash = node.hash_of(newest) if newest else None
        except RpcError:
            return None
        return Block(newest, block_hash) if block_hash else None

    def _refuse_restarts(self) -> None:
        """Raise AdoptError with the words of the node if systemd had to start it again and again."""
        service = self.adoption.service
        if int(systemd.show(service, ["NRestarts"], run=self.run).get("NRestarts") or 0) >= _MOST_RESTARTS:
            raise AdoptError(f"The node keeps exiting in {service}: {systemd.words_at_end(service, run=self.run)}")

    def _await_next(self, node: NodeClient, patience: float, check: Callable[[], None] = lambda: None) -> float:
        """Wait until a node has made a block after the stop, and return for how many seconds there was none.

        AdoptError if it makes none, or if its store lacks the block of before the stop. ``check`` may raise one while
        the node does not answer.
        """
        before = self.adoption.block
        least = before.height if before else 0
        first: list[int] = []
        started = self.clock.monotonic()

        def look() -> int:
            try:
                height = int(node.state()["height"])
            except RpcError:
                if self.clock.monotonic() - started > _SLOW_START_S:
                    check()
                return 0
            if height < least:
                raise AdoptError(f"The block store ends at block {height}, but should contain block {least}")
            first.append(height)
            return height

        result = wait_until(
            look,
            lambda height: height > max([least, *first[:1]]),
            timeout=patience,
            interval=_POLL_S,
            clock=self.clock,
        )
        if not result.ok:
            raise AdoptError(f"No new block was produced within {patience:g} s (height: {result.last})")
        if before is None:
            return 0.0
        if node.hash_of(before.height) != before.hash:
            raise AdoptError(f"Block {before.height} in the block store no longer has the hash {before.hash}")
        times = [node.block(height)["time_ns"] for height in range(before.height, result.last + 1)]
        return float(round(max(later - earlier for earlier, later in zip(times, times[1:])) / 1e9, 3))
