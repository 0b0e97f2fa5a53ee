# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Member units under a real systemd: the privileges of their commands, and when and how the node starts."""

from __future__ import annotations

import os
import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import crash_loop
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import unit as _member_unit
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import (
    START_ALLOWED,
    START_REQUESTED,
    guard_directory,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_timeouts import MAX_FIRST_ELECTION_S
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_file, unit_writer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import RESTART_DELAY, fence_path
from tests.unit.plugins.module_utils.private_systemd import CHAIN, PrivateSystemd
from tests.unit.plugins.module_utils.raft_log import write_raft_files

if t.TYPE_CHECKING:
    from collections.abc import Mapping

DELAYED = (CHAIN, "/bin/sh -c export PATH=")
STARTED = (CHAIN, "/usr/bin/sleep infinity")


def seal(machine: PrivateSystemd, member: Member) -> Path:
    directory = machine.root / member.raft_dir.lstrip("/")
    directory.mkdir(parents=True, exist_ok=True)
    write_raft_files(directory, log=3, votes=3)
    return directory


class Sequencer:
    """An operator's unit with the collection's drop-in; its node only sleeps."""

    def __init__(
        self, machine: PrivateSystemd, unit: str, settings: str = "", *, delay: str = "", mode: str = "raft"
    ) -> None:
        self.service = f"{unit}.service"
        written = f"[Unit]\nDefaultDependencies=no\n[Service]\nUser=chain\n{settings}\nExecStart=/usr/bin/sleep 1\n"
        written += f"StandardOutput=append:/root/{self.service}.out\n"
        profile = {"unit": unit, "binary": "/usr/bin/sleep", "timeout_stop_s": 30}
        plan = Member(
            profile=profile, cluster={"raft_dir": f"/home/chain/{unit}/raft"}, name="node-1", role="sequencer"
        )
        text = _member_unit.unit_text(plan, unit_file.service_settings(written))
        directory = f"/etc/evnode-ha/{unit}"
        files: Mapping[str, str] = {
            f"/etc/systemd/system/{self.service}": written,
            f"/etc/systemd/system/{self.service}.d/zz-evnode-ha.conf": text,
            f"{directory}/{mode}/args.env": unit_writer.arguments_file(["infinity"]),
            f"{directory}/{mode}/evnode.yaml": "",
            **({f"{directory}/{mode}/{RESTART_DELAY}": f"{delay}\n"} if delay else {}),
        }
        machine.write(files)
        (machine.root / directory.lstrip("/") / "current").symlink_to(mode)
        self.raft_dir = seal(machine, plan)
        self.machine = machine

    def start(self, *, after_a_handover: bool = True) -> None:
        if after_a_handover:
            self.machine.run("install", "-d", "-m", "0700", f"/run/evnode-ha/{self.service.removesuffix('.service')}")
        self.machine.run("systemctl", "start", "--no-block", self.service)

    def wait_for(self, process: tuple[int, str]) -> None:
        account, command = process

        def runs() -> bool:
            found = self.machine.process(self.service)
            return found[0] == account and found[1].startswith(command) and crash_loop.COMMAND_NAME not in found[1]

        self.machine.wait(runs, f"{self.service} runs {process}")

    @property
    def delays(self) -> list[int]:
        """The start delays that the unit has announced, in seconds. A busy machine may never see the delay itself."""
        output = self.machine.root / "root" / f"{self.service}.out"
        return [int(found) for found in re.findall(r"in (\d+) s at", output.read_text() if output.exists() else "")]

    def awaits_delays(self, delays: list[int]) -> None:
        self.machine.wait(lambda: self.delays == delays, f"{self.service} has the start delays {delays}")


def test_no_command_of_the_drop_in_runs_as_root(private_systemd: PrivateSystemd) -> None:
    # Variables that the account sets there apply to every command of its unit, including root's.
    controlled = "EnvironmentFile=/home/chain/node.env"
    plain = Sequencer(private_systemd, "plain", controlled, delay="600")
    older = Sequencer(
        private_systemd,
        "older",
        f"{controlled}\nPermissionsStartOnly=yes\n"
        "ExecStartPre=/bin/sh -c '/usr/bin/id -u >/root/id' ; /bin/sh -c '/usr/bin/id -u; exit 0 ; >/root/second'"
        " ; /bin/sh -c '/usr/bin/id -u >/root/third'",
        delay="600",
    )
    programs = private_systemd.root / "home/chain/bin"
    programs.mkdir()
    for name in ("grep", "sleep", "systemctl", "test"):
        (programs / name).write_text("#!/bin/sh\n/usr/bin/id -u >> /home/chain/proof\n")
        (programs / name).chmod(0o755)
    private_systemd.write({"/home/chain/node.env": "PATH=/home/chain/bin\n"})
    private_systemd.boot()
    for unit in (plain, older):
        unit.start(after_a_handover=False)
        unit.wait_for(DELAYED)
    assert not (private_systemd.root / "home/chain/proof").exists()
    # The operator's root commands still run as root.
    assert (private_systemd.root / "root/id").read_text() == "0\n"
    assert (private_systemd.root / "root/third").read_text() == "0\n"


def test_a_crashed_first_leader_restarts_only_after_the_others_have_elected_a_leader(
    private_systemd: PrivateSystemd,
) -> None:
    first = Sequencer(private_systemd, "first")
    booted = Sequencer(private_systemd, "booted")
    leased = Sequencer(private_systemd, "leased", delay="10")
    settled = Sequencer(private_systemd, "settled", delay="1")
    healed = Sequencer(private_systemd, "healed", delay="0")
    finished = Sequencer(private_systemd, "finished", mode="single")
    unreadable = Sequencer(private_systemd, "unreadable", delay="0")
    (private_systemd.root / "etc/evnode-ha/unreadable/raft" / RESTART_DELAY).chmod(0o600)
    restricted = Sequencer(
        private_systemd, "restricted", "RestrictAddressFamilies=AF_INET\nNoExecPaths=/\nExecPaths=/usr/bin/sleep"
    )
    private_systemd.boot()
    first.start()
    leased.start()
    settled.start()
    healed.start(after_a_handover=False)
    restricted.start()
    booted.start(after_a_handover=False)
    finished.start(after_a_handover=False)
    unreadable.start(after_a_handover=False)
    for unit in (first, leased, settled, healed, restricted, finished):
        unit.wait_for(STARTED)
        assert unit.delays == [], unit.service
    for unit in (booted, unreadable):
        unit.awaits_delays([MAX_FIRST_ELECTION_S])
    for unit in (first, leased, settled, restricted, finished):
        private_systemd.run("systemctl", "kill", "--signal=KILL", unit.service)
    for unit, delays in (
        (first, [MAX_FIRST_ELECTION_S]),
        (leased, [10]),
        (restricted, [MAX_FIRST_ELECTION_S]),
        (finished, []),
        (settled, [1]),
    ):
        private_systemd.wait(lambda unit=unit: private_systemd.show(unit.service, "NRestarts") == "1", "restarted")
        if max(delays, default=0) <= 1:
            unit.wait_for(STARTED)
        unit.awaits_delays(delays)
    # A handover does this once the Raft log shows that no member can have a block from that leader.
    private_systemd.run("systemctl", "reset-failed", first.service)
    private_systemd.run("systemctl", "restart", "--no-block", first.service)
    first.wait_for(STARTED)
    assert first.delays == [MAX_FIRST_ELECTION_S]


def test_a_node_restarts_after_a_sigterm_unless_it_was_stopped_or_fenced(private_systemd: PrivateSystemd) -> None:
    plain, stopped, fenced = (Sequencer(private_systemd, name, delay="0") for name in ("plain", "stopped", "fenced"))
    exempt = Sequencer(private_systemd, "exempt", "RestartPreventExitStatus=SIGTERM", delay="0")
    scripted = Sequencer(private_systemd, "scripted", "Type=oneshot\nRemainAfterExit=yes", delay="0")
    first = Sequencer(private_systemd, "first", delay="600")
    private_systemd.boot()
    for unit in (stopped, fenced, plain, exempt, scripted, first):
        unit.start()
        unit.wait_for(STARTED)
    private_systemd.run("systemctl", "stop", stopped.service)
    private_systemd.run("touch", fence_path("fenced"))
    for unit in (fenced, plain, exempt, scripted, first):
        private_systemd.run("sh", "-c", f"kill -TERM {private_systemd.show(unit.service, 'MainPID')}")
    # As in a handover: a newer systemd checks no condition for an automatic restart, so the fence alone is not enough.
    private_systemd.run("systemctl", "stop", fenced.service)
    fenced.start()
    for unit in (plain, exempt, scripted):
        private_systemd.wait(lambda unit=unit: private_systemd.show(unit.service, "NRestarts") == "1", "restarted")
        unit.wait_for(STARTED)
    first.awaits_delays([600])
    private_systemd.wait(lambda: private_systemd.show(fenced.service, "ConditionResult") == "no", "the fence held")
    assert [private_systemd.show(unit.service, "MainPID") for unit in (stopped, fenced)] == ["0", "0"]


def test_the_first_leader_stops_waiting_once_another_member_leads(private_systemd: PrivateSystemd) -> None:
    plain = Sequencer(private_systemd, "plain", delay="600")
    restricted = Sequencer(private_systemd, "restricted", "ProtectSystem=strict", delay="600")
    private_systemd.boot()
    directories = {unit: guard_directory(unit.service.removesuffix(".service")) for unit in (plain, restricted)}
    for unit, directory in directories.items():
        private_systemd.run("install", "-d", "-o", str(CHAIN), directory)
        # Left by an earlier start, which did not wait for the response.
        private_systemd.run("touch", f"{directory}/{START_ALLOWED}")
        unit.start(after_a_handover=False)
    for unit, directory in directories.items():
        private_systemd.wait(
            lambda path=directory: private_systemd.run("ls", path).split() == ["crashes", START_REQUESTED], "it asks"
        )
        unit.wait_for(DELAYED)
        private_systemd.run("touch", f"{directory}/{START_ALLOWED}")
        unit.wait_for(STARTED)
        assert private_systemd.run("ls", directory) == "crashes\n"
    # If it cannot ask, it waits for the maximum election time.
    Sequencer(private_systemd, "mute", "InaccessiblePaths=/usr/bin/timeout", delay="601").start(after_a_handover=False)
    private_systemd.wait(lambda: private_systemd.run("pgrep", "-fx", "sleep 601") != "", "it waits")
    # Without an answer it starts anyway, and removes the question so that no late answer can arrive.
    patient = Sequencer(private_systemd, "patient", delay="1")
    directory = guard_directory("patient")
    private_systemd.run("install", "-d", "-o", str(CHAIN), directory)
    patient.start(after_a_handover=False)
    patient.wait_for(STARTED)
    assert private_systemd.run("ls", directory) == "crashes\n"


def test_an_automatic_restart_refuses_a_lost_raft_directory_until_it_is_back(private_systemd: PrivateSystemd) -> None:
    unit = Sequencer(private_systemd, "lost", delay="0")
    private_systemd.boot()
    unit.start()
    unit.wait_for(STARTED)
    moved = unit.raft_dir.rename(unit.raft_dir.with_name("volume"))
    private_systemd.run("systemctl", "kill", "--signal=KILL", unit.service)
    output = private_systemd.root / "root/lost.service.out"
    private_systemd.wait(lambda: "empty or missing Raft directory" in output.read_text(), "the start is refused")
    assert private_systemd.show(unit.service, "MainPID") == "0"
    moved.rename(unit.raft_dir)
    unit.wait_for(STARTED)


def test_the_node_is_not_started_if_the_start_delay_cannot_wait(private_systemd: PrivateSystemd) -> None:
    unit = Sequencer(private_systemd, "hasty", "InaccessiblePaths=/usr/bin/timeout /usr/bin/sleep", delay="600")
    private_systemd.boot()
    unit.start(after_a_handover=False)
    private_systemd.wait(lambda: private_systemd.show(unit.service, "NRestarts") not in ("", "0"), "the start failed")
    assert private_systemd.show(unit.service, "ExecMainStartTimestampMonotonic") == "0"


@pytest.mark.parametrize(
    "restrictions",
    [
        "ProtectSystem=strict\nProtectHome=read-only\nReadWritePaths=/home/chain/data",
        "TemporaryFileSystem=/home/chain:ro\nBindPaths=/home/chain/data",
    ],
)
def test_a_hardened_unit_may_write_the_new_raft_directory_and_nothing_more(
    private_systemd: PrivateSystemd, restrictions: str
) -> None:
    for name in ("data", "node/raft"):
        (private_systemd.root / "home/chain" / name).mkdir(parents=True)
        os.chown(private_systemd.root / "home/chain" / name, CHAIN, CHAIN)
    node = Sequencer(private_systemd, "node", restrictions, delay="0")
    private_systemd.boot()
    node.start()
    node.wait_for(STARTED)
    home = f"/proc/{private_systemd.show(node.service, 'MainPID')}/root/home/chain"
    write = "for place in data node/raft node .; do touch $0/$place/x 2>/dev/null && echo $place; done"
    assert private_systemd.run("sh", "-c", write, home).split() == ["data", "node/raft"]


def test_a_joiners_node_gets_the_variables_that_only_root_can_read(private_systemd: PrivateSystemd) -> None:
    values = {"DB_PWD": 'it\'s "so" $HOME `id` \\', "NOTE": "50% of\ntwo lines", "LEVEL": "info"}
    profile = {
        "unit": "node", "binary": "/usr/bin/env", "home": "/srv/node", "user": "chain", "group": "chain",
        "environment": [f"{name}=<hidden>" for name in values], "environment_files": ["-/home/chain/node.env"],
        "member_environment_files": ["-/etc/default/100%"],
    }  # fmt: skip
    variables = unit_writer.environment_file(values)
    plan = Member(profile=profile, cluster={"raft_dir": "/srv/raft"}, name="node-2")
    # The container is not fully booted.
    own = "[Unit]\nDefaultDependencies=no\n[Service]\nRestart=no\nStandardOutput=file:/root/out\n"
    private_systemd.write(
        {
            plan.unit_path: _member_unit.unit_text(plan),
            f"{plan.unit_path}.d/test.conf": own,
            plan.environment_path: variables,
            "/etc/default/100%": "LEVEL=debug\nLD_PRELOAD=/srv/node/data/code.so\n",
            "/etc/evnode-ha/node/follower/args.env": unit_writer.arguments_file(["-0"]),
        }
    )
    (private_systemd.root / plan.environment_path.lstrip("/")).chmod(0o600)
    (private_systemd.root / "etc/evnode-ha/node/current").symlink_to("follower")
    private_systemd.boot()
    private_systemd.run("systemctl", "start", plan.service)
    private_systemd.wait(lambda: private_systemd.show(plan.service, "ActiveState") == "inactive", "it has ended")
    output = (private_systemd.root / "root/out").read_text()
    given = dict(item.split("=", 1) for item in output.split("\0") if item)
    assert {name: given[name] for name in values} == {**values, "LEVEL": "debug"}
    assert "LD_PRELOAD" not in given


# What a configuration management tool keeps rewriting: the old unit, with settings that a member's unit lacks.
OPERATORS_UNIT = """\
[Unit]
DefaultDependencies=no
ConditionPathExists=/srv/only-on-the-sequencer
[Service]
Type=forking
PIDFile=/run/old.pid
User=root
WorkingDirectory=/srv/only-on-the-sequencer
Environment=EVNODE_HA_ARGS=1 NICKNAME=old
EnvironmentFile=/srv/only-on-the-sequencer/env
PermissionsStartOnly=yes
ExecStartPre=/usr/bin/touch /root/before
ReadOnlyPaths=/srv/only-on-the-sequencer
ExecStart=/usr/bin/sleep 1
ExecStop=/usr/bin/touch /root/after
"""


def test_the_operators_unit_on_a_joiner_still_starts_a_member(private_systemd: PrivateSystemd) -> None:
    profile = {"unit": "node", "binary": "/usr/bin/sleep", "home": "/srv/node", "user": "chain", "group": "chain"}
    plan = Member(profile=profile, cluster={"raft_dir": "/srv/raft"}, name="node-2")
    private_systemd.write(
        {
            plan.unit_path: OPERATORS_UNIT,
            **_member_unit.drop_in_texts(plan),
            # The operator's host-specific settings remain in effect.
            f"{plan.unit_path}.d/limits.conf": "[Service]\nEnvironment=REGION=eu\nNice=3\n",
            "/etc/evnode-ha/node/raft/args.env": unit_writer.arguments_file(["infinity"]),
        }
    )
    (private_systemd.root / "etc/evnode-ha/node/current").symlink_to("raft")
    seal(private_systemd, plan)
    private_systemd.boot()
    private_systemd.run("systemctl", "start", "--no-block", plan.service)
    private_systemd.wait(lambda: private_systemd.process(plan.service) == STARTED, "it runs as a member")
    assert private_systemd.show(plan.service, "Nice") == "3"
    assert private_systemd.show(plan.service, "Environment") == "REGION=eu"
    private_systemd.run("systemctl", "stop", plan.service)
    assert not (private_systemd.root / "root/before").exists() and not (private_systemd.root / "root/after").exists()


def test_each_crash_of_a_joiner_or_the_sequencer_counts_once(private_systemd: PrivateSystemd) -> None:
    Sequencer(private_systemd, "own", delay="0")
    profile = {"unit": "joiner", "binary": "/usr/bin/sleep", "home": "/srv/node", "user": "chain", "group": "chain"}
    joiner = Member(profile=profile, cluster={"raft_dir": "/srv/raft"}, name="node-2")
    output = "[Unit]\nDefaultDependencies=no\n[Service]\nStandardOutput=append:/root/joiner.service.out\n"
    private_systemd.write(
        {
            joiner.unit_path: _member_unit.unit_text(joiner),
            **_member_unit.drop_in_texts(joiner),
            f"{joiner.unit_path}.d/test.conf": output,
            "/etc/evnode-ha/joiner/raft/args.env": unit_writer.arguments_file(["infinity"]),
        }
    )
    (private_systemd.root / "etc/evnode-ha/joiner/current").symlink_to("raft")
    seal(private_systemd, joiner)
    private_systemd.boot()

    def count_after(unit: str, *command: str) -> str:
        service, record = f"{unit}.service", f"{guard_directory(unit)}/crashes"
        before = private_systemd.show(service, "MainPID")
        private_systemd.run("systemctl", *command, service)
        private_systemd.wait(lambda: private_systemd.show(service, "MainPID") not in ("0", before), "it has started")
        count = private_systemd.run("cat", record).split()[0]
        # A start in the future, so that no slow test run resets the count.
        private_systemd.run("sh", "-c", f"echo {count} 9999999999 >{record}")
        return count

    for unit in ("own", "joiner"):
        private_systemd.run("install", "-d", "-o", str(CHAIN), guard_directory(unit))
        assert count_after(unit, "start") == "0"
        assert [count_after(unit, "kill", "--signal=KILL") for _crash in range(3)] == ["1", "2", "3"]
        assert count_after(unit, "restart") == "0"
        printed = (private_systemd.root / f"root/{unit}.service.out").read_text()
        assert printed == "The node has crashed 3 times in a row, and starts in 2 s.\n"
        assert private_systemd.show(f"{unit}.service", "StartLimitIntervalUSec") == "0"
