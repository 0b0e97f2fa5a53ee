# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which rules a client has loaded, and how its file is replaced. A shell that only waits stands in for reth."""

from __future__ import annotations

import base64
import contextlib
import gzip
import hashlib
import json
import os
import pwd
import shutil
import subprocess
import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client import (
    chain_file,
    loaded_rules,
    upgrade,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client.chain_rules import parse_rules
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import client_sandbox
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client, Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.rules_record import read_record
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import chain_file_states
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import systemd
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.module_utils.started_process import start_process

FORK_AT = 4_000_000_000
OLD = json.dumps({"config": {"chainId": 7}}).encode()
NEW = json.dumps({"config": {"chainId": 7, "osakaTime": FORK_AT}}).encode()
CLIENT = Client("reth", "127.0.0.1:1")
TICK_S = 0.02  # a file's times come from a coarse clock


def checksum(content):
    return hashlib.sha256(content).hexdigest()


class Host:
    def __init__(self, directory):
        self.directory, self.path, self.process = directory, directory / "chain" / "genesis.json", None
        for name in ("chain", "etc/node/raft", "state/node"):
            (directory / name).mkdir(parents=True)
        self.path.write_bytes(OLD)
        self.path.chmod(0o640)
        shutil.copy("/bin/sh", directory / "reth")
        self.properties = {
            "LoadState": "loaded", "User": pwd.getpwuid(os.geteuid()).pw_name, "Group": "", "Environment": [],
            "EnvironmentFiles": [], "ExecMainStartTimestamp": 0, "SupplementaryGroups": [], "MainPID": 0,
        }  # fmt: skip
        self.forks, self.tested = [], []

    def start(self, chain=None):
        self.stop()
        argv = [str(self.directory / "reth"), "-c", "echo; read line", "node", "--chain", chain or str(self.path)]
        time.sleep(TICK_S)
        self.process = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.process.stdout.readline()
        self.properties.update(
            ExecStart=[[argv[0], argv, False]],
            MainPID=self.process.pid,
            InvocationID=list(os.urandom(16)),
            ExecMainStartTimestamp=time.time_ns() // 1000,
        )
        time.sleep(TICK_S)

    def stop(self):
        if self.process:
            self.process.communicate(timeout=60)
        self.process, self.properties["MainPID"] = None, 0

    def member(self):
        options = {"config_dir": str(self.directory / "etc"), "state_dir": str(self.directory / "state")}
        return Member({"unit": "node", "rpc_address": "127.0.0.1:1"}, {}, "node-1", client=CLIENT, **options)

    def stage(self, content):
        encoded = base64.b64encode(gzip.compress(content)).decode()
        chain_file_states.stage_file(self.member(), False, chain_sha256=checksum(content), chain_content=encoded)

    def install(self, content):
        return chain_file_states.install_file(self.member(), False, chain_sha256=checksum(content))

    def read(self):
        return chain_file_states.compare_rules(self.member(), True).returned["rules"]

    def record(self):
        loaded_rules.record_loaded("node", "reth", str(self.directory / "etc"))
        return read_record("node", str(self.directory / "etc"))

    def list_files(self):
        paths = [*self.path.parent.iterdir(), *(self.directory / "state" / "node").iterdir()]
        return {path.name: path.read_bytes() for path in paths}

    def run_test(self, _service, text, _run):
        words = next(line for line in text.splitlines() if line.startswith("ExecStart=")).replace('"', "").split()
        with open(words[words.index("--chain") + 1], "rb") as file:
            self.tested.append(file.read())
        return client_sandbox.Outcome(has_failed=b"refused" in self.tested[-1], last_output="error: Invalid value")


@pytest.fixture
def host(tmp_path, monkeypatch):
    fake = Host(tmp_path)
    monkeypatch.setattr(systemd, "all_properties", lambda _unit, run=None: fake.properties)
    monkeypatch.setattr(systemd, "active_state", lambda _unit: "active" if fake.process else "inactive")
    monkeypatch.setattr(systemd, "restart", lambda _unit: fake.start())
    monkeypatch.setattr(chain_file_states.pause, "start_client", lambda _client: None)
    monkeypatch.setattr(client_sandbox, "read_settings", lambda *_client: [])
    monkeypatch.setattr(client_sandbox, "run_once", fake.run_test)
    monkeypatch.setattr(chain_file.ExecutionClient, "read_head", lambda _client: (5, 6))
    monkeypatch.setattr(chain_file.ExecutionClient, "list_scheduled_forks", lambda _client: fake.forks)
    monkeypatch.setattr(chain_file_states.NodeClient, "raft_node", lambda _node: None)
    fake.start()
    yield fake
    fake.stop()


def test_the_loaded_rules_outlive_an_edit_until_the_next_start(host):
    before = host.record().fingerprint
    host.path.write_bytes(NEW)
    rules = host.read()
    assert (rules["loaded"], rules["file"]["rules"]) == (parse_rules(OLD), parse_rules(NEW))
    assert host.record().fingerprint == before
    host.start()
    assert host.read()["loaded"] == parse_rules(NEW)
    assert host.record().fingerprint not in (None, before)


def test_an_edit_before_the_record_is_not_taken_for_the_loaded_rules(host):
    """Not even with an old modification time, as after cp -p."""
    host.path.write_bytes(NEW)
    os.utime(host.path, (1, 1))
    assert host.read()["loaded"] is None and host.record().fingerprint is None
    assert chain_file.plan_change(host.member(), checksum(NEW)).upgrade is None


def test_a_process_that_systemd_is_still_preparing_is_not_the_client(host):
    with start_process(["(ev-reth)"], executable="/bin/sh", stdin=subprocess.PIPE) as process:
        host.properties["MainPID"] = process.pid
        assert chain_file.hash_running_binary("reth") is None and host.record().invocation == ""


def test_another_spelling_needs_no_restart(host):
    host.record()
    host.path.write_bytes(OLD + b"\n")
    assert chain_file.plan_change(host.member(), checksum(OLD + b"\n")) is None


def test_a_stopped_client_has_only_a_file(host):
    host.record()
    host.stop()
    rules = host.read()
    assert (rules["is_running"], rules["loaded"], rules["file"]["rules"]) == (False, None, parse_rules(OLD))


@pytest.mark.parametrize("chain", ["mainnet", '{"config": {}}'])
def test_a_client_may_have_no_chain_file(host, chain):
    host.start(chain)
    assert host.read()["file"] is None


def test_a_file_that_is_too_large_is_left_alone(host, monkeypatch):
    monkeypatch.setattr(loaded_rules, "MAX_FILE_BYTES", 5)
    assert (host.read()["file"], host.read()["loaded"]) == (None, None)


def test_a_light_file_is_read_but_not_replaced(host):
    host.start(f"light:{host.path}")
    assert host.read()["loaded"] == parse_rules(OLD)
    with pytest.raises(HaError, match="uses it as a light file"):
        chain_file.plan_change(host.member(), checksum(NEW))


@pytest.mark.parametrize(
    ("settings", "value", "expected"),
    [
        ({"WorkingDirectory": "-/srv"}, "genesis.json", "/srv/genesis.json"),
        ({"RootDirectory": "/image"}, "/etc/genesis.json", "/image/etc/genesis.json"),
        ({"RootDirectory": "/image", "BindReadOnlyPaths": [["/a", "/etc"], ["/b", "/etc/x"]]}, "/etc/x/g", "/b/g"),
        ({"RootDirectory": "/image", "BindPaths": [["/a", "/etc/x"]]}, "/etc/xy/g", "/image/etc/xy/g"),
    ],
)
def test_the_path_is_that_on_the_host(settings, value, expected):
    assert loaded_rules.find_chain_path(settings, ["node", f"--chain={value}"]) == expected


def test_a_member_gets_a_tested_file_with_the_same_permissions(host):
    host.stage(NEW)
    assert host.install(NEW).changes
    assert host.tested == [NEW] and host.list_files() == {"genesis.json": NEW}
    assert host.path.stat().st_mode & 0o777 == 0o640 and host.read()["loaded"] == parse_rules(NEW)
    assert not host.install(NEW).changes
    exported = chain_file_states.export_file(host.member(), False, chain_sha256=checksum(NEW)).returned["content"]
    assert gzip.decompress(base64.b64decode(exported)) == NEW


def test_a_file_that_the_client_refuses_leaves_nothing_behind(host):
    refused = b'{"config": {"refused": 1}}'
    host.stage(refused)
    with pytest.raises(HaError, match=r"Invalid value\. Correct the chain file"):
        host.install(refused)
    assert host.list_files() == {"genesis.json": OLD}


def test_a_revert_never_returns_to_the_file_of_an_earlier_rollout(host):
    for content in (NEW, NEW + b" "):
        host.stage(content)
        planned = chain_file.plan_change(host.member(), checksum(content)).upgrade
        planned.write_staged()
        planned.swap()
    assert host.read()["has_leftovers"]
    assert not chain_file.plan_change(host.member(), checksum(OLD)).upgrade.is_kept
    assert chain_file.plan_change(host.member(), checksum(NEW)).upgrade.is_kept


@pytest.mark.parametrize(("forks", "is_ignored"), [([FORK_AT], False), (None, False), ([], True), ([7, 8], True)])
def test_a_fork_that_the_client_does_not_show_is_a_problem(host, forks, is_ignored):
    host.path.write_bytes(NEW)
    host.start()
    host.forks = forks
    problem = chain_file.find_load_problem(host.member(), checksum(NEW), parse_rules(OLD))
    assert ("it ignores osakaTime" in problem) if is_ignored else problem is None


@pytest.mark.parametrize(
    ("apis", "output", "runs", "is_refused"),
    [
        ("eth, net", "", 1, False),
        ("eth,nett", "Error: Invalid RPC module 'nett' in http.api", 2, True),
        ("eth,testing", "Error: Could not create database directory", 2, False),
    ],
)
def test_reth_judges_an_unusual_api_itself(host, monkeypatch, apis, output, runs, is_refused):
    host.properties["ExecStart"][0][1].extend(["--datadir", "/data", "--http.api", apis])
    texts = []

    def run_once(_service, text, _run):
        texts.append(text.replace('"', ""))
        return client_sandbox.Outcome(has_failed="--help" not in text, last_output=output)

    monkeypatch.setattr(client_sandbox, "run_once", run_once)
    with pytest.raises(HaError, match="nett") if is_refused else contextlib.nullcontext():
        upgrade.require_working_flags(host.member())
    assert len(texts) == runs and not any("--datadir /data" in text for text in texts[1:])
