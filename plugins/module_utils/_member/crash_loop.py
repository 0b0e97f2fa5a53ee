# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Delay the restarts of a member that keeps crashing, and tell whether one does.

A node that has just started is the likeliest to be elected with blocks missing, and each such election costs the
healthy members time. It is never stopped for good: it may be needed as a voter, and its problem may pass. systemd's
RestartSteps= needs version 254, never resets, and would also count the exit after every lost leadership.
"""

from __future__ import annotations

import re
import time

from .._system import systemd
from .._system.files import read_bytes
from .._system.process import Runner
from .._system.trusted_path import join
from .guard_state import HAS_LED, guard_directory

COMMAND_NAME = "evnode-ha-restart-delay"
"""Identifies the command among a unit's ExecStartPre= lines."""
MIN_CRASHES = 3
"""So many crashes in a row are a crash loop."""
DELAYS_S = (2, 4, 8, 16, 30)
"""Added to RestartSec=, from ``MIN_CRASHES`` on. The last one is the cap."""
_RESET_AFTER_S = 60
"""A node that has run for this long starts with a count of 0."""
RECOVERED_AFTER_S = 20
"""A node that has run for this long is no longer reported."""
_RECORD = "crashes"
"""In the guard's directory: the count, and the Unix time of the node's last start."""
_RESTART_MESSAGE_ID = "5eb03494b6584870a536b337290809b3"  # systemd's "Scheduled restart job"

_DELAY_CASES = "".join(f"{count}) delay={delay} ;; " for count, delay in enumerate(DELAYS_S[:-1], MIN_CRASHES))
_DELAY_SCRIPT = (
    "export PATH=/usr/bin:/bin; "
    "unit=$1 record=$2 leader_mark=$3 mode_link=$4; "
    'test -w "${record%/*}" || exit 0; '
    'test "$(readlink "$mode_link")" = raft || exit 0; '
    "now=$(date +%s) delay=0; "
    'read -r count started 2>/dev/null <"$record"; '
    # The shell exits on arithmetic with anything but a number, and reads a leading zero as octal.
    'for number in "$count" "$started"; do '
    'case $number in ""|*[!0-9]*|0?*) count=0 started=0 ;; esac; '
    "done; "
    f"if test $((now - started)) -ge {_RESET_AFTER_S} || "
    'test "$(systemctl show --property=NRestarts --value -- "$unit")" = 0; then '
    "count=0; "
    # The guard marks a process that was the leader. Its exit after a lost leadership is no crash.
    'elif ! test -e "$leader_mark"; then '
    "count=$((count + 1)); "
    f'test "$count" -lt {MIN_CRASHES} || case $count in {_DELAY_CASES}*) delay={DELAYS_S[-1]} ;; esac; '
    "fi; "
    'rm -f "$leader_mark"; '
    'echo "$count $((now + delay))" >"$record"; '
    'test "$delay" = 0 && exit 0; '
    'echo "The node has crashed $count times in a row, and starts in $delay s."; '
    'sleep "$delay"; '
    "exit 0"
)


def delay_command(unit: str, mode_link: str) -> list[str]:
    """Return the command that counts a member's crashes and delays its start. It runs as the service account.

    It does nothing outside a cluster or without a guard, and never fails. A start by an operator or a run resets
    systemd's count of restarts, and with it this one.
    """
    directory = guard_directory(unit)
    files = [join(directory, _RECORD), join(directory, HAS_LED), mode_link]
    return ["/bin/sh", "-c", _DELAY_SCRIPT, COMMAND_NAME, f"{unit}.service", *files]


def count_crashes(unit: str, since_s: float | None, run: Runner) -> int:
    """Return how often in a row a member's node has crashed if it is in a crash loop, or else 0.

    ``since_s``: how long the unit has been in its current state.
    """
    state = systemd.active_state(f"{unit}.service", run=run)
    if state == "inactive" or (state == "active" and (since_s or 0) >= RECOVERED_AFTER_S):
        return 0
    record = _read_record(unit)
    if record is None:
        # Without the record, which is in the guard's directory, every recent restart counts.
        match = [f"UNIT={unit}.service", f"MESSAGE_ID={_RESTART_MESSAGE_ID}", "_PID=1"]
        count = len(systemd.query_journal(f"--since=-{_RESET_AFTER_S}s", *match, run=run).stdout.splitlines())
    elif state == "failed":
        count = 0  # it was stopped, because a unit that writes the record has no start limit
    else:
        found = re.match(rb"\d{1,9}(?= )", record)
        count = int(found[0]) if found else 0
    return count if count >= MIN_CRASHES else 0


def seconds_until_recovered(unit: str) -> float:
    """Return how much longer a node that has come out of a crash loop must run before it is no longer reported."""
    record = _read_record(unit)
    found = re.match(rb"(\d{1,9}) (\d{1,12})", record or b"")
    if not found or int(found[1]) < MIN_CRASHES:
        return 0.0
    # The record is rounded down to seconds, and written just before the start.
    return min(max(int(found[2]) + 2 + RECOVERED_AFTER_S - time.time(), 0.0), RECOVERED_AFTER_S)


def _read_record(unit: str) -> bytes | None:
    return read_bytes(join(guard_directory(unit), _RECORD), max_bytes=4096, follow_link=False)
