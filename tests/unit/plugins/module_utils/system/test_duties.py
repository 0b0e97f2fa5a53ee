# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A duty that raises continues, and its error reaches the journal, status and the metrics."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import protections
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair import service as da_monitor
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import duties
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.daemon import Watchdog
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import http_server, metrics
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig

CONFIG = WatchConfig("", 0, "127.0.0.1:1", "127.0.0.1:1")


@pytest.fixture
def guard(tmp_path, monkeypatch, fake_clock):
    (tmp_path / "guard").mkdir()
    monkeypatch.setenv("RUNTIME_DIRECTORY", str(tmp_path / "guard"))
    monkeypatch.setattr(duties, "runtime_directory", lambda kind, _unit: str(tmp_path / kind))
    return Watchdog(60, fake_clock)


def test_each_duty_is_logged_once_a_minute(guard, fake_clock, caplog):
    for _poll in range(150):
        for duty in ("store flush", "role check"):
            guard.run_once(duty, mock.Mock(side_effect=OSError("I/O error")))
        fake_clock.sleep(1)
    assert caplog.text.count("ALERT: The store flush has failed with OSError: I/O error") == 3
    assert len(caplog.records) == 6


def test_an_error_shows_in_status_and_metrics_for_ten_minutes(guard, fake_clock):
    guard.run_once("store flush", mock.Mock(side_effect=ValueError))
    fake_clock.sleep(599)
    guard.run_once("store flush", int)
    guard.errors.publish()
    reason = "the store flush in evnode-guard-chain.service failed with ValueError"
    assert protections._failed_duties_problem("chain").reason == reason
    assert 'evnode_ha_service_failed_duties{service="guard"} 1' in metrics.render_metrics(CONFIG)
    fake_clock.sleep(2)
    guard.errors.publish()
    assert protections._failed_duties_problem("chain") is None
    assert 'evnode_ha_service_failed_duties{service="guard"} 0' in metrics.render_metrics(CONFIG)


def test_a_report_that_cannot_be_written_is_retried(guard, tmp_path):
    (tmp_path / "guard").rmdir()
    guard.errors.publish()
    (tmp_path / "guard").mkdir()
    guard.errors.publish()
    assert list(duties.read_failed_duties("guard", "chain")) == ["error report"]


def test_a_full_disk_does_not_leave_the_last_healthy_report(guard, monkeypatch):
    guard.errors.publish()
    guard.run_once("store flush", mock.Mock(side_effect=OSError))
    with monkeypatch.context() as full:
        full.setattr(duties, "write_atomic", mock.Mock(side_effect=OSError("No space left on device")))
        guard.errors.publish()
    assert 'evnode_ha_service_failed_duties{service="guard"} 1' in metrics.render_metrics(CONFIG)
    guard.errors.publish()
    assert list(duties.read_failed_duties("guard", "chain")) == ["store flush", "error report"]


@pytest.mark.parametrize("content", ["{", "[]"])
def test_a_damaged_report_is_an_error(guard, tmp_path, content):
    (tmp_path / "guard" / "failed_duties.json").write_text(content)
    with pytest.raises(HaError, match="does not contain a valid report"):
        duties.read_failed_duties("guard", "chain")


def test_the_da_monitor_continues_and_does_not_quote_an_unknown_error(guard, monkeypatch, caplog):
    read = mock.Mock(side_effect=[ValueError("Bearer s3cret"), KeyboardInterrupt])
    monkeypatch.setattr(da_monitor.disks, "publish", str)
    monkeypatch.setattr(guard, "start", int)
    replaced = {"read_proxy_variables": read, "Watchdog": lambda _s: guard, "start_logging": str}
    with mock.patch.multiple(da_monitor, **replaced), pytest.raises(KeyboardInterrupt):
        da_monitor.main(['{"unit": "chain"}'])
    guard.errors.publish()
    assert duties.read_failed_duties("guard", "chain") == {"DA probe": "ValueError"}
    assert "in poll" in caplog.text and "s3cret" not in caplog.text


def test_a_route_that_fails_responds_with_an_error(guard, monkeypatch, caplog):
    monkeypatch.setattr(http_server, "render_metrics", mock.Mock(side_effect=KeyError))
    assert http_server.HttpServer(CONFIG, None, guard.errors)._render("/metrics")[0] == 500
    assert "The response at /metrics has failed with KeyError" in caplog.text
