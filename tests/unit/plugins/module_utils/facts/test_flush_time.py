# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The duration of a node's flushes, as sampled from /proc."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import flush_time
from tests.unit.plugins.conftest import FakeClock


def measure(tmp_path, monkeypatch, flush_at):
    """``flush_at``: the number of the flush that the thread is in at a time, or else the content of its file."""
    monkeypatch.setattr(flush_time.platform, "machine", lambda: "x86_64")
    thread = tmp_path / "7/task/8"
    thread.mkdir(parents=True)

    class Thread(FakeClock):
        def sleep(self, seconds):
            super().sleep(seconds)
            state = flush_at(self.monotonic() - began)
            (thread / "syscall").write_text(state if isinstance(state, str) else "75 0x9 0x0")
            (thread / "io").write_text(f"syscr: 1\nsyscw: {state}\n")

    clock = Thread()
    began = clock.monotonic()
    return flush_time.measure_flush_s(7, str(tmp_path), clock), clock.monotonic() - began


@pytest.mark.parametrize("seconds", [0.2, 0.6, 1.4])
def test_flushes_that_follow_each_other_are_told_apart(tmp_path, monkeypatch, seconds):
    measured, _elapsed = measure(tmp_path, monkeypatch, lambda now: int(now / seconds))
    assert seconds - 0.1 <= measured <= seconds


def test_a_flush_that_hangs(tmp_path, monkeypatch):
    assert measure(tmp_path, monkeypatch, lambda _now: 1)[0] > 3


def test_one_slow_flush_is_no_slow_disk(tmp_path, monkeypatch):
    assert measure(tmp_path, monkeypatch, lambda now: 1 if now < 1.5 else "202 0x1")[0] == 0


@pytest.mark.parametrize("flush_at", [lambda _now: "running", lambda _now: "202 0x1", lambda now: int(now * 100)])
def test_a_busy_or_idle_node_on_a_fast_disk_needs_only_a_glance(tmp_path, monkeypatch, flush_at):
    measured, elapsed = measure(tmp_path, monkeypatch, flush_at)
    assert measured == 0 and elapsed < 0.5


def test_a_process_that_has_exited(tmp_path, fake_clock):
    assert flush_time.measure_flush_s(7, str(tmp_path), fake_clock) == 0
