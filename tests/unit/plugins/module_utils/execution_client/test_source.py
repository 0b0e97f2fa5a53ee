# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which parts of the sequencer's execution client are copied to new members, and what is refused."""

from __future__ import annotations

import base64
import json
import shutil
import typing as t
from collections.abc import Sequence
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client import source as client_source
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import discovery
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import host_address
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.conftest import CHAIN_USER, USER, systemd_reply, write_process

ADDRESSES = ("127.0.0.1", "10.0.0.1", "203.0.113.7")


# What docker inspect says of a container, as far as it is read.
CONTAINER = json.dumps(
    [{"Name": "/el-1", "State": {"Pid": 42}, "HostConfig": {}, "Config": {}, "NetworkSettings": {}, "Mounts": []}]
)


class Answers:
    """The client's JSON-RPC."""

    def __init__(self, _url: str, **_options: t.Any) -> None:
        pass

    def block(self, _height: int) -> dict[str, t.Any]:
        return {"height": 0, "hash": "aa"}

    def chain_id(self) -> int:
        return 7331


@pytest.fixture
def directory(public_dir: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A host with the data directory of a geth and its files."""
    monkeypatch.setattr(client_source, "ExecutionClient", Answers)
    for name in ("geth", "ev-reth"):
        (public_dir / name).write_bytes(b"\x7fELF and more")
        (public_dir / name).chmod(0o755)
    (public_dir / "data").mkdir()
    (public_dir / "data" / "genesis.json").write_text("{}")
    (public_dir / "jwt.hex").write_text("00ff\n")
    return public_dir


def read(
    directory: Path,
    arguments: str,
    program: str = "geth",
    *,
    named: str = "geth",
    contents: bool = True,
    for_backup: bool = False,
    **properties: t.Any,
) -> client_source.Source:
    """Read the client of a unit with these arguments, in which ~ stands for the directory."""
    argv = [f"{directory}/{program}", *arguments.replace("~", str(directory)).split()]
    unit = {"User": USER, "ExecStart": [[argv[0], argv, False]], "MainPID": 42, **properties}

    def run(command: Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        if command[0] == "ip":
            links = [{"addr_info": [{"local": address, "prefixlen": 24}]} for address in ADDRESSES]
            return Result(0, json.dumps(links), "")
        if command[0] == "docker":
            return Result(0, "el-1\n" if command[1] == "ps" else CONTAINER, "")
        return systemd_reply(command, unit)

    (directory / "proc").mkdir(exist_ok=True)
    host = discovery.Host(run=run, proc=str(directory / "proc"), etc_systemd=str(directory))
    return client_source.read(
        named, "http://a", "http://b:8551", "10.0.0.1", contents=contents, host=host, for_backup=for_backup
    )


def test_files_of_the_command_line_are_read(directory: Path) -> None:
    source = read(directory, "--datadir ~/data --authrpc.jwtsecret=~/jwt.hex")
    contents = {file.path: base64.b64decode(file.content) for file in source.files}
    assert contents == {f"{directory}/jwt.hex": b"00ff\n", f"{directory}/data/genesis.json": b"{}"}
    assert source.jwt_file == f"{directory}/jwt.hex"
    assert source.directories[0] == f"{directory}/data"


def test_a_chain_specification_is_a_file_or_the_name_of_a_network(directory: Path) -> None:
    (directory / "data" / "jwt.hex").write_text("00ff")
    (directory / "spec.json").write_text("{}")
    source = read(directory, "node --chain spec.json --datadir ~/data", "ev-reth", WorkingDirectory=str(directory))
    assert source.arguments[:3] == ["node", "--chain", f"{directory}/spec.json"]
    assert [file.path for file in source.files] == [f"{directory}/spec.json", f"{directory}/data/jwt.hex"]
    named = read(directory, "node --chain mainnet --datadir ~/data", "ev-reth", WorkingDirectory=str(directory))
    assert [file.path for file in named.files] == [f"{directory}/data/jwt.hex"]


def test_reths_settings_are_copied_with_its_limits_on_peers(directory: Path) -> None:
    (directory / "data" / "jwt.hex").write_text("00ff")
    peers = '[peers]\ntrusted_nodes = ["enode://a@10.0.0.9"]\n\n[peers.connection_info]\nmax_outbound = 1\n\n'
    (directory / "data" / "reth.toml").write_text(f"[prune]\nblock_interval = 5\n\n{peers}[sessions]\nx = 1\n")
    source = read(directory, "node --datadir ~/data --chain dev", "ev-reth")
    contents = {file.path: base64.b64decode(file.content) for file in source.files}
    assert contents[f"{directory}/data/reth.toml"] == (directory / "data" / "reth.toml").read_bytes()


def test_preflight_gets_no_secret(directory: Path) -> None:
    source = read(directory, "--datadir ~/data --authrpc.jwtsecret=~/jwt.hex", contents=False)
    assert {file.content for file in source.files} == {""}
    assert source.jwt.count(".") == 2


def test_directories_of_the_command_line_are_the_clients_too(directory: Path) -> None:
    """Without them it would not start: it cannot create any in /var/log, for example."""
    for name in ("ancient", "logs"):
        (directory / name).mkdir()
    (directory / "logs" / "geth.log").touch()
    line = "--datadir ~/data --authrpc.jwtsecret ~/jwt.hex"
    source = read(directory, f"{line} --datadir.ancient ~/ancient --log.file=~/logs/geth.log")
    assert source.directories[:3] == [f"{directory}/{name}" for name in ("data", "ancient", "logs")]
    (directory / "data" / "jwt.hex").touch()
    source = read(directory, "node --datadir ~/data --chain dev --log.file.directory ~/logs", "ev-reth")
    assert source.directories[:2] == [f"{directory}/{name}" for name in ("data", "logs")]


def test_the_identity_of_a_client_stays_with_it(directory: Path) -> None:
    (directory / "key").write_text("k")
    own = "--nodekey ~/key --identity=node-1 --nat extip:203.0.113.7 --ethstats node-1:pass@stats:3000"
    source = read(directory, f"--datadir ~/data --http {own} --authrpc.jwtsecret ~/jwt.hex --nat=extip:198.51.100.1")
    assert source.arguments == [
        "--datadir",
        f"{directory}/data",
        "--http",
        "--authrpc.jwtsecret",
        f"{directory}/jwt.hex",
    ]


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ("--http.addr 203.0.113.7", "address 203.0.113.7, .* Replace it with 127.0.0.1 or 0.0.0.0"),
        ("--bootnodes enode://abcd@10.0.0.1:30303", "address 10.0.0.1, .* remove the flag"),
        ("--config ~/geth", "uses --config .*/geth, which may be specific to this host"),
        ("--http", "Cannot find .*/data/geth/jwtsecret"),
    ],
)
def test_what_belongs_to_this_host_only_is_refused(directory: Path, arguments: str, words: str) -> None:
    with pytest.raises(client_source.SourceError, match=words):
        read(directory, f"--datadir ~/data {arguments}")


def test_a_script_and_flags_in_the_environment_are_refused(directory: Path) -> None:
    (directory / "start-geth.sh").write_text("#!/bin/sh\n")
    with pytest.raises(client_source.SourceError, match=r"runs the script .*/start-geth.sh"):
        read(directory, "--datadir ~/data", "start-geth.sh")
    with pytest.raises(client_source.SourceError, match=r"through its environment: GETH_NAT\."):
        read(directory, "--datadir ~/data --authrpc.jwtsecret ~/jwt.hex", Environment=["GETH_NAT=extip:203.0.113.7"])


def test_a_relative_path_in_a_start_script_must_be_in_the_data_directory(directory: Path) -> None:
    line = f"node --datadir {directory}/data --authrpc.jwtsecret jwt.hex"
    command = [["/bin/sh", ["/bin/sh", "-c", f"cd {directory}/data; exec {directory}/ev-reth {line}"], False]]
    shutil.copy(directory / "jwt.hex", directory / "data")
    process = write_process(
        directory / "proc", 42, "reth", *line.split(), exe=directory / "ev-reth", cwd=directory / "data"
    )
    assert read(directory, "", ExecStart=command, User=CHAIN_USER).jwt_file == f"{directory}/data/jwt.hex"
    (process / "cwd").unlink()
    (process / "cwd").symlink_to(directory)
    with pytest.raises(HaError, match=r"--authrpc.jwtsecret jwt.hex, a relative path"):
        read(directory, "", ExecStart=command, User=CHAIN_USER)


@pytest.mark.parametrize("chosen", ["x/ev-reth", "x\nExecStart=+/bin/sh -c id\nX=/ev-reth"])
def test_a_binary_that_only_the_process_reports_is_refused(directory: Path, chosen: str) -> None:
    """Where a shell starts the client, its account can run another binary with the same arguments."""
    line = f"node --datadir {directory}/data --authrpc.jwtsecret {directory}/jwt.hex"
    shell = ["/bin/sh", "-c", f"exec {directory}/ev-reth {line}"]
    command = [["/bin/sh", shell, False]]
    program = directory / "home" / chosen
    program.parent.mkdir(parents=True)
    shutil.copy(directory / "ev-reth", program)
    process = write_process(directory / "proc", 42, "reth", *line.split(), exe=directory / "ev-reth")
    named = read(directory, "", ExecStart=command, User=CHAIN_USER)
    assert (named.program, named.arguments) == (f"{directory}/ev-reth", line.split())
    (process / "exe").unlink()
    (process / "exe").symlink_to(program)
    with pytest.raises(
        client_source.SourceError, match=r"daemon may have chosen the binary .* Put the client's command"
    ):
        read(directory, "", ExecStart=command, User=CHAIN_USER)


def test_a_new_member_has_its_own_address(directory: Path) -> None:
    def with_client_rights_for(text: str) -> str:
        return host_address.replace_address(text, "10.0.0.1", "10.0.0.2")

    assert with_client_rights_for("--http.addr=10.0.0.1") == "--http.addr=10.0.0.2"
    assert with_client_rights_for("http://10.0.0.1:8545,10.0.0.1") == "http://10.0.0.2:8545,10.0.0.2"
    assert with_client_rights_for("10.0.0.12 110.0.0.1 10.0.0.1.5") == "10.0.0.12 110.0.0.1 10.0.0.1.5"
    assert host_address.replace_address("[fd00::1]:1 fd00::1:2", "fd00::1", "fd00::9") == "[fd00::9]:1 fd00::1:2"


def listener(directory: Path, name: str, group: str) -> None:
    """A process that listens at the port of the Engine API."""
    process = write_process(directory / "proc", 42, name, cgroup=f"0::/system.slice/{group}\n")
    (process / "fd" / "3").symlink_to("socket:[77]")
    (directory / "proc" / "net").mkdir()
    socket = "0: 0100007F:2167 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 77"
    (directory / "proc" / "net" / "tcp").write_text(f"sl local_address\n{socket}\n")


def test_the_unit_is_found_by_the_port_of_the_client(directory: Path) -> None:
    line = "--datadir ~/data --authrpc.jwtsecret ~/jwt.hex"
    with pytest.raises(
        client_source.SourceError, match=r"No process .* at http://b:8551\. Set evnode_execution_service"
    ):
        read(directory, line, named="")
    listener(directory, "geth", "execution.service")
    assert read(directory, line, named="").unit == "execution"


@pytest.mark.parametrize(("name", "group"), [("geth", f"docker-{'0a' * 32}.scope"), ("docker-proxy", "docker.service")])
def test_a_client_in_a_container_is_reported(directory: Path, name: str, group: str) -> None:
    listener(directory, name, group)
    with pytest.raises(
        client_source.SourceError, match=r"in the docker container el-1 instead .* Start the same binary"
    ):
        read(directory, "--datadir ~/data", named="")


def test_a_client_that_runs_as_root_uses_files_of_root_only(directory: Path) -> None:
    """Otherwise root would read the node account's files, and run its binary, on every new member."""
    line = "--datadir ~/data --authrpc.jwtsecret ~/jwt.hex"
    assert read(directory, line, User="root").user == "root"
    shutil.chown(directory / "geth", CHAIN_USER)
    refusal = r"geth belongs to user .*\. Run the client under a dedicated account"
    with pytest.raises(client_source.SourceError, match=refusal):
        read(directory, line, User="root")


def test_a_file_is_read_as_the_clients_account(directory: Path, as_chain: t.Callable[..., None]) -> None:
    """The specification may be in a directory of another account, which could lead root to any file."""
    (directory / "secret").write_text("of root")
    (directory / "secret").chmod(0o600)
    (directory / "home").mkdir()
    for name in ("data", "home"):
        shutil.chown(directory / name, CHAIN_USER)
    as_chain(["sh", "-c", f"echo 00 > {directory}/data/jwt.hex; ln -s {directory}/secret {directory}/home/spec"])
    with pytest.raises(HaError, match=r"home/spec cannot be read: Permission denied"):
        read(directory, "node --datadir ~/data --chain ~/home/spec", "ev-reth", User=CHAIN_USER)


@pytest.mark.parametrize("flag", ["--chain", "--authrpc.jwtsecret"])
def test_a_file_on_the_command_line_is_read_as_the_clients_account(directory: Path, flag: str) -> None:
    (directory / "data" / "jwt.hex").write_text("00ff")
    (directory / "private").write_text("00ff")
    (directory / "private").chmod(0o600)
    with pytest.raises(HaError, match="private cannot be read: Permission denied"):
        read(directory, f"node --datadir ~/data {flag}=~/private", "ev-reth", User=CHAIN_USER)


@pytest.mark.parametrize("start", ["x", "x://a@b"])
def test_a_path_that_an_earlier_adopt_took_from_a_container_is_refused(directory: Path, start: str) -> None:
    """Even a public file would belong to the client's account on the new members."""
    with pytest.raises(client_source.SourceError, match=r"--chain with a relative path that contains '\.\.'"):
        read(directory, f"node --datadir ~/data --chain={start}{'/..' * 8}~/jwt.hex", "ev-reth")


def test_an_inline_genesis_is_never_resolved_as_a_path(directory: Path) -> None:
    (directory / "data" / "jwt.hex").write_text("00ff")
    source = read(directory, "node --datadir ~/data --chain={/..~/jwt.hex", "ev-reth")
    assert [file.path for file in source.files] == [f"{directory}/data/jwt.hex"]


def test_a_binary_with_a_template_in_its_name_is_not_installed(directory: Path) -> None:
    shutil.copy(directory / "geth", directory / "geth{{1}}")
    with pytest.raises(HaError, match="Ansible would expand") as error:
        read(directory, "--datadir ~/data --authrpc.jwtsecret=~/jwt.hex", "geth{{1}}")
    assert "{{" not in str(error.value)


def test_a_light_chain_file_cannot_initialize_a_new_client(directory: Path) -> None:
    with pytest.raises(HaError, match="cannot initialize an empty data directory"):
        read(directory, "node --datadir ~/data --authrpc.jwtsecret=~/jwt.hex --chain light:~/a.json", "ev-reth")


def test_a_backup_takes_a_stopped_client_with_a_light_file(directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_arguments: object) -> None:
        raise client_source.ExecutionError("connection refused")

    monkeypatch.setattr(Answers, "block", refuse)
    (directory / "a.json").write_text("{}")
    line = "node --datadir ~/data --authrpc.jwtsecret=~/jwt.hex --chain=light:~/a.json"
    source = read(directory, line, "ev-reth", for_backup=True)
    assert source.arguments[-1] == f"light:{source.files[1].path}" == f"light:{directory}/a.json"
    assert (source.genesis_hash, source.chain_id) == (None, None)
    with pytest.raises(HaError, match="connection refused"):
        read(directory, line.replace("light:", ""), "ev-reth")


def test_a_genesis_may_be_larger_than_a_secret(directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (directory / "spec.json").write_bytes(bytes(5 << 20))
    line = "node --datadir ~/data --authrpc.jwtsecret=~/jwt.hex --chain ~/spec.json"
    assert len(base64.b64decode(read(directory, line, "ev-reth").files[1].content)) == 5 << 20
    monkeypatch.setattr(client_source, "MAX_GENESIS_BYTES", 1 << 20)
    with pytest.raises(HaError, match=r"larger than 1 MiB.*manually"):
        read(directory, line, "ev-reth")
