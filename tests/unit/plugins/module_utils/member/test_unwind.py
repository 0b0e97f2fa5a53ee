# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An abandoned block is recognized, and removed only while node and client are stopped."""

from __future__ import annotations

import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import unwind
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.abandoned_block import is_head_rejected
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_file import service_settings
from tests.unit.plugins.module_utils.private_systemd import CHAIN

ARGUMENTS = ["/bin/ev-reth", "node", "--datadir", "/d", "--http", "--chain=/g", "--datadir.static-files", "/s"]
UNIT = """[Unit]
Wants=chain.service
[Service]
User=%i
RootDirectory=/image
ExecStartPre=+/bin/prepare
ExecStart=/bin/ev-reth node
Restart=always
"""


@pytest.mark.parametrize(
    "line",
    [
        'ERR retrying error="invalid payload status" attempt=1 height=70 max_attempts=3',
        'ERR retrying error="invalid payload status" \x1b[36mheight=\x1b[0m70',
        '{"error":"invalid payload status","height":70,"state-height":69}',
    ],
)
def test_only_an_unstored_head_with_a_logged_rejection_counts(line):
    def is_rejected(client, node):
        return is_head_rejected("chain", client, node, lambda _argv: SimpleNamespace(stdout=line))

    assert is_rejected(70, 69) and is_rejected(70, None)
    assert not any(is_rejected(*heights) for heights in [(70, 70), (71, None), (69, None), (7, None)])


def test_the_last_lines_of_a_node_that_has_exited_count_whatever_their_age():
    def read_old_log(argv):
        lines = 'INF height=71\nERR retrying error="invalid payload status" height=70'
        return SimpleNamespace(stdout="" if any(word.startswith("--since") for word in argv) else lines)

    assert is_head_rejected("chain", 70, None, read_old_log, has_exited=True)
    assert not is_head_rejected("chain", 71, None, read_old_log, has_exited=True)
    assert not is_head_rejected("chain", 70, None, read_old_log)


class Host:
    def __init__(self, directory):
        self.directory, self.steps, self.head, self.outcome, self.arguments = directory, [], 70, (0, 69), ARGUMENTS

    def run(self, argv, **_options):
        verb, rc = argv[1], 0
        if argv[0] == "journalctl":
            return SimpleNamespace(rc=0, stdout="panicked with hunter2-value", stderr="")
        if argv[0] == "systemd-run":
            self.steps.append("timer")
        elif verb in ("start", "stop"):
            self.steps.append(f"{verb} {argv[-1].removesuffix('.service')}")
        if verb == "start" and "unwind" in argv[-1]:
            self.unit = (self.directory / argv[-1]).read_text()
            rc, self.head = self.outcome
        shown = "User=reth\nGroup=\n" if "User" in " ".join(argv) else "ActiveState=inactive\n"
        if verb == "show" and (self.directory / argv[-1]).exists():
            shown += "Environment=KEY=hunter2-value\n"
        return SimpleNamespace(rc=rc, stdout={"cat": UNIT, "show": shown}.get(verb, ""), stderr="")

    def block(self, _height):
        return {"height": self.head}

    def has_recorded_success(self):
        return any("unwound" in path.read_text() for path in self.directory.rglob("*") if path.is_file())

    def unwind(self):
        member = Member({"unit": "chain", "execution": {"eth_url": ""}}, {}, "a", state_dir=str(self.directory))
        unwind.unwind_head(member, "reth", 70, self.run)


@pytest.fixture
def host(monkeypatch, tmp_path):
    fake = Host(tmp_path)
    monkeypatch.setattr(unwind.client_sandbox, "_RUNTIME_UNITS", str(tmp_path))
    monkeypatch.setattr(unwind, "_read_arguments", lambda *_arguments: fake.arguments)
    for module in (unwind, unwind.pause):
        monkeypatch.setattr(module, "ExecutionClient", lambda _url: fake)
    return fake


def test_the_command_runs_once_in_the_clients_sandbox(host):
    host.unwind()
    assert host.steps[:5] == ["timer", "stop chain", "stop reth", "start evnode-unwind-chain", "start reth"]
    assert host.steps[-1] == "start chain" and not list(host.directory.glob("*.service"))
    settings = dict(service_settings(host.unit))
    command = "/bin/ev-reth stage unwind --datadir /d --chain=/g --datadir.static-files /s to-block 69"
    assert (settings["User"], settings["RootDirectory"], settings["ExecStart"]) == ("reth", "/image", command)
    assert host.unit.count("Exec") == 1 and "Restart" not in host.unit and "Wants" not in host.unit


def test_a_flag_with_an_optional_value_does_not_take_the_subcommand():
    command = unwind.build_command(["/bin/ev-reth", "node", "--datadir", "/d", "--storage.v2", "--http"], 69)
    assert command[3:] == ["--datadir", "/d", "to-block", "69"]


def test_blocks_that_never_reached_the_disk_need_no_command(host):
    host.outcome = (1, 68)
    host.unwind()
    assert host.has_recorded_success()


@pytest.mark.parametrize("outcome", [(1, 70), (0, 70), (1, 69)], ids=["failed", "no effect", "failed halfway"])
def test_after_a_failure_both_run_again(host, outcome):
    host.outcome = outcome
    with pytest.raises(HaError, match="has not removed it: panicked") as error:
        host.unwind()
    assert "hunter2" not in error.value.message and not host.has_recorded_success()
    assert host.steps[-2:] == ["start reth", "start chain"] and not list(host.directory.glob("*.service"))


@pytest.mark.parametrize("arguments", [["/bin/geth", "--datadir", "node"], ["/bin/sh", "/reth.sh"], ["+/reth", "node"]])
def test_another_program_is_not_stopped(host, arguments):
    host.arguments = arguments
    with pytest.raises(HaError):
        host.unwind()
    assert host.steps == []


# The client is a shell named reth, so its first argument names a script.
CLIENT_FILES = {
    "/opt/node": "touch /home/chain/started\nsleep 600\nexit\n",
    "/opt/stage": 'echo "$(id -u) $NAME" >/home/chain/unwound-by\n',
    "/etc/chain.env": "NAME=instance\n",
    "/etc/systemd/system/service.d/early.conf": "[Unit]\nDefaultDependencies=no\n",
    "/unwind.py": """\
import sys
from unittest.mock import Mock
from module_utils._member import unwind
unwind.pause, unwind.ExecutionClient = Mock(), lambda _url: Mock(block=lambda _height: {"height": 69})
unwind.unwind_head(unwind.Member({"unit": "node@a", "execution": {"eth_url": ""}}, {}, "a"), sys.argv[1], 70)
""",
}


def unwind_under_systemd(machine, unit, settings):
    """Return the error, and the UID and a variable of the command if it has run."""
    text = f"[Service]\nWorkingDirectory=/opt\n{settings}\n"
    machine.write({**CLIENT_FILES, f"/etc/systemd/system/{unit}.service": text})
    shutil.copy("/bin/sh", machine.root / "opt/reth")
    shutil.copytree(Path(unwind.__file__).parents[1], machine.root / "module_utils")
    machine.boot()
    machine.run("systemctl", "start", unit)
    machine.wait((machine.root / "home/chain/started").exists, "the client runs")
    error, record = machine.run("/usr/bin/python3", "/unwind.py", unit), machine.root / "home/chain/unwound-by"
    return error, record.read_text().strip() if record.exists() else None


@pytest.mark.parametrize(
    ("unit", "settings", "expected"),
    [
        ("reth", "", "0"),
        ("ev-reth", f"User={CHAIN}\nEnvironment=NAME=%n,%N,%j,%i,%%n", f"{CHAIN} ev-reth.service,ev-reth,reth,,%n"),
        ("reth@chain", "User=%i\nEnvironmentFile=/etc/%i.env", f"{CHAIN} instance"),
    ],
    ids=["root", "specifiers", "template"],
)
def test_the_command_has_the_clients_account_and_variables(private_systemd, unit, settings, expected):
    assert unwind_under_systemd(private_systemd, unit, f"{settings}\nExecStart=/opt/reth node") == ("", expected)


@pytest.mark.parametrize("user", ["", "root"])
def test_a_client_that_drops_root_itself_is_refused(private_systemd, user):
    settings = f"User={user}\nExecStart=setpriv --reuid=chain --regid=chain --clear-groups /opt/reth node"
    error, unwound_by = unwind_under_systemd(private_systemd, "reth", settings)
    assert unwound_by is None and f"runs as UID {CHAIN}" in error
