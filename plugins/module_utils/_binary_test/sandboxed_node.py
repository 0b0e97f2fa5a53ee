# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run an isolated node as a cluster of one, with its own genesis and keys. This code runs inside the sandbox."""

from __future__ import annotations

import contextlib
import os
import re
import socket
import subprocess
import threading
import time
import typing as t
from collections.abc import Iterator, Sequence

from .._member import isolated_node
from .._node import flags
from .._node.da_polling import with_polling
from .._system import as_account, files
from .._system.errors import HaError
from .._system.paths import SANDBOX_BINARY
from .._system.process import Result, capped_output_file, read_capped_output, run_bounded, terminate_group
from .._system.sandbox import HOME
from .._system.systemd import error_summary
from .._system.trusted_path import join

BLOCK_TIME_S = 1.0
TIMEOUT_S = 30.0
"""For each step, which takes about a second on an idle host."""
NODE_ID, RAFT_ADDRESS, RPC_ADDRESS = "tested", "127.0.0.1:25001", "127.0.0.1:27331"
RAFT_DIR = join(HOME, "raft")
_JWT_FILE = join(HOME, "jwt")
_ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": HOME, "NO_COLOR": "1"}
_SETTINGS = {
    "node.block_time": f"{BLOCK_TIME_S:g}s",
    "p2p.listen_address": "/ip4/127.0.0.1/tcp/27676",
    "rpc.address": RPC_ADDRESS,
    "raft.enable": "true",
    "raft.node_id": NODE_ID,
    "raft.raft_addr": RAFT_ADDRESS,
    "raft.raft_dir": RAFT_DIR,
    # For a quick election. The leader of a cluster of one cannot lose its lease.
    "raft.heartbeat_timeout": "100ms",
    "raft.leader_lease_timeout": "100ms",
}
# As a leader, the node would exit for lack of its execution client. An absent peer prevents its election.
_WITHOUT_CLIENT = (
    f"--{flags.JWT_FLAGS[0]}={_JWT_FILE}",
    "--evm.eth-url=http://127.0.0.1:1",
    "--evm.engine-url=http://127.0.0.1:1",
    "--evnode.raft.peers=absent@127.0.0.1:1",
)
_MIN_MASKED_LENGTH = 4


class UntestableError(HaError):
    """The test shows nothing about the binary, for example because the host is too busy."""


class Application(t.NamedTuple):
    account: as_account.Account
    arguments: Sequence[str]
    has_execution_client: bool


class SandboxedNode(t.NamedTuple):
    application: Application
    process: subprocess.Popen[bytes]
    output: t.BinaryIO
    started_at: float
    websocket_request: threading.Event

    def read_log(self) -> list[str]:
        return read_capped_output(self.output).decode("utf-8", "replace").splitlines()

    def require_running(self) -> None:
        if self.process.poll() is None:
            return
        log = "\n".join(self.read_log())
        for word in self.application.arguments:  # a value may come from Ansible Vault
            value = word.partition("=")[2] if word.startswith("-") else word
            if len(value) >= _MIN_MASKED_LENGTH:
                log = log.replace(value, "<hidden>")
        raise UntestableError(f"it exited in the sandbox ({error_summary(log.splitlines())})")

    def stop(self) -> bool:
        """Return whether the node has shut down by itself, in time and without an error."""
        terminate_group(self.process, TIMEOUT_S)
        return self.process.returncode == 0


def list_settings() -> set[str]:
    result = _run_command("start", "--help")
    return set(flags.parse_help(result.stdout + result.stderr))


@contextlib.contextmanager
def run_node(application: Application) -> Iterator[SandboxedNode]:
    _create_home(application.account)
    with capped_output_file() as output, _serve_da() as (da_address, websocket_request):
        argv = [SANDBOX_BINARY, "start", *application.arguments, *isolated_node.start_flags(HOME)]
        if application.has_execution_client:
            argv += _WITHOUT_CLIENT
        argv += [f"--evnode.{key}={value}" for key, value in {**_SETTINGS, "da.address": da_address}.items()]
        started_at = time.monotonic()
        # pylint: disable-next=ansible-bad-function
        process = subprocess.Popen(
            argv,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            cwd=HOME,
            env=_ENVIRONMENT,
            start_new_session=True,
        )
        try:
            yield SandboxedNode(application, process, output, started_at, websocket_request)
        finally:
            terminate_group(process, 0)


def _run_command(*arguments: str) -> Result:
    try:
        result = run_bounded([SANDBOX_BINARY, *arguments], timeout=TIMEOUT_S, cwd=HOME, env=_ENVIRONMENT)
    except OSError as exc:
        raise UntestableError(f"it cannot be executed in the sandbox ({exc.strerror})") from exc
    if result.rc != 0:
        raise UntestableError(f"'{arguments[0]}' failed in the sandbox ({error_summary(result.stderr.splitlines())})")
    return result


def _create_home(account: as_account.Account) -> None:
    as_account.empty_dir(account, HOME)
    isolated_node.write_passphrase(account, HOME)
    as_account.write_file(account, _JWT_FILE, os.urandom(32).hex().encode(), mode=0o600)
    _run_command("init", *isolated_node.init_flags(HOME))
    # As after a failover, a block must be overdue. Otherwise the wait for its time would pass for the block timer.
    path = join(HOME, "config", "genesis.json")
    genesis, count = re.subn(rb'("start_time": *")[^"]*', rb"\g<1>2020-01-01T00:00:00Z", files.read_bytes(path) or b"")
    if count:
        as_account.write_file(account, path, genesis, mode=0o600)
    else:
        time.sleep(BLOCK_TIME_S)


@contextlib.contextmanager
def _serve_da() -> Iterator[tuple[str, threading.Event]]:
    """Yield the polling address of a DA node that refuses every request, and an event for a WebSocket handshake."""
    websocket_request = threading.Event()

    def serve(listener: socket.socket) -> None:
        with contextlib.suppress(OSError):  # the listener was shut down
            while True:
                with listener.accept()[0] as connection, contextlib.suppress(OSError):
                    connection.settimeout(1)
                    if b"upgrade: websocket" in connection.recv(1 << 16).lower():
                        websocket_request.set()
                    connection.sendall(b"HTTP/1.0 503 Service Unavailable\r\n\r\n")

    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=serve, args=(server,), daemon=True).start()
        try:
            yield with_polling(f"http://127.0.0.1:{server.getsockname()[1]}"), websocket_request
        finally:
            server.shutdown(socket.SHUT_RDWR)
