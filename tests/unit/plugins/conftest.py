# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shared fixtures: a fake clock, scripted commands, a node that replays recorded responses, and a second account."""

from __future__ import annotations

import contextlib
import getpass
import grp
import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import typing as t
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._upgrade import formats

ANSWERS = Path(__file__).parent / "answers"
USER, GROUP = getpass.getuser(), grp.getgrgid(os.getegid()).gr_name
"""The account that runs the tests."""


@pytest.fixture(autouse=True)
def _no_format_number_on_this_machine(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """The run lock writes it, also if its own directories are temporary ones."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(formats, "STATE_DIR", str(tmp_path_factory.getbasetemp() / f"state-{uuid.uuid4()}"))
        yield


@pytest.fixture(autouse=True)
def _caller_stands_in_for_root() -> Iterator[None]:
    """Host code gives its files to root. An ordinary user cannot, and keeps them instead."""
    fchown = os.fchown
    with pytest.MonkeyPatch.context() as patch:
        if os.geteuid() != 0:
            patch.setattr(os, "fchown", lambda fd, uid, gid: fchown(fd, uid or -1, gid or -1))
        yield


def write_script(path: Path, text: str, interpreter: str = "/bin/sh") -> Path:
    """Write a script that every account can execute."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!{interpreter}\n{text}\n")
    path.chmod(0o755)
    return path


def write_process(
    proc: Path, pid: int, *command: str, name: str = "", uid: int | None = None, gid: int | None = None,
    groups: str = "", parent: int = 1, terminal: int = 0, started: int = 1000, cgroup: str = "",
    environment: Sequence[str] = (), exe: str | Path = "", cwd: str | Path = "/", root: str | Path = "/",
) -> Path:  # fmt: skip
    """Write the /proc entries of a fake process, and return its directory."""
    directory, name = proc / str(pid), name or os.path.basename(command[0])
    (directory / "fd").mkdir(parents=True)
    uid, gid = os.getuid() if uid is None else uid, os.getgid() if gid is None else gid
    for file, text in {
        "cmdline": "".join(f"{word}\0" for word in command),
        "environ": "\0".join(environment),
        "comm": f"{name}\n",
        "cgroup": cgroup,
        "status": f"Name:\t{name}\nUid:\t{uid}\t0\t0\t0\nGid:\t{gid}\t0\t0\t0\nGroups:\t{groups}\n",
        "stat": f"{pid} ({name}) S {parent} 1 1 {terminal} {'0 ' * 14}{started} {'0 ' * 5}\n",
    }.items():
        (directory / file).write_text(text)
    for link, target in {"exe": exe or command[0], "cwd": cwd, "root": root}.items():
        (directory / link).symlink_to(target)
    return directory


def journal(path: str | Path) -> list[dict[str, t.Any]]:
    """Return the entries of a member's journal, skipping a line that a power cut left incomplete."""
    entries = []
    for line in Path(path).read_text(encoding="utf-8").splitlines():
        with contextlib.suppress(ValueError):
            entries.append(json.loads(line))
    return entries


class FakeClock:
    """A clock that advances only when the code under test sleeps."""

    def __init__(self) -> None:
        self.now = 0.0

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += max(seconds, 1e-6)  # a smaller step may be lost in rounding, and the clock must advance


@pytest.fixture
def fake_clock() -> FakeClock:
    return FakeClock()


UNIT: dict[str, t.Any] = {
    "LoadState": "loaded", "ActiveState": "active", "UnitFileState": "enabled", "MainPID": 0, "User": "", "Group": "",
    "WorkingDirectory": "", "LimitNOFILE": 65536, "TimeoutStopUSec": 90_000_000, "NeedDaemonReload": False,
    "StandardOutput": "journal", "StandardError": "inherit",
    "FragmentPath": "", "DropInPaths": [], "Environment": [], "EnvironmentFiles": [], "ExecStart": [],
}  # fmt: skip
"""The properties that systemd reports for a unit whose files set nothing."""


def systemd_reply(argv: Sequence[str], unit: Mapping[str, t.Any]) -> Result:
    """Return systemd's reply to a query for all or some properties of a unit."""
    if argv[0] == "busctl":
        properties = {name: {"type": "?", "data": value} for name, value in {**UNIT, **unit}.items()}
        return Result(0, json.dumps({"type": "a{sv}", "data": [properties]}), "")
    return Result(0, "".join(f"{name}={value}\n" for name, value in {**UNIT, **unit}.items()), "")


class Commands:
    """A fake command runner that replies by the longest scripted prefix, and records the calls."""

    def __init__(self) -> None:
        self.asked: list[list[str]] = []
        self._answers: list[tuple[list[str], Callable[[list[str]], Result]]] = []

    def answer(self, prefix: Sequence[str], stdout: str = "", *, rc: int = 0, stderr: str = "") -> None:
        """Script the result for commands with this prefix. Of two equally long prefixes, the later one wins."""
        self.answer_with(prefix, lambda _argv: Result(rc, stdout, stderr))

    def answer_with(self, prefix: Sequence[str], reply: Callable[[list[str]], Result]) -> None:
        """Reply to commands with this prefix by calling ``reply``."""
        self._answers.append((list(prefix), reply))

    def __call__(self, argv: Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        self.asked.append(list(argv))
        matching = [
            (len(prefix), index, reply)
            for index, (prefix, reply) in enumerate(self._answers)
            if list(argv)[: len(prefix)] == prefix
        ]
        if not matching:
            pytest.fail(f"no reply is scripted for {argv}")
        return max(matching, key=lambda entry: entry[:2])[2](list(argv))

    def starting_with(self, *prefix: str) -> list[list[str]]:
        """Return the recorded commands that start with this prefix."""
        return [argv for argv in self.asked if argv[: len(prefix)] == list(prefix)]


@pytest.fixture
def commands() -> Commands:
    return Commands()


class RecordedNode:
    """A node on loopback that replays the responses of a real one. ``answers`` can be changed while it runs."""

    def __init__(self, name: str) -> None:
        self.answers: dict[tuple[str, str, str], dict[str, t.Any]] = {}
        self.asked: list[tuple[str, str]] = []
        for entry in json.loads((ANSWERS / f"{name}.json").read_text()):
            self.put(entry["method"], entry["path"], entry["request"], entry)
        outer = self

        class Handler(BaseHTTPRequestHandler):
            def _reply(self) -> None:
                length = int(self.headers.get("Content-Length") or 0)
                request = json.loads(self.rfile.read(length)) if length else None
                outer.asked.append((self.command, self.path))
                answer = outer.find(self.command, self.path, request)
                if "status" not in answer:
                    # Like a panic in the node's handler: the connection is closed without a response.
                    self.close_connection = True
                    return
                body = answer["body"].encode()
                self.send_response(answer["status"])
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_GET = do_POST = _reply

            def log_message(self, format: str, *args: object) -> None:
                """Keep the test's output clean."""

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._server.daemon_threads = True
        self.address = f"127.0.0.1:{self._server.server_address[1]}"
        self._thread = threading.Thread(target=lambda: self._server.serve_forever(poll_interval=0.01), daemon=True)
        self._thread.start()

    def put(self, method: str, path: str, request: object, answer: dict[str, t.Any]) -> None:
        """Set the response to a request."""
        self.answers[method, path, json.dumps(request, sort_keys=True)] = answer

    def find(self, method: str, path: str, request: object) -> dict[str, t.Any]:
        """Return the response to a request. An unknown block gets the real node's error."""
        known = self.answers.get((method, path, json.dumps(request, sort_keys=True)))
        if known is None and path.endswith("/GetBlock"):
            message = "failed to retrieve block data: load block header: datastore: key not found"
            return {"status": 500, "body": json.dumps({"code": "internal", "message": message})}
        return known or {"status": 404, "body": "404 page not found\n"}

    def close(self) -> None:
        """Stop listening."""
        self._server.shutdown()
        self._server.server_close()
        self._thread.join(5)


@pytest.fixture
def recorded_node() -> Iterator[Callable[[str], RecordedNode]]:
    """Start nodes that replay the responses of ``single``, ``follower`` or ``raft``."""
    with contextlib.ExitStack() as stack:

        def start(name: str) -> RecordedNode:
            node = RecordedNode(name)
            stack.callback(node.close)
            return node

        yield start


class Server:
    """Replies to each connection with the chunks that ``reply`` returns for the request, and records the requests."""

    def __init__(self, reply: Callable[[bytes], Iterable[bytes]]) -> None:
        self._reply = reply
        self.requests: list[bytes] = []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        self._thread = threading.Thread(target=self._serve)
        self._thread.start()

    def _serve(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                connection = self._listener.accept()[0]
                with connection, contextlib.suppress(OSError):
                    self.requests.append(connection.recv(65536))
                    for piece in self._reply(self.requests[-1]):
                        connection.sendall(piece)
                    connection.shutdown(socket.SHUT_WR)
                    # Closing with unread data would send a reset, which can overtake the reply.
                    while connection.recv(65536):
                        pass

    def close(self) -> None:
        """Stop listening."""
        self._listener.shutdown(socket.SHUT_RDWR)
        self._thread.join()
        self._listener.close()


@pytest.fixture
def serve() -> Iterator[Callable[..., Server]]:
    """Start servers that reply with these chunks, or with those that ``reply`` returns for a request."""
    with contextlib.ExitStack() as stack:

        def start(*pieces: bytes, reply: Callable[[bytes], Iterable[bytes]] | None = None) -> Server:
            server = Server(reply or (lambda _request: pieces))
            stack.callback(server.close)
            return server

        yield start


class ModuleRun(t.Protocol):
    """The signature of the ``run_module`` fixture."""

    def __call__(
        self, module: t.Any, arguments: dict[str, t.Any], *, check: bool = False, no_log: bool = False
    ) -> dict[str, t.Any]: ...


def received(output: str) -> dict[str, t.Any]:
    """Parse the result of a module as the controller passes it on."""
    result: dict[str, t.Any] = json.loads(output)
    # From ansible-core 2.22 on, this lists the values to mask. The controller removes it.
    result.pop("_ansible_new_secrets", None)
    return result


@pytest.fixture
def run_module(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path) -> ModuleRun:
    """Run a module's main() as Ansible would, and return its result."""

    def call(
        module: t.Any, arguments: dict[str, t.Any], *, check: bool = False, no_log: bool = False
    ) -> dict[str, t.Any]:
        # Imported here, because host code is also tested in an environment without Ansible.
        from ansible.module_utils import basic

        internal = {
            "_ansible_check_mode": check,
            "_ansible_no_log": no_log,
            "_ansible_remote_tmp": str(tmp_path),
            "_ansible_tmpdir": str(tmp_path),
        }
        payload = json.dumps({"ANSIBLE_MODULE_ARGS": {**arguments, **internal}}).encode()
        monkeypatch.setattr(basic, "_ANSIBLE_ARGS", payload)
        monkeypatch.setattr(basic, "_ANSIBLE_PROFILE", "legacy", raising=False)
        capsys.readouterr()
        with pytest.raises(SystemExit):
            module.main()
        return received(capsys.readouterr().out)

    return call


CHAIN_USER = "daemon"
"""Plays the compromised service account. It exists on every Linux host, and owns none of the tests' files."""


@pytest.fixture
def public_dir() -> Iterator[Path]:
    """A root-owned directory that every account can enter. Tests that act as another account need root."""
    if os.geteuid() != 0:
        pytest.skip("needs root, to take the part of another account")
    with tempfile.TemporaryDirectory(prefix="evnode-ha-test-") as name:
        Path(name).chmod(0o755)
        yield Path(name)


@pytest.fixture
def as_chain() -> Callable[[Sequence[str | Path]], None]:
    """Run a command as the chain's service account."""

    def run(argv: Sequence[str | Path]) -> None:
        words = [str(word) for word in argv]
        subprocess.run(words, user=CHAIN_USER, group=CHAIN_USER, extra_groups=[], check=True, timeout=30)

    return run


# Other accounts may be unable to reach the interpreter, so privileges are dropped after it has started.
_BECOME = """
import os, pwd, socket, sys, time
who = pwd.getpwnam(sys.argv[1])
os.setgroups([]), os.setgid(who.pw_gid), os.setuid(who.pw_uid)
"""


@contextlib.contextmanager
def attacker(script: str, *arguments: object) -> Iterator[subprocess.Popen[str]]:
    """Run Python as the chain's service account; ``sys.argv[2:]`` are the arguments."""
    argv = [sys.executable, "-I", "-c", _BECOME + script, CHAIN_USER, *(str(word) for word in arguments)]
    process = subprocess.Popen(argv, stdout=subprocess.PIPE, text=True)
    try:
        yield process
    finally:
        process.kill()
        process.communicate()
