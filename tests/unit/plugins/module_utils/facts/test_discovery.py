# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import hashlib
import json
import os
import shutil
import time
import typing as t
from collections.abc import Sequence
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import discovery, node_answer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import crash_loop
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import mode as _mode
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import as_user, unit_writer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import NOBODY, Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import DELAY_COMMAND_NAME
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.conftest import CHAIN_USER, USER, systemd_reply, write_process, write_script


class FakeHost:
    """A host with one unit: fake systemd properties, /proc and unit directory under a temporary directory."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.home = root / "home"
        (self.home / "config").mkdir(parents=True)
        self.units = root / "systemd"
        self.units.mkdir()
        self.properties: dict[str, t.Any] = {"User": USER}
        self.host = discovery.Host(run=self.run, proc=str(root / "proc"), etc_systemd=str(self.units))

    def run(self, argv: Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        assert argv[0] != "busctl" or argv[4] == "/org/freedesktop/systemd1/unit/chain_2eservice"
        return systemd_reply(argv, self.properties)

    def unit(self, *command: str, text: str = "", flags: Sequence[str] = (), **more: t.Any) -> None:
        """Define the unit with this command and ``more`` properties."""
        path = self.units / "chain.service"
        path.write_text(text)
        line = [command[0], list(command), list(flags), 0, 0]
        self.properties.update(FragmentPath=str(path), ExecStartEx=[line], **more)

    def process(self, *command: str, **more: t.Any) -> None:
        write_process(self.root / "proc", 77, *command, name="a (strange) node", **more)
        (self.root / "proc" / "stat").write_text("cpu 1\nbtime 1000000\n")
        self.properties["MainPID"] = 77

    def read(self, overrides: dict[str, str] | None = None) -> dict[str, t.Any]:
        return discovery.read("chain", str(self.root / "etc"), overrides or {}, host=self.host)


@pytest.fixture
def fake(tmp_path: Path) -> FakeHost:
    return FakeHost(tmp_path)


def test_the_unit_is_authoritative_and_the_process_is_reported_separately(fake: FakeHost) -> None:
    fake.unit("/opt/node", "start", "--home", str(fake.home), "--x=a b")
    secret = ["SECRET_TOKEN=hush", "DB_PATH=d"]
    fake.process("node", "start", "--home", "/elsewhere", exe="/elsewhere/node", environment=secret)
    raw = fake.read()
    assert raw["arguments"] == ["start", "--home", str(fake.home), "--x=a b"]
    assert (raw["binary"], raw["home"]) == ("/opt/node", str(fake.home))
    process = raw["process"]
    assert (process["exe"], process["argv"][3], process["db_path"]) == ("/elsewhere/node", "/elsewhere", "d")
    assert (process["uid"], process["exe_deleted"]) == (os.getuid(), False)
    assert process["started"] == 1000000 + 1000 / os.sysconf("SC_CLK_TCK")
    assert "hush" not in json.dumps(raw)


def test_a_replaced_binary_and_an_unnamed_account_are_reported(fake: FakeHost) -> None:
    fake.process("/opt/node", "start", exe="/opt/node (deleted)", uid=54321)
    expected = {"exe": "/opt/node", "exe_deleted": True, "uid": 54321}
    assert expected.items() <= fake.read()["process"].items()


def test_variables_and_environment_files_are_expanded_as_at_startup(fake: FakeHost) -> None:
    extra = fake.root / "default"
    extra.write_text('MORE="--kv-endpoint=0.0.0.0:1 --evnode.log.level=debug"\n')
    command = ("/opt/node", "start", "--home", str(fake.home), "--evnode.da.namespace=${NS}", "$MORE")
    fake.unit(*command, Environment=["NS=lab"], EnvironmentFiles=[[str(extra), True]])
    raw = fake.read()
    assert raw["arguments"] == [
        "start", "--home", str(fake.home), "--evnode.da.namespace=lab", "--kv-endpoint=0.0.0.0:1",
        "--evnode.log.level=debug",
    ]  # fmt: skip
    assert raw["unit_settings"]["environment_files"] == [f"-{extra}"]
    fake.unit(*command, flags=["no-env-expand"])
    assert fake.read()["arguments"][-1] == "$MORE"


@pytest.mark.skipif(os.geteuid() != 0, reason="files of several owners need root")
def test_the_units_supplementary_groups_count(public_dir: Path) -> None:
    fake, extra = FakeHost(public_dir), public_dir / "default"
    extra.write_text("A=1\n")
    os.chown(extra, 0, 61010)
    extra.chmod(0o664)
    fake.unit("/opt/node", "start", User=CHAIN_USER, EnvironmentFiles=[[str(extra), False]])
    assert fake.read()["unit_settings"]["exposed_files"] == []
    fake.properties["SupplementaryGroups"] = ["61010"]
    (exposed,) = fake.read()["unit_settings"]["exposed_files"]
    assert (exposed["path"], exposed["reason"]) == (str(extra), f"group 61010 can write to {extra}")


COMMANDS = ["ExecCondition", "ExecStartPre", "ExecStartPost", "ExecReload", "ExecStop", "ExecStopPost"]


class RootCommandUnit:
    """A unit of the chain's account that runs /bin/true in addition to the node."""

    def __init__(self, directory: Path) -> None:
        self.fake, self.variables, self.program = FakeHost(directory), directory / "default", directory / "prepare"
        for path in (self.variables, self.program):
            path.touch()

    def exposed(self, *flags: str, text: str = "", binary: str = "/bin/true", user: str = "") -> set[tuple[str, str]]:
        """Return a pair for each reported file and each root command that depends on it."""
        files = [[str(self.variables), False]]
        control = {f"{setting}Ex": [[binary, [binary], list(flags), 0, 0]] for setting in COMMANDS}
        unit = self.fake.unit
        unit("/opt/node", "start", text=text, User=user or CHAIN_USER, EnvironmentFiles=files, **control)
        reported = self.fake.read()["unit_settings"]["exposed_root_commands"]
        return {(file["path"], command) for file in reported for command in file["commands"]}


def test_the_accounts_environment_file_is_reported_if_a_root_command_uses_it(public_dir: Path) -> None:
    unit = RootCommandUnit(public_dir)
    assert unit.exposed("privileged") == unit.exposed("no-setuid") == set()
    shutil.chown(unit.variables, CHAIN_USER)
    expected = {(str(unit.variables), f"{setting}=/bin/true") for setting in COMMANDS}
    assert unit.exposed("privileged") == unit.exposed("no-setuid") == expected
    assert unit.exposed("ignore-failure") == set()
    assert unit.exposed(text="[Service]\nPermissionsStartOnly=yes\n") == expected
    assert unit.exposed("privileged", user="root") == set()


def test_the_accounts_executable_is_reported_if_root_runs_it(public_dir: Path) -> None:
    unit = RootCommandUnit(public_dir)
    shutil.chown(unit.program, CHAIN_USER)
    binary = str(unit.program)
    assert unit.exposed("privileged", binary=binary) == {(binary, f"{setting}={binary}") for setting in COMMANDS}
    assert unit.exposed(binary=binary) == set()


def test_ordering_dependencies_come_from_the_unit_files(fake: FakeHost) -> None:
    """systemd adds more in no fixed order, which would make the members' units change between runs."""
    fake.unit("/opt/node", "start", text="[Unit]\nAfter=reth.service b.target\n", After=["x.slice", "reth.service"])
    drop_in = fake.units / "more.conf"
    drop_in.write_text("[Unit]\nAfter=c.mount\n")
    fake.properties["DropInPaths"] = [str(drop_in)]
    assert fake.read()["unit_settings"]["after"] == ["reth.service", "b.target", "c.mount"]


def test_home_resolution(fake: FakeHost) -> None:
    fake.unit("/opt/evm", "start", Environment=["HOME=/var/lib/u", "DB_PATH=store"], WorkingDirectory="-/srv")
    raw = fake.read()
    assert raw["home"] == "", "the file name of the binary is no evidence"
    assert raw["unit_settings"]["db_path"] == "store"
    fake.unit("/opt/evm", "start", "--home", "home")
    assert fake.read()["home"] == "/srv/home"
    raw = fake.read({"home": "/set", "binary": "/opt/other"})
    assert (raw["home"], raw["binary"]) == ("/set", "/opt/other")


def test_only_the_operators_commands_count_toward_the_start_time(fake: FakeHost) -> None:
    """These seconds are part of the announced downtime."""
    prepare = ["/bin/prepare", ["/bin/prepare"], False, 0, 1_000_000, 0, 3_500_000, 1, 1, 0]
    delay = ["/bin/sh", ["/bin/sh", "-c", "", DELAY_COMMAND_NAME, "chain.service"], False, 0, 0, 0, 25_000_000, 2, 1, 0]
    crashed = ["/bin/sh", crash_loop.delay_command("chain", "/current"), False, 0, 0, 0, 30_000_000, 3, 1, 0]
    fake.unit("/opt/node", "start", "--home", str(fake.home), ExecStartPre=[prepare, crashed, delay])
    assert fake.read()["unit_settings"]["start_s"] == 2.5


def test_evnode_yaml_is_returned_verbatim(fake: FakeHost) -> None:
    (fake.home / "config" / "evnode.yaml").write_bytes(b"# x\nlog:\n  level: info\n")
    fake.unit("/opt/node", "start", "--home", str(fake.home))
    source = fake.read()["yaml"]
    assert base64.b64decode(source["content"]) == b"# x\nlog:\n  level: info\n"
    assert (source["present"], source["readable"]) == (True, True)


def test_an_armed_unit_is_read_from_the_saved_single_mode(fake: FakeHost) -> None:
    single = fake.root / "etc" / "chain" / "single"
    single.mkdir(parents=True)
    (single / "args.env").write_text(unit_writer.arguments_file(["start", "--home", str(fake.home), "--x=a b"]))
    (single / "evnode.yaml").write_bytes(b"node: {block_time: 2s}\n")
    os.symlink("raft", single.parent / "current")
    (single.parent / "raft").mkdir()
    (single.parent / "raft" / "evnode.yaml").write_bytes(b"raft: {enable: true}\n")
    (fake.units / "chain.service.d").mkdir()
    (fake.units / "chain.service.d" / "zz-evnode-ha.conf").write_text("")
    fake.unit("/opt/node", "$X")
    fake.process("/opt/node", "start", "--home", str(fake.home), "--evnode.raft.enable=true")
    raw = fake.read()
    assert (raw["mode"], raw["managed"], raw["provisioned"]) == ("raft", True, False)
    assert raw["arguments"] == ["start", "--home", str(fake.home), "--x=a b"]
    assert base64.b64decode(raw["yaml"]["content"]) == b"node: {block_time: 2s}\n"
    assert base64.b64decode(raw["raft_yaml"]) == b"raft: {enable: true}\n"
    assert raw["restart"] == "", "not while a file is missing that it needs to start"
    (single.parent / "raft" / "args.env").write_text("")
    assert "changed since the node started" in fake.read()["restart"]
    assert raw["can_follow"] is False
    shutil.copytree(single, single.parent / "follower")
    assert fake.read()["can_follow"] is True


def test_a_former_joiner_reports_the_variables_and_files_of_the_original_sequencer(fake: FakeHost) -> None:
    directory = fake.root / "etc" / "chain"
    directory.mkdir(parents=True)
    (directory / "environment.env").write_text('TOKEN="a b"\n')
    files = ["/etc/default/chain", f"{directory}/environment.env", f"{directory}/current/args.env"]
    listed = [[path, False] for path in files]
    fake.unit(
        "/opt/node", "$X", text="# Written by evnode.sequencer_ha\n", Environment=["NS=lab"], EnvironmentFiles=listed
    )
    raw = fake.read()
    settings = raw["unit_settings"]
    assert (raw["managed"], raw["provisioned"]) == (True, True)
    assert settings["environment"] == ["NS=lab", "TOKEN=a b"]
    assert settings["environment_files"] == ["/etc/default/chain"]


@pytest.mark.parametrize(
    ("target", "exists", "mode"),
    [
        ("raft", True, "raft"),
        ("single", False, "single"),
        ("odd", True, "unmanaged"),
        (None, True, "unmanaged"),
        (None, False, "absent"),
    ],
)
def test_modes(tmp_path: Path, target: str | None, exists: bool, mode: str) -> None:
    (tmp_path / "chain").mkdir()
    if target:
        os.symlink(target, tmp_path / "chain" / "current")
    assert _mode.detect(str(tmp_path), "chain", exists=exists) == mode


def test_a_missing_unit_or_account_does_not_crash(fake: FakeHost) -> None:
    fake.properties.update(LoadState="not-found", ActiveState="inactive")
    raw = fake.read()
    assert (raw["mode"], raw["arguments"], raw["process"]) == ("absent", [], None)
    fake.properties["User"] = "no-such-account"
    fake.unit("/opt/node", "start", "--home", "/h")
    assert fake.read()["account"]["uid"] is None


def test_genesis_and_binary_are_reported(fake: FakeHost) -> None:
    genesis = fake.home / "config" / "genesis.json"
    genesis.write_text(json.dumps({"chain_id": "c-1", "proposer_address": "QQ=="}))
    binary = write_script(fake.root / "node", "")
    fake.unit(str(binary), "start", "--home", str(fake.home))
    found = fake.read()["files"]
    assert found["genesis"]["chain_id"] == "c-1"
    assert found["genesis"]["sha256"] == hashlib.sha256(genesis.read_bytes()).hexdigest()
    assert found["binary_sha256"] == hashlib.sha256(binary.read_bytes()).hexdigest()
    assert found["binary_executable"] is True
    fake.unit("/nonexistent", "start", "--home", str(fake.home))
    assert fake.read()["files"]["binary_executable"] is False


def test_the_probe_finds_the_address_of_the_key_and_survives_a_node_that_is_down(fake: FakeHost) -> None:
    public = bytes(range(32))
    signer = fake.home / "config" / "signer.json"
    signer.write_text(json.dumps({"pub_key": base64.b64encode(public).decode()}))
    found = discovery.probe(
        {
            "binary": "/nonexistent", "signer_file": str(signer), "rpc_address": "127.0.0.1:1",
            "paths": {"passphrase_file": str(signer), "jwt_file": "/nonexistent", "none": None},
            "uid": os.geteuid(), "gid": os.getegid(),
        },
        host=fake.host,
    )  # fmt: skip
    assert found["signer"] == {"present": True, "address": base64.b64encode(hashlib.sha256(public).digest()).decode()}
    assert found["paths"]["passphrase_file"] == {"present": True, "readable": True, "open": False}
    assert found["paths"]["jwt_file"] == {"present": False, "readable": False, "open": False}
    assert found["binary_settings"] is None
    assert "none" not in found["paths"]
    assert found["node"]["namespaces"] is None
    assert "refused" in found["node"]["reason"]


@pytest.mark.parametrize(
    ("directory_mode", "mode", "is_open"), [(0o755, 0o644, True), (0o755, 0o640, False), (0o700, 0o644, False)]
)
def test_a_key_is_exposed_if_its_mode_and_directories_allow_world_access(
    public_dir: Path, directory_mode: int, mode: int, is_open: bool
) -> None:
    key = public_dir / "signer.json"
    key.touch()
    key.chmod(mode)
    public_dir.chmod(directory_mode)
    for who, readable in ((Account(0, 0), True), (NOBODY, is_open)):
        request = {"paths": {"key": str(key)}, "uid": who.uid, "gid": who.gid}
        assert discovery.probe(request)["paths"]["key"] == {"present": True, "readable": readable, "open": is_open}


HELP = """Flags:
      --evnode.raft.enable             enable Raft
      --evnode.raft.snap_count uint    snapshots to keep (see --evnode.raft.enable)
      --evnode.p2p.peers string
"""


class FakeBinary:
    """A world-executable binary with canned output that records each call, its user and whether its home was empty."""

    def __init__(self, directory: Path) -> None:
        self.path = write_script(directory / "node", "")
        self.answers: dict[str, as_user.Outcome] = {}
        self.asked: list[tuple[str, str, bool]] = []

    def __call__(
        self, argv: Sequence[str], user: str, *, home: str, keep_output: bool = True, timeout: float = 60
    ) -> as_user.Outcome:
        assert (argv[0], keep_output, timeout) == (str(self.path), True, 10)
        question = " ".join(argv[1:])
        self.asked.append((question, user, os.listdir(home) == []))
        return self.answers[question]

    def probe(self, user: str | None = USER) -> dict[str, t.Any]:
        """Probe a host that has only this binary."""
        request = {"binary": str(self.path), "user": user, "settings": True, "uid": None}
        return discovery.probe(request, host=discovery.Host(run_as=self))


@pytest.fixture
def binary(tmp_path: Path) -> FakeBinary:
    found = FakeBinary(tmp_path)
    found.answers = {
        "version": as_user.Outcome(0, "", "evm version: v1.1.1\n"),
        "start --help": as_user.Outcome(0, "", HELP),
    }
    return found


def test_settings_come_from_the_binarys_help_run_as_the_nodes_account_in_an_empty_home(binary: FakeBinary) -> None:
    binary.probe()
    assert binary.asked == [("start --help", USER, True), ("version", USER, True)]
    expected = {"raft.enable": "bool", "raft.snap_count": "uint", "p2p.peers": "string"}
    assert binary.probe()["binary_settings"] == expected
    for unknown, code in (("unknown command", 1), ("a program that hides its flags", 0)):
        binary.answers["start --help"] = as_user.Outcome(code, unknown)
        assert binary.probe()["binary_settings"] is None


@pytest.mark.parametrize("user", ["no-such-account", "54321", None])
def test_the_binary_is_not_run_for_an_unknown_account(binary: FakeBinary, user: str | None) -> None:
    found = binary.probe(user)
    assert (found["binary_settings"], binary.asked) == (None, [])


@pytest.mark.parametrize(
    ("text", "profile"),
    [
        ("unconfined\n", None),
        ("", None),
        ("/usr/bin/node (complain)\n", None),
        ("/usr/bin/node (enforce)\n", "/usr/bin/node (enforce)"),
        ("system_u:system_r:unconfined_service_t:s0\0", None),
        ("system_u:system_r:evnode_t:s0\0", "system_u:system_r:evnode_t:s0"),
    ],
)
def test_process_confinement(tmp_path: Path, text: str, profile: str | None) -> None:
    (tmp_path / "current").write_text(text)
    assert discovery._read_confinement(str(tmp_path / "current")) == profile


class Node:
    """A node whose latest block has the next of the given ages, in seconds, at each request; an error is raised."""

    def __init__(self, *ages: float | RpcError, pruned_height: int | None = None) -> None:
        self._pruned_height = pruned_height
        self.ages = list(ages)

    def state(self) -> dict[str, t.Any]:
        self.age = self.ages.pop(0) if len(self.ages) > 1 else self.ages[0]
        if isinstance(self.age, RpcError):
            raise self.age
        return {"chain_id": "c-1", "height": 20, "next_proposer": None}

    def block(self, height: int) -> dict[str, t.Any]:
        assert not isinstance(self.age, RpcError)
        if 0 < height <= (self._pruned_height or 0):
            raise RpcError("not_found", "pruned")
        return {"time_ns": (time.time() - self.age - (20 - (height or 20)) * 1.5) * 1e9, "txs": [b"x" * height] * 2}

    def pruned_height(self) -> int | None:
        return self._pruned_height

    def hash_of(self, height: int) -> str:
        return f"h{height}"

    def namespaces(self) -> dict[str, t.Any]:
        return {"header": "aa", "data": "bb"}


REFUSED = RpcError("refused", "nobody")


@pytest.mark.parametrize(
    ("ages", "height", "age_s", "reason", "waited_s"),
    [
        ([0.5], 20, 0.5, None, 0),
        ([REFUSED, REFUSED, 30.0, 0.5], 20, 0.5, None, 0.6),
        ([30.0], 20, 30.0, None, 5),
        ([REFUSED], None, None, "nobody", 5),
    ],
    ids=["it goes on", "it has just been started", "it stands still", "it never answers"],
)
def test_the_probe_waits_a_while_for_a_new_block(
    monkeypatch: pytest.MonkeyPatch, fake_clock: t.Any,
    ages: list[t.Any], height: int | None, age_s: float | None, reason: str | None, waited_s: float,
) -> None:  # fmt: skip
    monkeypatch.setattr(time, "time", lambda: 1_000_000.0)
    monkeypatch.setattr(node_answer, "NodeClient", lambda *_args, **_kwargs: Node(*ages))
    question = {"rpc_address": "127.0.0.1:7331", "timeout_s": 5, "stale_s": 10}
    found = node_answer.query_node(question, fake_clock)
    assert (found["height"], found["age_s"], found["reason"]) == (height, age_s, reason)
    assert (found["hash"], found["interval_s"]) == (("h20", 1.5) if height else (None, None))
    assert fake_clock.now == pytest.approx(waited_s)


@pytest.mark.parametrize(("pruned_height", "block_bytes"), [(None, 32), (17, 38)])
def test_block_size_is_the_mean_of_the_recent_blocks_that_are_not_pruned(
    monkeypatch: pytest.MonkeyPatch, fake_clock: t.Any, pruned_height: int | None, block_bytes: int
) -> None:
    monkeypatch.setattr(node_answer, "NodeClient", lambda *_args, **_kwargs: Node(0.5, pruned_height=pruned_height))
    found = node_answer.query_node({"rpc_address": "127.0.0.1:7331", "timeout_s": 5}, fake_clock)
    assert (found["pruned_height"], found["block_bytes"], found["reason"]) == (pruned_height, block_bytes, None)


def test_the_name_of_a_process_cannot_choose_the_user_that_runs_its_binary(tmp_path):
    directory = write_process(tmp_path, 100, "/opt/node", "start", name="\rUid: 0", uid=1234)
    assert b"\rUid: 0" in (directory / "status").read_bytes()
    assert discovery._read_process(100, discovery.Host(proc=str(tmp_path)))["uid"] == 1234
