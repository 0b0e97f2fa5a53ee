# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a node was started, according to /proc and the container engine."""

from __future__ import annotations

import json

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import ProcessError, Result
from tests.unit.plugins.conftest import write_process

ID = "3f1c" * 16
NODE = ("evm", "start", "--home", "/root/.evm", "--evnode.node.aggregator=true")
SESSION = "0::/user.slice/user-1000.slice/session-3.scope\n"


class Host:
    """A /proc, and a container engine that answers ``inspect``."""

    def __init__(self, directory):
        self.proc, self.containers, self.asked = directory / "proc", {}, []
        self.proc.mkdir()
        self.main_pid = 0

    def start(self, pid, *command, cgroup=SESSION, uid=0, **more):
        write_process(self.proc, pid, *command, cgroup=cgroup, uid=uid, exe="/usr/bin/evm", cwd="/srv", **more)
        return pid

    def run(self, argv, *, timeout=60, stdin=None):
        self.asked.append(argv)
        if argv[0] == "systemctl":
            return Result(0, f"MainPID={self.main_pid}\n", "")
        if argv[0] not in ("docker", "podman") or argv[-1] not in self.containers:
            raise ProcessError(f"{argv[0]} is needed and was not found on this host; install it")
        return Result(0, json.dumps([self.containers[argv[-1]]]), "")

    def read(self, pid):
        return origin.read(pid, run=self.run, proc=str(self.proc))


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


def container(**config):
    return {
        "Name": "/chain-seq-1",
        "State": {"Pid": 100},
        "HostConfig": {
            "AutoRemove": False,
            "RestartPolicy": {"Name": "on-failure", "MaximumRetryCount": 5},
            "NetworkMode": "chain_default",
            "PortBindings": {"7331/tcp": [{"HostIp": "", "HostPort": "17331"}], "9090/tcp": [{"HostPort": ""}]},
        },
        "Config": {"Image": "evm:test", "Env": ["PASSPHRASE=hunter2"], "Labels": {}, **config},
        "NetworkSettings": {
            "Ports": {
                "7331/tcp": [{"HostIp": "127.0.0.1", "HostPort": "17331"}],
                "7676/tcp": None,
                "9090/tcp": [{"HostIp": "", "HostPort": "32768"}],
            },
            "Networks": {"chain_default": {}},
        },
        "Mounts": [
            {"Name": "seqdata", "Source": "/volumes/seqdata/_data", "Destination": "/root", "RW": True},
            {"Source": "/srv/tmp", "Destination": "/tmp", "RW": True},
        ],
    }


@pytest.mark.parametrize(
    ("cgroup", "parents", "expected"),
    [
        ("0::/system.slice/seq.service\n", [], ("unit", None)),
        ("1:name=systemd:/\n0::/system.slice/seq.service\n", [("/bin/sh", "/opt/run.sh")], ("unit", None)),
        (SESSION, [("bash",), ("sshd: op@pts/0",)], ("terminal", None)),
        (SESSION, [("bash",), ("tmux: server",)], ("multiplexer", "tmux")),
        (SESSION, [], ("terminal", None)),
        ("0::/user.slice/user-0.slice/user@0.service/app.slice/seq.service\n", [], ("user-unit", None)),
        ("0::/system.slice/cron.service\n", None, ("process", None)),
        ("0::/system.slice/supervisor.service\n", [("supervisord",)], ("supervisor", "supervisord")),
        ("0::/\n", [], ("process", None)),
    ],
    ids=["unit", "script in unit", "terminal", "tmux", "nohup", "user unit", "left by cron", "supervisord", "no group"],
)
def test_how_a_node_was_started(host, cgroup, parents, expected):
    above = [host.start(50 + n, *words, parent=51 + n, name=words[0]) for n, words in enumerate(parents or [])]
    host.main_pid = 42 if parents is None else above[-1] if above else 100
    found = host.read(host.start(100, *NODE, parent=above[0] if above else 1, cgroup=cgroup))
    assert (found.kind, found.manager) == expected
    assert [ancestor.pid for ancestor in found.ancestors] == above
    assert (found.home_on_host, found.process.started, found.container) == ("/root/.evm", 1000, None)


@pytest.mark.parametrize(
    ("open_files", "home"),
    [(["/root/.evm/data/evm-single/000001.vlog", "/root/.cache/log"], "/root/.evm"), ([], "/root/.sequencer")],
)
def test_the_default_home_of_a_renamed_binary_is_where_its_block_store_is_open(host, open_files, home):
    pid = host.start(100, "/usr/bin/sequencer", "start", environment=["HOME=/root"])
    for number, path in enumerate(open_files, 3):
        (host.proc / str(pid) / "fd" / str(number)).symlink_to(path)
    assert host.read(pid).home == home


@pytest.mark.parametrize("engine", ["docker", "podman"])
def test_a_container_has_its_compose_service_and_the_host_path_of_its_home(host, engine):
    host.containers[ID] = container(
        Labels={
            "com.docker.compose.project": "chain",
            "com.docker.compose.service": "seq",
            "com.docker.compose.project.config_files": "/srv/chain/compose.yml,/srv/chain/local.yml",
            "com.docker.compose.project.working_dir": "/srv/chain",
        }
    )
    name = {"docker": f"docker-{ID}.scope", "podman": f"libpod-{ID}.scope/container"}[engine]
    found = host.read(host.start(100, *NODE, cgroup=f"0::/system.slice/{name}\n"))
    box = found.container
    assert (found.kind, box.engine, box.name, box.restart_policy) == (
        "container",
        engine,
        "chain-seq-1",
        "on-failure:5",
    )
    assert (box.compose_project, box.compose_service, box.compose_directory) == ("chain", "seq", "/srv/chain")
    assert box.compose_files == ("/srv/chain/compose.yml", "/srv/chain/local.yml")
    assert box.published_ports == (
        origin.PublishedPort(7331, "tcp", "127.0.0.1", 17331),
        origin.PublishedPort(9090, "tcp", "0.0.0.0", 32768, changes=True),
    )
    assert found.home_on_host == "/volumes/seqdata/_data/.evm"


@pytest.mark.parametrize(
    ("client", "unit"),
    [
        (("docker", "run", "--rm", "--name", "chain-seq-1", "evm:test", "start"), "seq.service"),
        (("/usr/bin/docker", "start", "-a", ID[:12]), "seq.service"),
        (("docker", "start", "-a", "geth"), None),
        (("docker-compose", "compose", "-f", "/srv/chain/compose.yml", "up"), "seq.service"),
    ],
)
def test_the_unit_that_starts_a_container_is_reported(host, client, unit):
    labels = {
        "com.docker.compose.project": "chain",
        "com.docker.compose.project.config_files": "/srv/chain/compose.yml",
    }
    host.containers[ID] = container(Labels=labels if "up" in client else {})
    host.start(50, *client, cgroup="0::/system.slice/seq.service\n")
    facts = origin.as_facts(host.read(host.start(100, *NODE, cgroup=f"0::/system.slice/docker-{ID}.scope\n")))
    assert facts["container"]["started_by_unit"] == unit
    assert ("which seq.service starts" in origin.describe(facts)) is bool(unit)


@pytest.mark.parametrize(
    ("uid", "cgroup", "unit"),
    [
        (0, "system.slice/seq.service", "seq.service"),
        (1000, "system.slice/database.service", None),
        (1000, "user.slice/user-1000.slice/user@1000.service/app.slice/database.service", None),
        (0, f"system.slice/database.service/libpod-payload-{'ab' * 32}", None),
    ],
)
def test_only_a_root_process_identifies_the_unit_of_a_podman_container(host, uid, cgroup, unit):
    """adopt masks that unit, and any account can start a process that is called podman."""
    host.containers[ID] = container()
    host.start(50, "podman", "start", "--attach", ID, cgroup=f"0::/{cgroup}\n", uid=uid)
    found = host.read(host.start(100, *NODE, cgroup=f"0::/machine.slice/libpod-{ID}.scope\n"))
    assert found.container.started_by_unit == unit


def test_a_container_is_detected_if_its_engine_does_not_respond(host):
    found = host.read(host.start(100, *NODE, cgroup=f"1:name=systemd:/docker/{ID}\n"))
    assert (found.kind, found.container.engine, found.home_on_host) == ("container", "docker", None)
    assert "docker is needed" in found.container.unread


def test_an_exited_process_has_no_origin(host):
    assert host.read(4242) is None


def test_no_secret_and_no_control_character_is_in_the_facts(host):
    host.containers[ID] = container(Image="evm\x1b[2J")
    words = (*NODE, "--evnode.signer.passphrase=hunter2")
    pid = host.start(100, *words, cgroup=f"0::/docker-{ID}.scope\n", environment=["PASSPHRASE=hunter2"])
    text = json.dumps(origin.as_facts(host.read(pid)))
    assert "hunter2" not in text
    assert "\\u001b" not in text
