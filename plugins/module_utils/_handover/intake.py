# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Close the client ports of this host for a handover, and open them again."""

from __future__ import annotations

import sys
import threading
import time
import typing as t
from collections.abc import Callable
from dataclasses import dataclass

from .._drain.drain import close_client_ports, wait_for_step_down
from .._drain.drain_mark import NOTICE_S, set_drained
from .._member.seal import highest_block
from .._node.rpc import NodeClient
from .._system.errors import HaError
from .._system.nftables import open_intake
from .._system.wait import boot_clock
from .freeze import Freezer
from .node import NodeUnit
from .protocol import CLUSTER, SINGLE, Failed, IntakeClosed
from .settings import Settings, drain_timeout_s

POLL_INTERVAL_S = 0.04


@dataclass
class Intake:
    settings: Settings
    unit: NodeUnit
    client: NodeClient
    freezer: Freezer
    head: Callable[[], int | None]
    journal: Callable[[str, dict[str, t.Any]], None]

    def close(self, token: threading.Event) -> IntakeClosed | Failed:
        """Close the client ports. The coordinator also waits until the accepted transactions are in blocks."""
        settings = self.settings
        if settings.holds_filter_polls and not settings.intake_ports:
            set_drained(settings.unit, is_on=True)
            token.wait(NOTICE_S if settings.leads else 0)
            return IntakeClosed()
        # With closed ports, clients would wait a lazy interval for the block that shows a working sequencer.
        if settings.lazy and settings.to == CLUSTER and (stall := self.freezer.await_idle(token)):
            return stall
        try:
            if settings.intake_ports:
                close_client_ports(
                    settings.unit,
                    settings.intake_ports,
                    settings.execution_rpc,
                    self.unit.run,
                    participants=settings.members.values(),
                )
                self.unit.marks.setdefault("intake_closed", boot_clock())
        except HaError as exc:
            if settings.intake_required:
                return Failed(f"the client ports (evnode_intake_ports) could not be closed: {exc.message}")
            self.journal("intake_open", {"reason": exc.message})
            return IntakeClosed()
        if not settings.leads:
            return IntakeClosed()
        scrape_time = boot_clock() + settings.scrape_interval
        deadline = scrape_time + min(settings.limits.freeze, drain_timeout_s(settings.block_time))
        scraped_height: int | None = None
        while boot_clock() < deadline and not token.is_set():
            height = self.head()
            if scraped_height is None and boot_clock() >= scrape_time:
                scraped_height = height
            # A block may have been in progress at the last scrape, so only the one after it has the scraped
            # transactions.
            if scraped_height is not None and height is not None and height >= scraped_height + 2:
                return IntakeClosed()
            time.sleep(POLL_INTERVAL_S)
        # A cluster that produces no blocks accepts no transactions either, and an idle lazy chain had none to include.
        if (settings.to == SINGLE or settings.lazy) and not token.is_set():
            return IntakeClosed()
        return Failed(f"no new blocks after the client ports were closed; last height {scraped_height}")

    def await_step_down(self, *, is_aborted: bool) -> None:
        """Wait until no absent member leads without a quorum. After an abort, a new block proves the quorum."""
        settings = self.settings
        logged: int | None = None

        def has_quorum() -> bool:
            """The node also catches up on older blocks. It responds only once it has a leader, who fills its log."""
            nonlocal logged
            if not is_aborted:
                return False
            try:
                height = int(self.client.state()["height"])
                if logged is None:
                    logged = max(highest_block(settings.state_dir, settings.unit)[0], height)
            except HaError:
                return False
            return height > logged

        if settings.intake_ports:
            stale_leaders = wait_for_step_down(settings.unit, settings.members.values(), has_quorum)
            if stale_leaders:
                self.journal("stale_leaders", {"members": stale_leaders})

    def reopen(self) -> None:
        if self.settings.holds_filter_polls:
            set_drained(self.settings.unit, is_on=False)
        if self.settings.intake_ports:
            try:
                open_intake(self.settings.table, run=self.unit.run)
                set_drained(self.settings.unit, is_on=False)
                self.unit.marks.setdefault("intake_opened", boot_clock())
            except HaError as exc:
                # Do not fail the handover: the run's next step opens the ports, or fails with the reason.
                sys.stderr.write(f"{exc.message}\n")
