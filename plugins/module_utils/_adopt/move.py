# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move a sequencer from its old process into a unit, or back.

The move runs in a unit of its own, so it survives the loss of SSH or the controller, and resumes after a reboot. The
location of the home decides which node can write: the old process while it is at the old path, and the unit while it is
at the new one. An interrupted move is completed if the home was already moved, and rolled back otherwise.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import sys
import typing as t
from collections.abc import Callable, Sequence

from .._handover.node import holders
from .._node.rpc import NodeClient, RpcError
from .._system import systemd, tree
from .._system.as_account import Account
from .._system.errors import HaError
from .._system.image_root import root_of
from .._system.journal import append
from .._system.packed import pack
from .._system.paths import STATE_DIR, UNITS
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, from_unit, join
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from . import client_move, mover_unit, old_process, port_forwards, unit_files
from . import home as adopt_home
from .pool import Pool, find_pool
from .record import ADOPTED, ADOPTING, RETURNED, RETURNING, AdoptError, Adoption, Block, load, save

_ZIPAPP = "adopt.pyz"
# How long to wait for a new block before the stop. Downtime is shortest right after a block.
_NEXT_BLOCK_TIMEOUT_S = 3.0
_POLL_INTERVAL_S = 0.02
_DRAIN_TIMEOUT_S = 10.0
_MAX_CLOSED_S = 60  # a client in the host's network has the same ports in its unit
# Query systemd only if the node has not responded for this long, because that costs more than the poll.
_SLOW_START_S = 5.0
# systemd restarts a node two seconds after it exits.
_MAX_RESTARTS = 3
# Failed starts of the old process after which an undo is aborted. Block production is stopped meanwhile.
_MAX_FAILED_STARTS = 3


def old_unit(unit: str) -> str:
    """Return the name of the transient unit in which a process from a terminal is restarted after a rollback."""
    return f"evnode-before-{unit}.service"


def begin(record_dir: TrustedPath, adoption: Adoption, *, run: Runner = _run) -> None:
    """Start the move that the record describes. ``record_dir`` belongs to root."""
    record(record_dir, adoption, run=run)
    mover_unit.start(adoption.unit, run=run)


def record(record_dir: TrustedPath, adoption: Adoption, *, run: Runner = _run) -> None:
    """Write the move to disk. Once the record is saved, this run or the next one will finish it."""
    mover_unit.install(
        adoption.unit,
        join(record_dir, _ZIPAPP),
        pack("_adopt.move"),
        purpose=f"Move the sequencer into or out of {adoption.service} (run {adoption.run})",
        needs_docker=bool(adoption.old.container) and adoption.old.engine == "docker",
        run=run,
    )
    save(record_dir, adoption)


def follow(record_dir: TrustedPath, limit: float, *, clock: Clock = SYSTEM_CLOCK) -> Adoption:
    """Wait until the move has finished, and return its record."""
    result = wait_until(
        lambda: load(record_dir),
        lambda adoption: adoption is not None and adoption.phase in (ADOPTED, RETURNED),
        timeout=limit,
        interval=0.1,
        clock=clock,
    )
    if not result.ok or result.last is None:
        unit = mover_unit.name(result.last.unit) if result.last else "the unit"
        raise AdoptError(
            f"The move did not finish within {limit:.0f} s: {unit} is still running. Check 'journalctl -u {unit}', "
            "and run the playbook again"
        )
    return t.cast(Adoption, result.last)


def max_duration_s(adoption: Adoption) -> float:
    """Return the maximum duration of a move, including a rollback."""
    stop = old_process.STOP_TIMEOUT_S + (client_move.STOP_TIMEOUT_S if adoption.client else 0)
    return 2 * (adoption.patience_s + stop) + 120


def main(arguments: Sequence[str]) -> int:
    """Run the move recorded in the directory ``arguments[0]``. If ``old`` follows, exec the old process instead."""
    record_dir, command = from_unit(arguments[0]), list(arguments[1:])
    adoption = load(record_dir)
    if adoption is None:
        return 0
    if command == ["old"]:
        old_process.exec_binary(adoption.old)
    try:
        Move(record_dir, adoption).finish()
    except (HaError, OSError) as exc:
        # systemd restarts this process, which resumes from the record.
        sys.stderr.write(f"{exc}\n")
        return 1
    mover_unit.remove(adoption.unit, run=_run)
    return 0


class Move:
    def __init__(
        self, record_dir: TrustedPath, adoption: Adoption, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK
    ) -> None:
        self.record_dir, self.adoption, self.run, self.clock = record_dir, adoption, run, clock
        self.new_node = NodeClient(adoption.rpc_address)
        self._client_is_back = False
        self._closed: Pool | None = None

    def finish(self) -> None:
        """Resume from the record, until the unit or the old process produces blocks."""
        if self.adoption.phase == ADOPTING:
            try:
                self._adopt()
            except (HaError, OSError) as exc:
                self._save("return", phase=RETURNING, reason=str(exc))
        if self.adoption.phase == RETURNING:
            try:
                self._roll_back()
            finally:
                self._end_drain()

    def _save(self, event: str, **changes: t.Any) -> None:
        self.adoption = save(self.record_dir, self.adoption, **changes)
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
            old_process.disable_restart(old, run=self.run)
            if adoption.client:
                client_move.disable_restart(adoption.client, run=self.run)
                self._drain(adoption.client.old.node.pid)
            with old_process.client(old, run=self.run) as node:
                # Not saved to disk, because that would add to the downtime.
                self.adoption = dataclasses.replace(self.adoption, block=self._next_block(node))
            old_process.stop(old, run=self.run, clock=self.clock)
            adopt_home.move_to_unit(home)
            # A script in the terminal may have restarted the node before its home was moved.
            self._refuse_holders(home.after)
        if is_first_run or systemd.active_state(adoption.service, run=self.run) in systemd.STOPPED_STATES:
            self._start_unit()
        downtime = self._wait_for_new_block(self.new_node, adoption.patience_s, self._detect_crash_loop)
        self._enable_unit()
        self._install_forwards()
        self._save("done", phase=ADOPTED, pause_s=downtime)

    def _drain(self, client_pid: int) -> None:
        """Have the execution client's pool included before its restart. A stuck pool does not prevent the move."""
        try:
            self._closed = find_pool(client_pid)
            if self._closed:
                self._closed.close(_MAX_CLOSED_S, run=self.run)
                self._closed.wait_for_inclusion(_DRAIN_TIMEOUT_S, clock=self.clock)
        except (HaError, OSError) as exc:
            sys.stderr.write(f"{exc}\n")

    def _end_drain(self) -> None:
        with contextlib.suppress(HaError, OSError):  # the rules expire
            if self._closed:
                self._closed.reopen(run=self.run)
        self._closed = None

    def _enable_unit(self) -> None:
        """Enable the units of node and client. This reloads systemd, so it is done after the downtime."""
        client = self.adoption.client
        systemd.enable(self.adoption.service, *([client.service] if client else []), run=self.run)

    def _install_forwards(self) -> None:
        adoption = self.adoption
        try:
            port_forwards.install(adoption.unit, adoption.forwards, adoption.subnets, adoption.published, run=self.run)
        except (HaError, OSError) as exc:
            sys.stderr.write(f"{exc}\n")  # the sequencer keeps running, and the run reports the forward

    def _start_unit(self) -> None:
        adoption, home = self.adoption, self.adoption.home
        adopt_home.close_old_path(home, f"moved to {home.after}, the home of {adoption.service}")
        for path in self._data_directories():
            tree.chown_tree(path, adoption.uid, adoption.gid, former=[home.uid])
        old_process.await_ports(adoption.old, clock=self.clock)
        if adoption.client:
            client_move.into_unit(adoption.client, run=self.run, clock=self.clock)
            self._end_drain()
        systemd.start(adoption.service, run=self.run)

    def _roll_back(self) -> None:
        adoption, home = self.adoption, self.adoption.home
        if adopt_home.place(home) == adopt_home.AFTER:
            try:
                self._take_from_unit()
            except (HaError, OSError) as exc:
                # The old path or the container is gone, so only the unit can continue.
                self._keep_unit(str(exc))
                return
        old = self.adoption.old
        port_forwards.remove(adoption.unit, run=self.run)  # unless the run that started the move did
        old_process.release(old, run=self.run)
        end = self.clock.monotonic() + adoption.patience_s
        downtime, reason, failed_starts = None, adoption.reason, 0
        while downtime is None:
            try:
                failed_starts += 1
                self._start_old()
                failed_starts = 0
                with old_process.client(old, run=self.run) as node:
                    downtime = self._wait_for_new_block(node, 2.0)
            except (HaError, OSError) as exc:
                is_timed_out = self.clock.monotonic() > end
                if not adoption.reason and (failed_starts == _MAX_FAILED_STARTS or (failed_starts and is_timed_out)):
                    # This is an undo, so the unit is known to work.
                    self._keep_unit(str(exc))
                    return
                if is_timed_out:
                    reason = f"{reason}. {exc}" if reason else str(exc)
                    break
                self.clock.sleep(0.2)
        for component in (self.adoption, *(self.adoption.client.components if self.adoption.client else ())):
            old_process.restore_restart_policy(component.old, run=self.run)
        # The unit cannot start without its home, so it was safe to keep until now.
        for component in (adoption, *(adoption.client.components if adoption.client else ())):
            self._remove_unit(component.unit, component.files)
        systemd.daemon_reload(run=self.run)
        # Both may hold secrets, and nothing reads them any more.
        scrubbed = dataclasses.replace(old, arguments=(), environment=())
        self._save("returned", phase=RETURNED, pause_s=downtime, reason=reason, old=scrubbed)

    def _remove_unit(self, unit: str, files_of_unit: Sequence[str]) -> None:
        self.run(["systemctl", "disable", "--quiet", "--no-reload", "--", f"{unit}.service"])
        unit_files.remove([join(UNITS, f"{unit}.service"), root_of(unit), *files_of_unit])

    def _start_old(self) -> None:
        adoption = self.adoption
        store = os.path.join(adoption.home.before, adoption.store)
        command = [sys.executable, "-I", join(self.record_dir, _ZIPAPP), self.record_dir, "old"]
        if adoption.client and not self._client_is_back:
            client_move.into_container(adoption.client, adoption.run, run=self.run, clock=self.clock)
            self._end_drain()
            self._client_is_back = True
        old_process.start(adoption.old, store, command, unit=old_unit(adoption.unit), run=self.run)

    def _keep_unit(self, reason: str) -> None:
        """Abort the rollback and continue with the unit. Move the home to it again if necessary."""
        adoption = self.adoption
        if systemd.active_state(adoption.service, run=self.run) in systemd.STOPPED_STATES:
            if adopt_home.place(adoption.home) == adopt_home.BEFORE:
                old_process.disable_restart(adoption.old, run=self.run)
                if adoption.client:
                    client_move.disable_restart(adoption.client, run=self.run)
                adopt_home.move_to_unit(adoption.home)
            self._start_unit()
        self._enable_unit()
        self._install_forwards()
        self._save("kept", phase=ADOPTED, reason=". ".join(filter(None, (adoption.reason, reason))))

    def _data_directories(self) -> list[str]:
        """Return the directories whose owner changes: the home, and a block store outside it, which is not moved."""
        store = os.path.join(self.adoption.home.after, self.adoption.store)
        return [self.adoption.home.after, *([] if store.startswith(f"{self.adoption.home.after}/") else [store])]

    def _take_from_unit(self) -> None:
        adoption, home = self.adoption, self.adoption.home
        is_undo = not adoption.reason
        old = adoption.old
        heir = Account(adoption.uid, adoption.gid) if is_undo else Account(old.uid, old.gid, old.groups)
        old, client = (
            old_process.restartable(old, home.before, run=self.run, moved_to=home.after, owner=heir),
            adoption.client,
        )
        if client:
            client_again = old_process.restartable(
                client.old, client.home.before, run=self.run, moved_to=client.home.after
            )
            helpers = tuple(
                dataclasses.replace(helper, old=old_process.restartable_sidecar(helper.old, client_again, run=self.run))
                for helper in client.helpers
            )
            client = dataclasses.replace(client, old=client_again, helpers=helpers)
        self.adoption = adoption = save(self.record_dir, adoption, old=old, client=client)
        if systemd.active_state(adoption.service, run=self.run) == "active":
            if is_undo:
                self._refuse_unsuitable()
            port_forwards.remove(adoption.unit, run=self.run)
            if client and is_undo:
                self._drain(systemd.read_main_pid(client.service, run=self.run))
            # Not saved to disk, because that would add to the downtime.
            self.adoption = dataclasses.replace(adoption, block=self._next_block(self.new_node) or adoption.block)
        systemd.stop(adoption.service, run=self.run)
        # A process of root continues with the unit's account, and so does the home.
        owner = (home.uid, home.gid) if old.uid != adoption.uid else (adoption.uid, adoption.gid)
        for path in self._data_directories():
            tree.chown_tree(path, *owner, former=[home.uid, adoption.uid], keeps_unsuitable=True)
        adopt_home.move_back(home, adoption.run)

    def _refuse_unsuitable(self) -> None:
        for path in self._data_directories():
            problem = tree.find_unsuitable_entry(path)
            if problem:
                raise AdoptError(f"{path} cannot be adopted, because it contains {problem}")

    def _refuse_holders(self, home: str) -> None:
        processes = holders([os.path.join(home, self.adoption.store)])
        if processes:
            raise AdoptError(f"The block store in {home} is still in use by {', '.join(processes)}. Stop what uses it")

    def _next_block(self, node: NodeClient) -> Block | None:
        """Return the next block of a running node, or its newest one if none is produced in time."""

        def height() -> int:
            try:
                return int(node.state()["height"])
            except RpcError:
                return 0

        first = height()
        newest = wait_until(
            height, lambda now: now > first, timeout=_NEXT_BLOCK_TIMEOUT_S, interval=_POLL_INTERVAL_S, clock=self.clock
        ).last
        try:
            block_hash = node.hash_of(newest) if newest else None
        except RpcError:
            return None
        return Block(newest, block_hash) if block_hash else None

    def _detect_crash_loop(self) -> None:
        """Raise AdoptError with the node's last log lines if systemd keeps restarting it."""
        service = self.adoption.service
        if systemd.restart_count(service, run=self.run) >= _MAX_RESTARTS:
            raise AdoptError(f"The node keeps exiting in {service}: {systemd.last_exit_summary(service, run=self.run)}")

    def _wait_for_new_block(self, node: NodeClient, timeout: float, check: Callable[[], None] = lambda: None) -> float:
        """Wait until a node has produced a block after the stop, and return the downtime in seconds.

        Raises AdoptError on a timeout, or if the block store lacks the last block from before the stop. ``check`` is
        called while the node does not respond, and may raise too.
        """
        before = self.adoption.block
        min_height = before.height if before else 0
        first: list[int] = []
        started = self.clock.monotonic()

        def poll_height() -> int:
            try:
                height = int(node.state()["height"])
            except RpcError:
                if self.clock.monotonic() - started > _SLOW_START_S:
                    check()
                return 0
            if height < min_height:
                raise AdoptError(f"The block store ends at block {height}, but should contain block {min_height}")
            first.append(height)
            return height

        result = wait_until(
            poll_height,
            lambda height: height > max([min_height, *first[:1]]),
            timeout=timeout,
            interval=_POLL_INTERVAL_S,
            clock=self.clock,
        )
        if not result.ok:
            raise AdoptError(f"No new block was produced within {timeout:g} s (height: {result.last})")
        if before is None:
            return 0.0
        if node.hash_of(before.height) != before.hash:
            raise AdoptError(f"Block {before.height} in the block store no longer has the hash {before.hash}")
        times = [node.block(height)["time_ns"] for height in range(before.height, result.last + 1)]
        return float(round(max(later - earlier for earlier, later in zip(times, times[1:])) / 1e9, 3))
