# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detection of manually started nodes through /proc."""

from __future__ import annotations

import json
import os
import tempfile

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import strays
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import SANDBOX_BINARY
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trust import user_name
from tests.unit.plugins.conftest import write_process

UNIT = "12:pids:/\n1:name=systemd:/system.slice/ev-node.service\n0::/system.slice/ev-node.service\n"
CRON = "1:name=systemd:/system.slice/cron.service\n0::/\n"
CONTAINER = "0::/system.slice/docker-0123012301230123012301230123012301230123012301230123012301230123.scope\n"


class Machine:
    """A /proc and the home of a node."""

    def __init__(self, directory):
        self.proc, self.binary, self.home = directory / "proc", directory / "evnode", directory / "home"
        self.proc.mkdir()
        (self.proc / "self").mkdir()
        self.binary.write_text("x")
        (self.home / "config").mkdir(parents=True)
        (self.home / "config" / "genesis.json").write_text(json.dumps({"chain_id": "c-1"}))
        self.main_pid = {}
        self._next = 99

    def start(self, *command, cgroup=CRON, exe=None, uid=None, **more):
        self._next += 1
        directory = write_process(
            self.proc, self._next, *command, cgroup=cgroup, exe=exe or self.binary, uid=uid, gid=uid, **more
        )
        (directory / "stat").unlink()  # so that there is no origin, which has its own tests
        return self._next

    def find(self, unit="ev-node", **more):
        def run(argv, *, timeout=60, stdin=None):
            command = f"ExecStart={{ path={self.binary} ; argv[]={self.binary} start ; pid=0 }}\n"
            identity = "Id=ev-node.service\n" if argv[-1] == "sequencer.service" else ""
            return Result(0, f"{command}{identity}MainPID={self.main_pid.get(argv[-1], 0)}\n", "")

        return strays.find(unit, run=run, proc=str(self.proc), **more)


@pytest.fixture
def machine(tmp_path):
    return Machine(tmp_path)


def test_the_units_own_process_is_not_a_stray_even_under_a_unit_alias(machine):
    """A reported stray may be killed, and this process produces the blocks."""
    machine.start(str(machine.binary), "start", "--home", str(machine.home), cgroup=UNIT)
    assert machine.find() == machine.find("sequencer") == []
    machine.main_pid["ev-node.service"] = machine.start(str(machine.binary), "start", cgroup=CRON)
    assert machine.find() == []


def test_the_node_of_a_binary_test_is_not_a_stray(machine):
    machine.start(SANDBOX_BINARY, "start", "--evnode.node.aggregator=true")
    assert machine.find() == []


def test_only_accounts_that_can_read_the_signer_may_sign(machine):
    """Any account on the host can start a process that looks like a node."""
    service = Account(4711, 4712)
    for uid, groups in ((4242, ""), (4711, ""), (0, ""), (4243, "7 4712")):
        machine.start("sh", "start", "--evnode.node.aggregator=true", uid=uid, groups=groups)
    found = {stray["user"]: stray["may_sign"] for stray in machine.find(reader=service, signer_is_file=True)}
    assert found == {"user 4711": True, "user root": True, "user 4243": True, "user 4242": False}
    assert all(stray["may_sign"] for stray in machine.find(reader=service, signer_is_file=False))


def test_many_fake_nodes_do_not_hide_one_that_may_sign(machine):
    for _each in range(50):
        machine.start("sh", "start", "--evnode.node.aggregator=true", uid=4242)
    machine.start("sh", "start", "--evnode.node.aggregator=true", uid=0)
    found = machine.find()
    assert len(found) == 20
    assert found[0]["user"] == "user root"


def test_a_setuid_binary_is_not_a_node(machine, tmp_path):
    """Anyone can make sudo or su wait for a password as a root process, with any arguments."""
    sudo = tmp_path / "sudo"
    sudo.write_text("x")
    sudo.chmod(0o4755)
    machine.start("sudo", "start", "--evnode.node.aggregator=true", exe=sudo)
    assert machine.find() == []


def test_process_arguments_cannot_inject_terminal_escapes(machine):
    machine.start("sh", "start", "--evnode.node.aggregator=true", f"--home=/x\x1b[2K\n{'y' * 9999}")
    (found,) = machine.find()
    assert found["home"].isprintable()
    assert len(found["home"]) < 400


def test_a_manually_started_node_is_found_with_its_home_and_chain(machine):
    flags = ["--home", str(machine.home), "--evnode.node.aggregator=true", "--evnode.signer.passphrase_file=/x"]
    machine.start(str(machine.binary), "start", *flags)
    (found,) = machine.find()
    assert found == {
        "pid": 100, "program": str(machine.binary), "started_by": "cron.service", "home": str(machine.home),
        "chain_id": "c-1", "aggregator": True, "runs_as": "process", "user": user_name(os.geteuid()), "may_sign": True,
        "origin": None,
    }  # fmt: skip


@pytest.mark.parametrize(
    ("cgroup", "started_by", "runs_as"),
    [
        ("0::/system.slice/chain.service\n", "chain.service", "unit"),
        (CONTAINER, "docker-0123012301230123012301230123012301230123012301230123012301230123.scope", "container"),
        (f"0::/docker/{'ab' * 32}\n", "ab" * 32, "container"),
        ("0::/user.slice/user-1000.slice/session-3.scope\n", "session-3.scope", "process"),
        (
            "0::/user.slice/user-1000.slice/user@1000.service/app.slice/ev-node.service\n",
            "ev-node.service of systemd --user",
            "process",
        ),
        ("0::/\n", "no unit", "process"),
    ],
)
def test_how_a_node_is_supervised(machine, cgroup, started_by, runs_as):
    machine.main_pid["chain.service"] = 100
    machine.start(str(machine.binary), "start", "--evnode.node.aggregator", cgroup=cgroup)
    assert [(stray["started_by"], stray["runs_as"]) for stray in machine.find()] == [(started_by, runs_as)]


def test_a_copy_of_the_binary_is_recognized_by_its_flags(machine, tmp_path):
    machine.start("copy", "start", f"--home={machine.home}", "--rollkit.node.aggregator", exe=tmp_path / "copy")
    assert [(stray["home"], stray["aggregator"]) for stray in machine.find()] == [(str(machine.home), True)]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can enter a container's file system")
def test_a_containers_home_is_resolved_inside_the_container(machine, tmp_path):
    (tmp_path / "image" / "data" / "config").mkdir(parents=True)
    (tmp_path / "image" / "data" / "config" / "genesis.json").write_text(json.dumps({"chain_id": "c-2"}))
    machine.start("/evnode", "run", "--home=/data", cgroup=CONTAINER, root=tmp_path / "image")
    assert [stray["chain_id"] for stray in machine.find()] == ["c-2"]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can enter a container's file system")
def test_a_containers_links_cannot_reach_host_files(machine, tmp_path):
    """A process with UID 0 in a container is not the host's root."""
    image, outside = tmp_path / "image", tmp_path / "private.json"
    (image / "data" / "config").mkdir(parents=True)
    outside.write_text(json.dumps({"chain_id": "of-the-host"}))
    (image / "data" / "config" / "genesis.json").symlink_to(outside)
    (image / "data" / "config" / "evnode.yaml").symlink_to("/proc/1/root/etc/hostname")
    machine.start("/evnode", "start", "--home=/data", cgroup=CONTAINER, root=image, uid=0)
    machine.start("/evnode", "start", cgroup=CONTAINER, root=image, cwd=image / "data", uid=0)
    assert [stray["chain_id"] for stray in machine.find()] == [None, None]
    (image / "data" / "config" / "genesis.json").unlink()
    (image / "data" / "config" / "genesis.json").write_text(json.dumps({"chain_id": "c-3"}))
    assert [stray["chain_id"] for stray in machine.find()] == ["c-3", "c-3"]


@pytest.mark.parametrize(
    "words",
    [
        ["--home", "~", "start"],
        ["--home=~", "start"],
        ["--evnode.log.level", "info", "--home=~", "start"],
        ["--evm.eth-url", "http://el", "--home=~", "start"],
    ],
)
def test_the_subcommand_may_follow_flags(machine, words):
    machine.start(str(machine.binary), *(word.replace("~", str(machine.home)) for word in words))
    assert [(stray["home"], stray["chain_id"]) for stray in machine.find()] == [(str(machine.home), "c-1")]


@pytest.mark.parametrize(
    ("flag", "written", "makes_blocks"),
    [
        (None, None, None),
        (None, "node:\n  aggregator: true\n", True),
        (None, "node:\n  aggregator: false # a full node\n", False),
        ("--evnode.node.aggregator=false", "node:\n  aggregator: true\n", False),
    ],
)
def test_the_role_comes_from_the_flag_then_the_file(machine, flag, written, makes_blocks):
    if written:
        (machine.home / "config" / "evnode.yaml").write_text(written)
    machine.start(str(machine.binary), "start", *([flag] if flag else []), cwd=machine.home)
    assert [stray["aggregator"] for stray in machine.find()] == [makes_blocks]


def test_other_binaries_and_other_subcommands_are_not_strays(machine, tmp_path):
    nginx = tmp_path / "nginx"
    nginx.write_text("x")
    machine.start(str(nginx), "start", exe=nginx)
    machine.start(str(machine.binary), "version")
    machine.start("grep", "--evnode.node.aggregator", exe=nginx)
    (machine.proc / "200").mkdir()  # exited during the scan
    assert machine.find() == []


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a second account")
def test_the_chain_of_a_root_process_is_read_from_a_home_of_the_service_account(machine):
    service = Account(4711, 4712)
    # Not under tmp_path, which only root can enter.
    with tempfile.TemporaryDirectory() as home:
        os.mkdir(f"{home}/config")
        with open(f"{home}/config/genesis.json", "w", encoding="utf-8") as genesis:
            json.dump({"chain_id": "c-2"}, genesis)
        os.chown(home, service.uid, service.gid)
        for uid, cgroup in ((0, CRON), (0, CONTAINER), (4242, CRON)):
            machine.start(str(machine.binary), "start", "--home", home, uid=uid, cgroup=cgroup)
        found = machine.find(reader=service, signer_is_file=True)
    assert [stray["chain_id"] for stray in found] == ["c-2", None, None]
