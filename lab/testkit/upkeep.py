# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Routine work on a member, while a client that opens a connection for each request counts its transactions."""

from __future__ import annotations

from collections.abc import Sequence

from lab import machine
from lab.settings import Host, Settings
from lab.testkit.clients import Client, Count


def count_during(lab: Settings, host: Host, commands: Sequence[str]) -> Count:
    """An open connection would survive a gap in the proxy's rules. The rate is high enough to hit a short one."""
    with Client(lab, host, rate=50, keep_alive=False) as client:
        for command in commands:
            machine.execute(host, ["sh", "-ec", f"sleep 0.5; {command}; sleep 0.5"], timeout=180)
    return client.count()
