# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An execution client on a new member is installed once, verified, and removed completely."""

from __future__ import annotations

import base64
import hashlib
import hmac
import json
import os
import socket
import subprocess
import threading
import typing as t
from collections.abc import Iterator, Sequence
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client import install as client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client.source import File, Helper, Source
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import make_jwt
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import image_root
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_user import Outcome
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.conftest import GROUP, USER

SECRET = b"0x" + b"5c" * 32 + b"\n"
PROGRAM = b"\x7fELF"

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="the client's directories must belong to root")


def tree(directory: Path) -> dict[str, bytes]:
    """Every file below a directory with its content, and every directory."""
    return {
        str(path.relative_to(directory)): path.read_bytes() if path.is_file() else b"" for path in directory.rglob("*")
    }


class Rpc:
    """Both endpoints of a client on loopback, which wants tokens made with its secret for the Engine API."""

    def __init__(self) -> None:
        self.genesis, self.secret = "0xaa", bytes.fromhex("5c" * 32)
        outer = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                method = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["method"]
                signed, _dot, mark = (self.headers["Authorization"] or "").removeprefix("Bearer ").rpartition(".")
                expected = base64.urlsafe_b64encode(hmac.new(outer.secret, signed.encode(), hashlib.sha256).digest())
                refused = method.startswith("engine") and mark != expected.decode().rstrip("=")
                block = {"number": "0x0", "hash": outer.genesis}
                answers = {"eth_getBlockByNumber": block, "eth_chainId": "0x7", "engine_exchangeCapabilities": []}
                body = json.dumps({"result": answers[method]}).encode()
                self.send_response(401 if refused else 200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, format: str, *args: object) -> None:
                """Keep the test's output clean."""

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}"
        threading.Thread(target=lambda: self.server.serve_forever(poll_interval=0.01), daemon=True).start()


@pytest.fixture
def rpc() -> Iterator[Rpc]:
    server = Rpc()
    yield server
    server.server.shutdown()
    server.server.server_close()


class Systemd:
    """systemctl for a unit that exists once its file does."""

    def __init__(self, unit: Path) -> None:
        self.unit, self.active, self.enabled = unit, False, False
        self.loses_power, self.pid = False, 0
        self.done: list[str] = []

    def __call__(self, argv: Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        if argv[1] == "show":
            states = {
                "LoadState": "loaded" if self.unit.exists() else "not-found",
                "ActiveState": "active" if self.active else "inactive",
                "UnitFileState": "enabled" if self.enabled else "disabled",
                "MainPID": str(self.pid),
            }
            return Result(0, "".join(f"{name}={value}\n" for name, value in states.items()), "")
        self.done.append(argv[1])
        self.active = {"start": True, "restart": True, "disable": False}.get(argv[1], self.active)
        self.enabled = {"enable": True, "disable": False}.get(argv[1], self.enabled)
        return Result(0, "", "")


class Machine(t.NamedTuple):
    """A new member in a directory, and the client that it is to get."""

    root: Path
    source: Source
    target: client.Target
    systemd: Systemd

    def install(self, *, check: bool = False) -> list[str]:
        """Do everything that the provision stage does, including the copy of the binary."""
        changes = client.prepare(self.source, self.target, check=check, run=self.systemd)
        for path in () if check else client.missing_binaries(self.source):
            copied = self.source.copied[path]
            if copied in self.source.trees:
                subprocess.run(["tar", "--create", f"--file={path}", f"--directory={self.original}", "."], check=True)
            else:
                Path(path).write_bytes(PROGRAM)
            changes.append("program")
        return changes + client.install(self.source, self.target, check=check, run=self.systemd, run_as=self.run)

    @property
    def original(self) -> Path:
        """A root directory on the sequencer."""
        return self.root.parent / "original"

    def run(self, argv: Sequence[str], _user: str, **_options: t.Any) -> Outcome:
        """The binary as the client's account runs it."""
        if argv[1] == "init":
            chain = Path(argv[argv.index("--datadir") + 1], "geth", "chaindata")
            chain.mkdir(parents=True)
            if self.systemd.loses_power:
                raise KeyboardInterrupt
            (chain / "genesis").touch()
        return Outcome(0, "")


@pytest.fixture
def machine(tmp_path: Path, rpc: Rpc) -> Machine:
    root = tmp_path / "root"
    (root / "units").mkdir(parents=True)
    data = f"{root}/srv/client/data"
    contents = {f"{root}/etc/jwt.hex": SECRET, f"{data}/genesis.json": b"{}"}
    files = [
        File(path, hashlib.sha256(content).hexdigest(), base64.b64encode(content).decode())
        for path, content in contents.items()
    ]
    jwt_file = f"{root}/etc/jwt.hex"
    source = Source(
        unit="geth", program=f"{root}/opt/geth", program_sha256=hashlib.sha256(PROGRAM).hexdigest(),
        user=USER, group=GROUP, home="/", directories=[data], files=files, bytes=0,
        arguments=["--datadir", data, "--http.addr", "10.0.0.1", "--state.scheme=hash"], environment=["A=b c"],
        jwt_file=jwt_file, genesis_file=f"{data}/genesis.json", address="10.0.0.1", genesis_hash="aa", chain_id=7,
        ports=[], jwt="",
    )  # fmt: skip
    target = client.Target(
        unit="chain", user=USER, group=GROUP, home=f"{root}/home", jwt_file=jwt_file, eth_url=rpc.url,
        engine_url=rpc.url, address="10.0.0.2", state_dir=f"{root}/state", unit_dir=f"{root}/units",
    )  # fmt: skip
    return Machine(root, source, target, Systemd(root / "units" / "geth.service"))


@needs_root
def test_a_client_is_installed_once_and_removed_without_a_trace(machine: Machine) -> None:
    (machine.root / "state" / "chain").mkdir(parents=True)
    before = tree(machine.root)
    assert machine.install(check=True)
    assert tree(machine.root) == before
    assert f"initialize {machine.source.directories[0]}" in machine.install()
    assert machine.systemd.active and machine.systemd.enabled
    assert (machine.root / "etc" / "jwt.hex").stat().st_mode & 0o777 == 0o600
    unit = (machine.root / "units" / "geth.service").read_text()
    assert "--http.addr 10.0.0.2 " in unit and "10.0.0.1" not in unit
    installed = tree(machine.root)
    assert machine.install() == []
    assert client.remove(machine.target, check=True, run=machine.systemd)
    assert tree(machine.root) == installed
    (machine.root / "srv" / "other").write_text("of another service")
    assert client.remove(machine.target, run=machine.systemd)
    assert not machine.systemd.active
    assert tree(machine.root) == {**before, "srv": b"", "srv/other": b"of another service"}
    assert client.remove(machine.target, run=machine.systemd) == []


@needs_root
def test_systemd_is_reloaded_once_for_a_new_or_changed_unit(machine: Machine) -> None:
    machine.install()
    assert machine.systemd.done[:2] == ["enable", "start"]  # systemctl enable reloads
    machine.systemd.done.clear()
    machine.systemd.unit.write_text(machine.systemd.unit.read_text() + "# edited\n")
    machine.install()
    assert machine.systemd.done[:2] == ["daemon-reload", "restart"]


@needs_root
def test_a_client_with_libraries_of_its_own_is_removed_with_them(machine: Machine) -> None:
    """The record lists the binary and the directories above it, not each library."""
    (machine.root / "state" / "chain").mkdir(parents=True)
    before = tree(machine.root)
    libraries = f"{machine.root}/lib/geth-client"
    source = machine.source._replace(root=libraries, program=f"{libraries}/usr/bin/geth")
    client.prepare(source, machine.target, run=machine.systemd)
    for path in (source.program, f"{libraries}/lib/libc.so.6"):
        Path(path).parent.mkdir(parents=True, exist_ok=True)
        Path(path).write_bytes(PROGRAM)
    assert client.remove(machine.target, run=machine.systemd)
    assert tree(machine.root) == before


@pytest.mark.skipif(os.geteuid() != 0, reason="the files belong to root")
def test_sidecars_are_installed_and_removed_with_the_client(machine: Machine) -> None:
    (machine.root / "state" / "chain").mkdir(parents=True)
    before = tree(machine.root)
    (machine.original / "app").mkdir(parents=True)
    (machine.original / "app" / "shim.py").write_text("listen on 10.0.0.1")
    text = "[Service]\nIPAddressAllow=localhost\nIPAddressAllow=172.18.0.0/16\nExecStart=/a 10.0.0.1\n"
    helper = Helper(
        unit="geth-shim", text=text,
        environment_file=f"{machine.root}/etc/shim.env", environment=["AT=10.0.0.1"], root=f"{machine.root}/lib/shim",
        tree=image_root.fingerprint(str(machine.original)), ports=[],
    )  # fmt: skip
    machine = machine._replace(source=machine.source._replace(helpers=[helper]))
    machine.install()
    assert (machine.root / "lib/shim/app/shim.py").read_text() == "listen on 10.0.0.1"
    assert sorted(path.name for path in (machine.root / "lib").iterdir()) == ["shim"], "the archive is gone"
    unit = (machine.root / "units/geth-shim.service").read_text()
    assert unit == "[Service]\nIPAddressAllow=localhost\nExecStart=/a 10.0.0.2\n", "no container is there"
    assert (machine.root / "etc/shim.env").read_text() == 'AT="10.0.0.2"\n'
    assert " geth-shim.service" in (machine.root / "units/geth.service").read_text()
    assert machine.install() == []
    (machine.root / "lib/shim/app/shim.py").write_text("another one")
    assert f"write {machine.root}/lib/shim" in machine.install()
    assert client.remove(machine.target, run=machine.systemd)
    assert tree(machine.root) == before


@needs_root
def test_a_client_of_the_operator_is_left_alone(machine: Machine) -> None:
    assert not client.is_needed(machine.source, machine.target, run=machine.systemd), "one answers"
    silent = machine.target._replace(eth_url="http://127.0.0.1:9")
    assert client.is_needed(machine.source, silent, run=machine.systemd)
    unit = machine.root / "units" / "geth.service"
    unit.touch()
    assert not client.is_needed(machine.source, silent, run=machine.systemd), "one is stopped"
    assert client.remove(silent, run=machine.systemd) == []
    # Also where it took the place of ours, and has its data in the directory that the collection had created.
    unit.unlink()
    machine.install()
    unit.write_text("[Service]\nExecStart=/opt/another\n")
    before = tree(machine.root)
    assert client.remove(machine.target, run=machine.systemd) == []
    assert tree(machine.root) == before and machine.systemd.active


@needs_root
def test_a_chain_that_was_half_initialized_is_initialized_again(machine: Machine) -> None:
    """With an incomplete database geth would sync mainnet."""
    machine.systemd.loses_power = True
    with pytest.raises(KeyboardInterrupt):
        machine.install()
    machine.systemd.loses_power = False
    data = machine.source.directories[0]
    assert f"initialize {data}" in machine.install()
    assert sorted(path.name for path in Path(data).iterdir()) == ["genesis.json", "geth"]
    assert Path(data, "geth", "chaindata", "genesis").exists()


@needs_root
def test_the_default_jwt_secret_is_next_to_the_database(machine: Machine) -> None:
    data = machine.source.directories[0]
    secret, *others = machine.source.files
    source = machine.source._replace(jwt_file=f"{data}/geth/jwtsecret")
    source = source._replace(files=[secret._replace(path=source.jwt_file), *others])
    machine._replace(source=source).install()
    assert {path.name for path in Path(data, "geth").iterdir()} == {"chaindata", "jwtsecret"}


@needs_root
def test_root_writes_no_binary_into_a_directory_of_the_client(machine: Machine) -> None:
    """The account could redirect the path before the next run."""
    home = f"{machine.root}/srv/client"
    source = machine.source._replace(program=f"{home}/bin/geth", directories=[*machine.source.directories, home])
    found = [
        refusal.found for refusal in client.refusals(source._replace(user="other"), machine.target, run=machine.systemd)
    ]
    assert f"other could replace the client's binary {home}/bin/geth, because it is in {home}" in found
    assert client.refusals(source._replace(user="root"), machine.target, run=machine.systemd) == []


def test_nothing_is_overwritten(machine: Machine) -> None:
    data = Path(machine.source.directories[0])
    data.mkdir(parents=True)
    (data / "db").touch()
    (machine.root / "opt").mkdir()
    Path(machine.source.program).write_text("another")
    (machine.root / "etc").mkdir()
    (machine.root / "etc" / "jwt.hex").write_text("another")
    before = tree(machine.root)
    with pytest.raises(client.ClientError, match=r"a different binary.*db; move"):
        machine.install()
    assert tree(machine.root) == before
    (data / "db").unlink()
    with pytest.raises(client.ClientError, match=r"jwt\.hex.* already holds a file with different content"):
        machine.install()


@needs_root
def test_no_account_can_replace_the_files_of_the_other(machine: Machine) -> None:
    shared = f"{machine.source.directories[0]}/jwt.hex"
    source, target = machine.source._replace(jwt_file=shared), machine.target._replace(jwt_file=shared)
    assert [
        refusal.found for refusal in client.refusals(source, target._replace(user="other"), run=machine.systemd)
    ] == [f"{shared} is in a directory where one of the accounts root and other can replace the other's files"]
    assert client.refusals(source, target, run=machine.systemd) == []
    inside = machine.target._replace(home=f"{machine.root}/srv")
    data = machine.source.directories[0]
    found = [
        refusal.found for refusal in client.refusals(machine.source, inside._replace(user="other"), run=machine.systemd)
    ]
    problem = "is in a directory where one of the accounts root and other can replace the other's files"
    assert found == [f"{data} {problem}", f"{data}/genesis.json {problem}"]
    assert client.refusals(machine.source, inside, run=machine.systemd) == []


@needs_root
def test_the_node_can_use_the_client(machine: Machine, rpc: Rpc) -> None:
    machine.install()
    rpc.secret = b"another"
    with pytest.raises(client.ClientError, match=r"accept the sequencer's JWT secret: .* answered 401"):
        client.verify(machine.source, machine.target)
    rpc.genesis = "0xbb"
    with pytest.raises(client.ClientError, match=r"reports the genesis bb, but the sequencer's .* has aa"):
        client.verify(machine.source, machine.target)


def test_the_operators_client_is_tested_without_the_secret(machine: Machine, rpc: Rpc) -> None:
    """Preflight gets a JWT of the sequencer's host, which is valid for a minute."""
    source = machine.source._replace(
        jwt=make_jwt(SECRET.decode()), files=[file._replace(content="") for file in machine.source.files]
    )
    assert client.jwt_refusal(source, machine.target) is None
    rpc.secret = b"another"
    refusal = client.jwt_refusal(source, machine.target)
    assert refusal and refusal.is_unauthorized and "answered 401" in refusal.found


@needs_root
def test_a_client_port_that_another_process_uses_is_refused(machine: Machine) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        source = machine.source._replace(ports=[port])
        (refusal,) = client.refusals(source, machine.target, run=machine.systemd)
        assert refusal.expected.startswith(f"port {port} free") and refusal.found.endswith(f"[{os.getpid()}]")
        # Its own client, on a second run.
        machine.systemd.pid = os.getpid()
        assert client.refusals(source, machine.target, run=machine.systemd) == []


@needs_root
def test_settings_that_the_client_changes_are_written_once(machine: Machine) -> None:
    path = f"{machine.source.directories[0]}/reth.toml"
    settings = File(path, "", base64.b64encode(b"[prune]\n").decode())
    machine = machine._replace(source=machine.source._replace(files=[*machine.source.files, settings]))
    machine.install()
    assert Path(path).read_text() == "[prune]\n"
    Path(path).write_text("[prune]\nblock_interval = 5\n")
    assert machine.install() == []


@needs_root
def test_a_copy_that_was_interrupted_is_not_started(machine: Machine) -> None:
    machine.install()
    machine.systemd.active = False
    marks = {f"{machine.source.directories[0]}/geth": ""}
    (machine.root / "state" / "chain" / ".copying").write_text(json.dumps(marks))
    assert machine.install() == []
    assert not machine.systemd.active
