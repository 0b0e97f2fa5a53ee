# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send ten transactions a second to whichever host produces the blocks."""

from __future__ import annotations

import contextlib
import threading
import uuid
from collections.abc import Iterator

from lab import traffic
from lab.settings import Settings
from lab.testkit import history

_INTERVAL_S = 0.1
_TRANSACTIONS_PER_LOOKUP = 5


@contextlib.contextmanager
def light_traffic(lab: Settings) -> Iterator[None]:
    """They all write one key, because testapp's headers grow with each key that a block writes."""
    stopped = threading.Event()
    senders = {host.name: traffic.Sender(host.address, lab.layout.ports["app"], host.name) for host in lab.hosts}

    def send() -> None:
        target, sent = lab.hosts[0].name, 0
        while not stopped.wait(_INTERVAL_S):
            if sent % _TRANSACTIONS_PER_LOOKUP == 0:
                target = next(iter(history.leaders(lab)), target)
            sent += 1
            senders[target].offer(f"k={uuid.uuid4().hex[:8]}")  # the node drops a transaction that it has seen

    thread = threading.Thread(target=send)
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        thread.join()
