# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Journal priorities, and when a service pings systemd's watchdog."""

from __future__ import annotations

import logging
import os
import socket

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import daemon


@pytest.fixture
def systemd(monkeypatch):
    """The notification socket."""
    name = f"evnode-test-{os.getpid()}"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as server:
        server.bind(f"\0{name}")
        server.setblocking(False)
        monkeypatch.setenv("NOTIFY_SOCKET", f"@{name}")
        yield server


def pings(watchdog, systemd):
    watchdog.poll()
    try:
        return systemd.recv(100) == b"WATCHDOG=1"
    except BlockingIOError:
        return False


def test_one_hung_loop_stops_the_pings(systemd, fake_clock, caplog):
    watchdog = daemon.Watchdog(60, fake_clock)
    assert "NOTIFY_SOCKET" not in os.environ
    watchdog.heartbeat("first loop")
    for is_pinged in (True, False):
        fake_clock.sleep(40)
        watchdog.heartbeat("second loop")
        assert pings(watchdog, systemd) is is_pinged
    assert "The first loop has hung for 80 s" in caplog.text
    watchdog.heartbeat("first loop")
    assert pings(watchdog, systemd)


def test_time_in_a_disk_stall_does_not_count(systemd, fake_clock, monkeypatch):
    watchdog = daemon.Watchdog(60, fake_clock)
    watchdog.heartbeat("loop")
    for state, seconds, is_pinged in (("D", 3600, True), ("S", 50, True), ("S", 50, False)):
        monkeypatch.setattr(daemon, "stat_fields", lambda path, state=state: [state] if os.path.exists(path) else [])
        fake_clock.sleep(seconds)
        assert pings(watchdog, systemd) is is_pinged


@pytest.mark.parametrize(("level", "priority"), [(logging.INFO, 6), (logging.WARNING, 4), (logging.ERROR, 3)])
def test_every_line_has_its_journal_priority(level, priority):
    record = logging.makeLogRecord({"levelno": level, "msg": "one\ntwo"})
    assert daemon.JournalFormatter().format(record) == f"<{priority}>one\n<{priority}>two"
