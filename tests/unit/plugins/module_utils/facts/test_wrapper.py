# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Units that start the node through a script or a supervisor."""

from __future__ import annotations

import os
import pwd
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import discovery
from tests.unit.plugins.conftest import CHAIN_USER, systemd_reply, write_process, write_script

MAIN, NODE = 50, 60


class Host:
    """A unit and its processes; each ``node`` is a binary that root has installed."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.proc, self.home = directory, directory / "proc", directory / "home"
        (self.home / "config").mkdir(parents=True)
        self.proc.mkdir()
        self.node = directory / "evm"
        self.node.write_bytes(b"\x7fELF")
        self.node.chmod(0o755)
        self.unit: dict[str, t.Any] = {
            "MainPID": MAIN, "User": CHAIN_USER, "Environment": ["REGION=eu"], "WorkingDirectory": str(directory)
        }  # fmt: skip

    def script(self, text: str) -> str:
        return str(write_script(self.directory / "run.sh", text))

    def add_process(self, pid: int, *command: str, **more: t.Any) -> None:
        uid = pwd.getpwnam(CHAIN_USER).pw_uid
        write_process(self.proc, pid, *command, uid=uid, gid=uid, cwd=self.directory, **more)

    def run_under_script(self, text: str = "", **more: t.Any) -> str:
        """Run the node under a script with this text, and return the script's path."""
        script = self.script(text or f"{self.node} start --home {self.home}")
        self.add_process(MAIN, "/bin/sh", script)
        self.add_process(NODE, str(self.node), "start", "--home", str(self.home), parent=MAIN, **more)
        return script

    def read(self, *command: str) -> dict[str, t.Any]:
        self.unit["ExecStart"] = [[command[0], list(command), False]]
        host = discovery.Host(run=lambda argv, **_kwargs: systemd_reply(argv, self.unit), proc=str(self.proc))
        return discovery.read("chain", str(self.directory / "none"), {}, host=host)


@pytest.fixture
def host(public_dir: Path) -> Host:
    return Host(public_dir)


def test_the_node_under_a_script_is_read_with_its_own_arguments(host: Host) -> None:
    flags = '--home "$HOME_DIR" --evnode.signer.passphrase_file="${HOME_DIR}/pass" --evnode.da.address="$DA"'
    script = host.script(f'HOME_DIR=${{X:-{host.home}}}\n"{host.node}" start {flags}')
    passphrase = f"--evnode.signer.passphrase_file={host.home}/pass"
    arguments = ["start", "--home", str(host.home), passphrase, "--evnode.da.address=http://da"]
    host.add_process(MAIN, "/bin/sh", script)
    host.add_process(
        NODE, str(host.node), *arguments, parent=MAIN, environment=["REGION=eu", "TOKEN=hush", "PWD=/", "SSH_TTY=x"]
    )
    raw = host.read(script)
    assert (raw["binary"], raw["arguments"], raw["home"]) == (str(host.node), arguments, str(host.home))
    assert raw["arguments_by_root"][:-1] == arguments[:-1]
    assert raw["process"]["pid"] == NODE
    assert raw["unit_settings"]["environment"] == ["REGION=eu", "TOKEN=hush"]
    facts = {"command": script, "stays": True, "binary_by_root": True, "variables": ["TOKEN"], "problem": None}
    assert raw["wrapper"] == {**facts, "directory_by_root": False}


@pytest.mark.parametrize("before", [("/usr/bin/nice", "-n", "5"), ("/usr/bin/env", "A=1")])
def test_a_command_that_execs_the_node_is_omitted(host: Host, before: tuple[str, ...]) -> None:
    command = [str(host.node), "start", "--home", str(host.home)]
    host.add_process(MAIN, *command)
    raw = host.read(*before, *command)
    assert (raw["binary"], raw["home"], raw["wrapper"]["stays"]) == (command[0], str(host.home), False)


def test_the_node_below_a_supervisor_with_the_same_arguments_is_used(host: Host) -> None:
    binary = host.directory / "cosmovisor" / "current" / "bin" / "evm"
    binary.parent.mkdir(parents=True)
    binary.symlink_to(host.node)
    host.unit["Environment"] = [f"DAEMON_HOME={host.directory}", "DAEMON_NAME=evm"]
    host.add_process(MAIN, "/usr/bin/cosmovisor", "run", "start", "--home", str(host.home))
    host.add_process(NODE, str(binary), "start", "--home", str(host.home), parent=MAIN, exe=str(host.node))
    raw = host.read("/usr/bin/cosmovisor", "run", "start", "--home", str(host.home))
    assert (raw["binary"], raw["process"]["pid"]) == (str(host.node), NODE)
    assert raw["wrapper"]["binary_by_root"]


def test_values_that_only_the_process_has_are_untrusted(host: Host) -> None:
    """The account can kill its node and make the script's shell run a different one."""
    script = host.script(f"{host.node} start --home {host.home}")
    chosen = host.directory / "chosen"
    chosen.write_bytes(b"\x7fELF")
    secret = "--evnode.signer.passphrase_file=/etc/shadow"
    host.add_process(MAIN, "/bin/sh", script)
    host.add_process(NODE, str(chosen), "start", "--home", str(host.home), secret, parent=MAIN)
    raw = host.read(script)
    assert not raw["wrapper"]["binary_by_root"]
    assert raw["arguments_by_root"][:3] == ["start", "--home", str(host.home)]
    assert secret in raw["arguments"] and secret not in raw["arguments_by_root"]


@pytest.mark.parametrize("added", [["-datadir", "/srv/chosen"], ["-datadir=/srv/chosen"], ["--dev"], ["other"]])
def test_arguments_that_the_account_adds_are_untrusted(host: Host, added: list[str]) -> None:
    written = ["start", "--home", str(host.home), "-v"]
    script = host.script(" ".join([str(host.node), *written]))
    host.add_process(MAIN, "/bin/sh", script)
    host.add_process(NODE, str(host.node), *written, *added, parent=MAIN)
    by_root = host.read(script)["arguments_by_root"]
    assert by_root[:4] == written
    assert len(by_root) == 4 + len(added) and not {*added} & {*by_root}


def test_a_variable_cannot_inject_another_one(host: Host) -> None:
    """Members get these variables in a root-owned file, and the copied store could contain the library."""
    script = host.run_under_script(environment=["A=1", "X\nLD_PRELOAD=/code.so", "LD_PRELOAD=/code.so", "\xe9=1"])
    assert host.read(script)["unit_settings"]["environment"] == ["REGION=eu", "A=1"]


def test_variables_that_newer_systemd_versions_set_are_not_copied_to_members(host: Host) -> None:
    script = host.run_under_script(environment=["MAINPIDFDID=7", "DEBUG_INVOCATION=1", "IO_PRESSURE_WATCH=/x", "A=1"])
    assert host.read(script)["unit_settings"]["environment"] == ["REGION=eu", "A=1"]


def test_a_script_that_the_account_can_write_is_untrusted(host: Host) -> None:
    script = host.run_under_script()
    os.chown(script, pwd.getpwnam(CHAIN_USER).pw_uid, 0)
    raw = host.read(script)
    assert not raw["wrapper"]["binary_by_root"]
    assert (raw["home"], raw["exposed_home"]) == ("", str(host.home))


@pytest.mark.parametrize(
    ("pipe", "expected"),
    [(True, "writes its log into a pipe to tee"), (False, "also runs tee")],
    ids=["pipe", "beside"],
)
def test_what_a_direct_start_would_lose_is_reported(host: Host, pipe: bool, expected: str) -> None:
    script = host.run_under_script(f"{host.node} start --home {host.home} | tee /var/log/evm")
    host.add_process(NODE + 1, "/usr/bin/tee", "/var/log/evm", parent=MAIN)
    if pipe:
        (host.proc / str(NODE) / "fd" / "1").symlink_to("pipe:[4711]")
    assert host.read(script)["wrapper"]["problem"][0].startswith(expected)


def test_variables_of_a_script_do_not_reach_commands_that_run_as_root(host: Host) -> None:
    host.unit["ExecStartPre"] = [["/bin/check", ["/bin/check"], False]]
    host.unit["ExecStartPreEx"] = [["/bin/check", ["/bin/check"], ["privileged"]]]
    script = host.run_under_script(environment=["BASH_ENV=/tmp/x"])
    assert "would also apply to ExecStartPre=/bin/check" in host.read(script)["wrapper"]["problem"][0]


def test_a_node_in_a_container_of_the_unit_is_ignored(host: Host) -> None:
    """Podman keeps a unit's container in the unit's own cgroup, under its monitor process."""
    host.add_process(MAIN, "/usr/bin/conmon", "--api-version", "1")
    cgroup = f"0::/system.slice/chain.service/libpod-payload-{'ab' * 32}\n"
    host.add_process(NODE, str(host.node), "start", "--home", str(host.home), parent=MAIN, cgroup=cgroup)
    assert not host.read("/usr/bin/podman", "run", "evm")["runs_node"]


def test_a_node_with_another_root_is_not_started_without_its_script(host: Host) -> None:
    script = host.run_under_script(f"chroot /srv/image {host.node} start --home {host.home}", root="/srv/image")
    assert "a separate mount namespace" in host.read(script)["wrapper"]["problem"][0]


@pytest.mark.parametrize("command", [("/usr/bin/docker", "run", "evm", "start"), ("/usr/sbin/cron", "-f")])
def test_a_unit_without_a_node_process_runs_no_node(host: Host, command: tuple[str, ...]) -> None:
    host.add_process(MAIN, *command)
    raw = host.read(*command)
    assert (raw["runs_node"], raw["wrapper"], raw["binary"]) == (False, None, command[0])


def test_neither_of_two_nodes_in_one_unit_is_selected(host: Host) -> None:
    script = host.run_under_script("both")
    host.add_process(NODE + 1, str(host.node), "start", "--home", str(host.home), parent=MAIN)
    assert not host.read(script)["runs_node"]


def test_a_binary_is_installed_at_the_path_that_root_wrote(host: Host) -> None:
    """The process reports another path to the same file, through a link that its account can change at any time."""
    (host.home / "link").symlink_to(host.node)
    script = host.run_under_script(exe=f"{host.home}/link")
    raw = host.read(script)
    assert (raw["binary"], raw["wrapper"]["binary_by_root"]) == (str(host.node), True)


def test_deleted_in_a_directory_name_does_not_become_a_parent_reference(host: Host) -> None:
    reported = f"{host.home}/config (deleted)/.. (deleted)/.. (deleted)/evm"
    raw = host.read(host.run_under_script(exe=reported))
    assert (raw["binary"], raw["wrapper"]["binary_by_root"]) == (reported, False)


def test_a_link_of_the_account_that_root_names_is_not_resolved(host: Host) -> None:
    os.chown(host.home, pwd.getpwnam(CHAIN_USER).pw_uid, 0)
    (host.home / "evm").symlink_to(host.node)
    raw = host.read(host.run_under_script(f"{host.home}/evm start --home {host.home}"))
    assert (raw["binary"], raw["wrapper"]["binary_by_root"]) == (f"{host.home}/evm", True)


def test_another_accounts_process_under_roots_script_is_not_trusted(host: Host) -> None:
    host.unit["User"] = ""
    raw = host.read(host.run_under_script(f"runuser -u {CHAIN_USER} /opt/evm start"))
    assert not raw["wrapper"]["binary_by_root"]
    assert str(host.home) not in raw["arguments_by_root"]
