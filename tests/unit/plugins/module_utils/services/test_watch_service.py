# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import json
import os
import shlex
import socket
import subprocess
import sys
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.raft_record import state_directory
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import install as host_service
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import watch_service
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import Clock
from tests.unit.plugins.conftest import Commands, FakeClock, Server

# A URL of an execution client, among others.
NASTY = ["", "http://h/it's%20here", '{"a": "b c"}', "$HOME ${HOME} $$", "back\\slash \\n", "%n;", ";", "ünï", "-x"]


class Host(t.NamedTuple):
    member: Member
    systemctl: t.Any
    clock: Clock

    def install(self, *, check: bool = False) -> list[str]:
        return watch_service.install(self.member, check=check, run=self.systemctl, clock=self.clock)


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, commands: Commands, fake_clock: FakeClock) -> Host:
    """A member whose watch service has no port, and whose systemctl succeeds."""
    service = host_service.Service(f"{tmp_path}/w.pyz", f"{tmp_path}/w.service")
    monkeypatch.setattr(watch_service, "_service", lambda _member: service)
    monkeypatch.setattr(watch_service, "_OTHERS", ())
    monkeypatch.setattr(watch_service, "_FOR_METRICS", ())
    commands.answer(["systemctl"])
    profile = {"unit": "chain", "rpc_address": "127.0.0.1:1", "execution": {"eth_url": NASTY[1]}, "block_time_s": 1.0}
    me = {"name": "node-1", "node_id": "node-1", "address": "127.0.0.1", "raft_address": "127.0.0.1:2"}
    return Host(Member(profile, {"number": 1, "members": [me]}, "node-1", watch_port=0), commands, fake_clock)


@pytest.fixture
def answering(host: Host) -> Host:
    """The same with a port, at which the service is to answer."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    return host._replace(member=host.member._replace(watch_port=port))


def settings_in(unit: Path) -> dict[str, t.Any]:
    """What the unit gives its program."""
    command = unit.read_text().partition("ExecStart=")[2].splitlines()[0]
    settings: dict[str, t.Any] = json.loads(shlex.split(command)[-1])
    return settings


def test_without_a_port_the_service_only_hands_the_leadership_on(host: Host, tmp_path: Path) -> None:
    members = [
        {"name": f"node-{number}", "node_id": str(number), "raft_address": f"10.0.0.{number}:1", "address": "127.0.0.1"}
        for number in (1, 2, 3)
    ]
    member = host.member._replace(name="node-2", cluster={"number": 1, "members": members})
    assert len(host._replace(member=member).install()) == 2
    settings = settings_in(tmp_path / "w.service")
    assert (settings["port"], settings["cluster"]["node_id"]) == (0, "2")
    # The next one first, so that each has its turn.
    assert settings["cluster"]["others"] == ["10.0.0.3:1", "10.0.0.1:1"]
    assert settings["raft_logs"] == {"cluster": 1, "members": {str(n): f"10.0.0.{n}:1" for n in (1, 2, 3)}}
    assert f"StateDirectory={state_directory('chain')}\n" in (tmp_path / "w.service").read_text()


def test_the_service_survives_an_upgrade_of_the_operating_system(
    host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Ansible may run modules with python3.11, which an upgrade replaces by python3.13."""
    monkeypatch.setattr(sys, "executable", os.path.realpath("/usr/bin/python3"))
    host.install()
    assert "ExecStart=/usr/bin/python3 " in (tmp_path / "w.service").read_text()


def test_with_forced_inclusion_the_leadership_stays(host: Host, tmp_path: Path) -> None:
    forced = {"effective": {"da.forced_inclusion_namespace": {"value": "forced"}}}
    member = host.member._replace(profile={**host.member.profile, **forced})
    host._replace(member=member).install()
    assert settings_in(tmp_path / "w.service")["cluster"] is None


class Patient:
    """Time that does not pass for who waits, so that a busy machine fails no test."""

    sleep = staticmethod(time.sleep)

    def monotonic(self) -> float:
        return 0


def test_the_service_answers_once_it_is_installed(answering: Host, tmp_path: Path) -> None:
    host = answering
    settings = {"listen": "127.0.0.1", "port": host.member.watch_port, "rpc_address": ":1", "raft_address": ":1"}
    started = []

    def start(_argv: list[str]) -> Result:
        started.append(subprocess.Popen([sys.executable, "-I", f"{tmp_path}/w.pyz", json.dumps(settings)]))
        host.systemctl.answer(["systemctl", "show"], "ActiveState=active\n")
        return Result(0, "", "")

    host.systemctl.answer_with(["systemctl", "restart", "--", "w.service"], start)
    foretold = host.install(check=True)
    assert started == []
    try:
        again = host._replace(clock=Patient())
        assert again.install() == foretold == [f"write {tmp_path}/w.pyz", f"write {tmp_path}/w.service"]
        assert again.install() == []
    finally:
        for process in started:
            process.kill()
            process.wait()


def test_a_service_that_does_not_answer_is_an_error_in_every_run(answering: Host) -> None:
    for _run in range(2):
        with pytest.raises(HaError, match=r"w\.service did not respond at http://127\.0\.0\.1:\d+/leader .*refused"):
            answering.install()


class Died(Exception):
    """The host has lost its power."""


class Systemd:
    """systemctl for one unit. The host dies after ``commands_left`` commands."""

    def __init__(self, unit: Path) -> None:
        self.unit = unit
        self.commands_left: int | None = None
        self.is_enabled = False
        self.running: bytes | None = None
        """The program that the service has started."""

    def __call__(self, argv: t.Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        if argv[1] == "show":
            enabled = ("enabled" if self.is_enabled else "disabled") if self.unit.exists() else ""
            active = "active" if self.running else "inactive"
            return Result(0, f"UnitFileState={enabled}\nActiveState={active}\n", "")
        if self.commands_left == 0:
            raise Died
        if self.commands_left:
            self.commands_left -= 1
        if argv[1] in ("enable", "disable"):
            self.is_enabled = argv[1] == "enable"
        if argv[1] in ("stop", "restart", "disable"):
            self.running = None
        if argv[1] in ("start", "restart") or (argv[1] == "enable" and "--now" in argv):
            self.running = self.running or self.unit.with_suffix(".pyz").read_bytes()
        return Result(0, "", "")


@pytest.mark.parametrize("dies_at", range(4))
@pytest.mark.parametrize("is_update", [False, True])
def test_a_service_whose_host_died_during_the_installation_runs_after_the_next_run(
    host: Host, tmp_path: Path, dies_at: int, is_update: bool
) -> None:
    systemd = Systemd(tmp_path / "w.service")
    host = host._replace(systemctl=systemd)
    if is_update:
        host.install()
        (tmp_path / "w.pyz").write_text("of an earlier version")
        systemd(["systemctl", "restart"])
    systemd.commands_left = dies_at
    with contextlib.suppress(Died):
        host.install()
    systemd.commands_left = None
    host.install()
    assert systemd.is_enabled and systemd.running == (tmp_path / "w.pyz").read_bytes()


def test_a_service_that_an_operator_has_disabled_stays_off(host: Host, tmp_path: Path) -> None:
    """Also when this collection is updated."""
    systemd = Systemd(tmp_path / "w.service")
    host = host._replace(systemctl=systemd)
    host.install()
    systemd(["systemctl", "disable", "--now"])
    assert host.install() == []
    (tmp_path / "w.pyz").write_text("of an earlier version")
    assert host.install() == [f"write {tmp_path}/w.pyz"]
    assert not systemd.is_enabled and systemd.running is None


def test_a_port_that_another_program_has_is_named(host: Host, serve: t.Callable[[], Server]) -> None:
    host.systemctl.answer(["systemctl", "show"], "ActiveState=activating\n")
    port = int(serve().address.rpartition(":")[2])  # it closes every connection
    with pytest.raises(HaError, match=f"port {port} is in use by another process"):
        host._replace(member=host.member._replace(watch_port=port)).install()
