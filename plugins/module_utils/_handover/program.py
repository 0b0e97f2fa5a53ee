# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The handover process: resumes from the state on disk, runs the state machine and writes the receipt."""

from __future__ import annotations

import asyncio
import json
import re
import sys
import typing as t
from collections.abc import Mapping

from .._member.receipt import RECEIPT_RECORD, read_receipt
from .._proxy.client_proxy import read_proxy
from .._system import files, systemd
from .._system import journal as _journal
from .._system.errors import HaError
from .._system.trusted_path import from_unit, join
from .._system.wait import boot_clock
from . import after, coordinator, participant, record
from .host import Machine
from .node import end_listeners
from .protocol import CLUSTER, SINGLE, Driver, Finish
from .removal import remove_handover
from .runtime import CoordinatorRuntime, ParticipantRuntime, notify_watchdog
from .settings import Settings


def main(argv: list[str]) -> int:
    """Run the handover whose directory is the only argument. The outcome is in the receipt, not in the exit code."""
    directory = from_unit(argv[0])
    with files.open_regular(join(directory, "settings.json")) as handle:
        settings = Settings.load(json.load(handle))
    key = files.read_bytes(join(directory, "key")) or b""
    try:
        asyncio.run(Handover(settings).serve(key))
    except (HaError, OSError) as exc:
        # systemd restarts the process, and it resumes from the record.
        sys.stderr.write(f"{exc}\n")
        return 1
    remove_handover(settings)
    return 0


def _count_repeated_aborts(earlier: Mapping[str, t.Any], run: str, end: Finish) -> int:
    """Return how many consecutive earlier handovers were aborted for this reason, ignoring any numbers in it."""
    if earlier.get("run") == run:  # this process was interrupted
        return int(earlier.get("repeats") or 0)
    reasons = (re.sub(r"\d+", "", str(reason or "")) for reason in (earlier.get("reason"), end.reason))
    is_same = end.outcome == earlier.get("outcome") == "aborted" and len({*reasons}) == 1
    return int(earlier.get("repeats") or 0) + 1 if is_same else 0


class Handover:
    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.opened = boot_clock()
        self.machine = Machine(settings, journal=self.journal)
        self.receipt: dict[str, t.Any] = {
            "run": settings.run,
            "to": settings.to,
            "member": settings.member,
            "coordinator": settings.coordinator,
            "final": False,
            "outcome": "running",
            "reason": "",
            "n": None,
            "hash": None,
            "parts": {},
        }

    def journal(self, event: str, facts: dict[str, t.Any]) -> None:
        _journal.append(self.settings.journal, self.settings.run, event, facts)

    def write(self) -> None:
        RECEIPT_RECORD.write(self.settings.state, self.receipt)

    async def serve(self, key: bytes) -> None:
        """Run the handover until it has ended here and no other member waits for the outcome."""
        settings, problem = self.settings, ""
        begin = record.begin(settings)
        if not begin.before:
            # No node is stopped yet, and each of these steps can take seconds on a busy host.
            notify_watchdog()
            record.write(settings, record.OPEN)
            try:
                self.machine.check()
                notify_watchdog()
                # After the commit, a reboot must start this member's node, in the mode of its link.
                systemd.enable(settings.service, run=self.machine.run)
            except HaError as exc:
                problem = exc.message
            notify_watchdog()
        elif settings.leads:
            if begin.before == record.COMMITTED and settings.to == CLUSTER:
                # This process may have died between the rename and the check for stray nodes.
                self.machine.end_old_nodes(spared=settings.service)
            # Participants may be stopped until they receive the outcome through this port.
            for killed_process in end_listeners("{}:{}".format(*settings.address)):
                self.journal("port_freed", killed_process)
        module: t.Any = coordinator if settings.leads else participant
        driver: Driver[t.Any] = Driver(module.step, settings.plan, module.initial(settings.plan))
        options: dict[str, t.Any] = {
            "host": self.machine, "run": settings.run, "key": key, "address": settings.address, "journal": self.journal,
        }  # fmt: skip
        local_address = settings.members[settings.member]
        self.runtime: CoordinatorRuntime | ParticipantRuntime = (
            CoordinatorRuntime(driver, set(settings.members.values()) - {local_address}, **options)
            if settings.leads
            else ParticipantRuntime(driver, local_address, **options)
        )
        await self.runtime.serve(begin, problem, self.ended)

    def ended(self, end: Finish) -> None:
        """Write the outcome to the receipt immediately, and later whether block production continues."""
        stored_receipt = read_receipt(self.settings.state)
        if stored_receipt.get("run") == self.settings.run and stored_receipt.get("final"):
            return  # it finished before a restart, and only other members still needed the outcome
        state = self.runtime.driver.state
        self.receipt["repeats"] = _count_repeated_aborts(stored_receipt, self.settings.run, end)
        self.receipt.update(outcome=end.outcome, reason=end.reason, n=state.n or None, hash=state.hash or None)
        self.receipt["parts"] = self.parts()
        if self.machine.client_ahead.result:
            self.receipt["abandoned_block"] = self.machine.client_ahead.result
        if self.machine.behind:
            self.receipt["problem"] = self.machine.behind
        self.write()
        self.receipt.update(after.watch(self.machine, end.outcome, state.n, state.hash))
        if end.outcome == "committed":
            self.machine.intake.await_step_down(is_aborted=False)
        if self.receipt.get("healthy", not self.settings.leads) or not self.settings.intake_required:
            self.machine.intake.reopen()
        if self.settings.to == SINGLE and end.outcome == "committed":
            self.receipt["transfer_downtimes_s"] = after.measure_transfers(self.machine, state.n)
        self.receipt.update(parts=self.parts(), final=True)
        summary = {name: self.receipt[name] for name in ("outcome", "reason", "n", "hash", "parts")}
        self.journal("handover_closed", summary)
        self.write()

    def parts(self) -> dict[str, float]:
        """Return how long each part of the handover took on this host, in seconds."""
        marks = {**self.runtime.marks, **self.machine.marks, "opened": self.opened}
        spans = {
            "arm_s": ("opened", "freeze"),
            "wait_block_s": ("freeze", "block"),
            "stop_s": ("block", "stopped"),
            "last_block_s": ("block", "frozen"),
            "prove_s": ("stopped", "proven"),
            "agree_s": ("frozen" if "frozen" in marks else "paused", "agreed"),
            "reach_s": ("asked", "reached"),
            "commit_s": ("agreed", "committed"),
            "start_s": ("told", "started"),
            "election_s": ("started", "stood"),
            "first_block_s": ("started", "first_block"),
            "clients_held_s" if read_proxy(self.settings.unit) else "clients_refused_s": (
                "intake_closed",
                "intake_opened",
            ),
        }
        return {
            name: round(marks[end] - marks[begin], 4)
            for name, (begin, end) in spans.items()
            if begin in marks and end in marks and marks[end] >= marks[begin]
        }
