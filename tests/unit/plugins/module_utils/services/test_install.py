# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installing, upgrading and removing a member's services."""

from __future__ import annotations

import contextlib
import itertools
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import member_services, mounts
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files
from tests.unit.plugins.module_utils.services.fake_host import Crash, FakeHost

GUARD, WATCH = "evnode-guard-chain.service", "evnode-watch-chain.service"
DRAIN = "evnode-drain-chain.service"


def downgrade(host: FakeHost, kind: str, suffixes: t.Sequence[str] = ("pyz", "service")) -> None:
    """Run the service from the files of an earlier release."""
    for suffix in suffixes:
        host.path(kind, suffix).write_text("old")
    host(["systemctl", "daemon-reload"])
    host(["systemctl", "restart", host.path(kind).name])
    host.commands.clear()


def test_check_mode_predicts_the_changes_and_a_second_run_has_none(host: FakeHost) -> None:
    predicted = host.install(check=True)
    assert (host.commands, list(host.directory.iterdir())) == ([], [])
    assert host.install() == predicted
    others = {"evnode-gone-chain.path", "evnode-da-chain.service", "evnode-repair-chain.path"}
    assert host.enabled == host.running.keys() == {GUARD, WATCH, DRAIN, *others}
    host.commands.clear()
    assert host.install() == [] == host.commands


def test_an_upgrade_restarts_only_the_changed_service_and_never_stops_it(host: FakeHost) -> None:
    """A stop would delete the guard's record of its interventions."""
    host.install()
    downgrade(host, "guard")
    assert host.install() == [f"write {host.path('guard', 'pyz')}", f"write {host.path('guard')}"]
    assert host.commands == [["enable", GUARD], ["restart", GUARD]]


@pytest.mark.parametrize("outdated", [(), ("pyz",), ("service",), ("pyz", "service")])
def test_the_next_run_finishes_an_interrupted_one(
    host: FakeHost, monkeypatch: pytest.MonkeyPatch, outdated: tuple[str, ...]
) -> None:
    host.install()
    expected = dict(host.running), sorted(host.directory.iterdir())
    write, steps_left = files.write_atomic, -1

    def step() -> None:
        nonlocal steps_left
        steps_left -= 1
        if steps_left == -1:
            raise Crash

    monkeypatch.setattr(files, "write_atomic", lambda *arguments, **options: step() or write(*arguments, **options))
    host.before_command = step
    for crash_at in itertools.count():
        steps_left = -1
        if outdated:
            downgrade(host, "guard", outdated)
        else:
            member_services.remove(host.member, check=False, run=host)
        steps_left = crash_at
        with contextlib.suppress(Crash):
            host.install()
        if steps_left >= 0:
            break
        if len(outdated) == 2:
            # After a reboot, the new unit would wait in vain for the old binary to report readiness.
            assert host.path("guard").read_bytes() == b"old" or host.path("guard", "pyz").read_bytes() != b"old"
        assert host.install()
        assert (host.running, sorted(host.directory.iterdir())) == expected
        assert host.enabled == host.running.keys()
    assert crash_at > 3


def test_a_stopped_service_is_started(host: FakeHost) -> None:
    host.install()
    host(["systemctl", "stop", GUARD])
    assert not member_services.is_guard_active(host.member, run=host)
    assert host.install(check=True) == host.install() == [f"start {GUARD}"]
    assert member_services.is_guard_active(host.member, run=host)


@pytest.mark.parametrize("kind", ["watch", "guard"])
def test_a_disabled_service_is_upgraded_and_stays_off(host: FakeHost, kind: str) -> None:
    unit = host.path(kind).name
    host.install()
    downgrade(host, kind)
    host(["systemctl", "disable", "--now", unit])
    assert len(host.install()) == 2
    assert host.install() == []
    assert unit not in host.enabled and unit not in host.running


def test_a_disabled_service_that_is_running_is_restarted_but_not_enabled(host: FakeHost) -> None:
    host.install()
    expected = dict(host.running)
    downgrade(host, "guard")
    host.enabled.remove(GUARD)
    host.install()
    assert host.running == expected and GUARD not in host.enabled


def test_the_drain_service_of_a_stopped_node_is_enabled_and_waits_for_its_start(host: FakeHost) -> None:
    host.node_state = "inactive"
    host.install()
    assert DRAIN in host.enabled and DRAIN not in host.running
    assert host.install() == []
    host.node_state = "active"
    assert host.install() == [f"start {DRAIN}"]


def test_a_masked_service_stays_masked(host: FakeHost) -> None:
    host.path("watch").symlink_to("/dev/null")
    host.install()
    assert host.path("watch").is_symlink() and WATCH not in host.running


def test_all_services_are_removed_together(host: FakeHost) -> None:
    host.install()
    predicted = member_services.remove(host.member, check=True, run=host)
    records = Path(host.member.config_dir).glob("*/*")
    assert len(predicted) == 15 == len([*host.directory.iterdir(), *Path(mounts.MOUNTS_UNITS).glob("*/*"), *records])
    assert member_services.remove(host.member, check=False, run=host) == predicted
    assert not list(host.directory.iterdir()) and not host.running


def test_only_the_upgrade_of_a_running_service_needs_a_restart(host: FakeHost) -> None:
    """The guard runs since before the cutover, and must not make the other services wait for one member at a time."""
    host.install()
    host(["systemctl", "stop", "evnode-da-chain.service"])
    host.path("da").unlink()
    assert not member_services.needs_restart(host.member, run=host)
    downgrade(host, "guard")
    assert member_services.needs_restart(host.member, run=host)


def test_an_update_installs_no_further_service(host):
    assert member_services.update(host.member, check=False, run=host) == []
    host.install()
    host.path("guard").unlink()
    host.path("watch").write_text("outdated")
    assert member_services.update(host.member, check=False, run=host) == [f"write {host.path('watch')}"]
    assert not host.path("guard").exists()
