# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A driver for ev-node-like binaries on loopback: homes, processes, RPC, logs, and waits with timeouts.

Every process belongs to a :class:`Bench`. Closing the bench kills them all, and they also die with the Python process.
"""

from __future__ import annotations

import base64
import copy
import ctypes
import hashlib
import http.client
import json
import os
import random
import shlex
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.peer_id import peer_id_in
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath

Json = dict[str, Any]

PASSPHRASE = "conformance-passphrase"
CHAIN_ID = "conformance-1"
UNPRIVILEGED_ID = 65534
_PR_SET_PDEATHSIG = 1


class ConformanceError(AssertionError):
    """A condition was not met in time. The message has the last state and the tail of the logs."""


class RpcError(Exception):
    """The node sent no usable response.

    ``kind`` is one of ``refused``, ``timeout``, ``empty``, ``http`` and ``bad_answer``. ``status`` is the HTTP status
    or 0. ``body`` is the decoded JSON error, if the node sent one.
    """

    def __init__(self, kind: str, message: str, status: int = 0, body: Json | None = None) -> None:
        super().__init__(f"{kind}: {message}")
        self.kind = kind
        self.status = status
        self.body = body or {}


@dataclass(frozen=True)
class Completed:
    """The result of a command."""

    argv: list[str]
    rc: int
    stdout: str
    stderr: str

    @property
    def error(self) -> str:
        """The text after ``Error: ``, without the usage text that follows it."""
        lines = (line for line in self.stderr.splitlines() if line.startswith("Error: "))
        return next(lines, "").removeprefix("Error: ")

    def describe(self) -> str:
        return f"{shlex.join(self.argv)} -> {self.rc}\nstdout: {self.stdout[-800:]}\nstderr: {self.stderr[:1200]}"


def die_with_parent() -> None:
    """Make the kernel kill the calling process when its parent exits."""
    ctypes.CDLL(None, use_errno=True).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)


def wait_for[T](
    what: str,
    probe: Callable[[], T | None],
    timeout: float,
    *,
    describe: Callable[[], str] = lambda: "",
    give_up: Callable[[], str | None] = lambda: None,
) -> T:
    """Poll ``probe`` until it returns a true value, and return that.

    ``give_up`` may return a reason to stop waiting. Raise :class:`ConformanceError` with the last value, the elapsed
    time and ``describe()``.
    """
    started = time.monotonic()
    while True:
        reason = give_up()
        value = probe()
        if value:
            return value
        elapsed = time.monotonic() - started
        if reason is not None or elapsed >= timeout:
            why = reason or f"limit of {timeout:g} s reached"
            raise ConformanceError(
                f"expected: {what}; {why} after {elapsed:.1f} s; last value: {value!r}\n{describe()}"
            )
        time.sleep(0.03)


_allocated_ports: set[int] = set()


def _is_free(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return port not in _allocated_ports


def free_port(count: int = 1) -> int:
    """Return the first of `count` consecutive free TCP ports on loopback, below the kernel's ephemeral range."""
    for port in random.sample(range(20000, 32000), 500):
        ports = range(port, port + count)
        if all(map(_is_free, ports)):
            _allocated_ports.update(ports)
            return port
    raise ConformanceError("expected a free port between 20000 and 32000 on loopback, found none in 500 tries")


def port_open(port: int, host: str = "127.0.0.1") -> bool:
    with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET) as probe:
        probe.settimeout(1.0)
        return probe.connect_ex((host, port)) == 0


def signer_address_of(signer_file: Path) -> str:
    """Return the proposer address as in genesis: the Base64 SHA-256 of the signer's raw public key."""
    public = base64.b64decode(json.loads(signer_file.read_text())["pub_key"])
    return base64.b64encode(hashlib.sha256(public).digest()).decode()


@dataclass
class Ports:
    """Ports of one node on loopback."""

    rpc: int = field(default_factory=free_port)
    p2p: int = field(default_factory=free_port)
    raft: int = field(default_factory=free_port)


class Node:
    """One home directory and the process that may run on it."""

    def __init__(self, bench: Bench, home: Path, name: str) -> None:
        self.bench = bench
        self.home = home
        self.name = name
        self.config_dir = home / "config"
        self.yaml_path = home / "config" / "evnode.yaml"
        self.signer_file = home / "config" / "signer.json"
        self.data_dir = home / "data"
        self.raft_dir = home / "raft"
        self.ports = Ports()
        self.config: Json = {}
        self.process: subprocess.Popen[bytes] | None = None
        self.logs: list[Path] = []
        self.started_at = 0.0

    # -- files -------------------------------------------------------------------------------------------------------

    @property
    def peer_id(self) -> str:
        return peer_id_in(TrustedPath(str(self.config_dir / "node_key.json"))) or ""

    @property
    def multiaddr(self) -> str:
        return f"/ip4/127.0.0.1/tcp/{self.ports.p2p}/p2p/{self.peer_id}"

    @property
    def raft_addr(self) -> str:
        return f"127.0.0.1:{self.ports.raft}"

    @property
    def rpc_addr(self) -> str:
        return f"127.0.0.1:{self.ports.rpc}"

    def genesis(self) -> Json:
        loaded: Json = json.loads((self.config_dir / "genesis.json").read_text())
        return loaded

    def write_config(self, **sections: Mapping[str, Any] | None) -> None:
        """Merge sections into this node's evnode.yaml and write it. A section of ``None`` is removed."""
        for section, values in sections.items():
            if values is None:
                self.config.pop(section, None)
            else:
                self.config.setdefault(section, {}).update(values)
        self.yaml_path.write_text(yaml.safe_dump(self.config, sort_keys=False))

    def as_full_node(self, *peers: Node) -> None:
        """Configure a full node that follows ``peers``: no aggregator, no Raft."""
        followed = ",".join(peer.multiaddr for peer in peers)
        self.write_config(raft=None, node={"aggregator": False}, p2p={"peers": followed})

    def as_single(self) -> None:
        """Configure a single sequencer: aggregator, no Raft, no peers."""
        self.write_config(raft=None, node={"aggregator": True}, p2p={"peers": ""})

    def as_member(
        self, members: Sequence[Node], raft: Mapping[str, Any] | None = None, *, p2p_peers: Sequence[Node] | None = None
    ) -> None:
        """Configure a Raft member among ``members``. ``raft`` adds or replaces keys of that section."""
        others = [member for member in members if member is not self]
        section: Json = {
            "enable": True,
            "node_id": self.name,
            "raft_addr": self.raft_addr,
            "raft_dir": str(self.raft_dir),
            "peers": ",".join(f"{member.name}@{member.raft_addr}" for member in others),
            **(raft or {}),
        }
        dialled = ",".join(peer.multiaddr for peer in (others if p2p_peers is None else p2p_peers))
        self.config.pop("raft", None)
        self.write_config(node={"aggregator": True}, raft=section, p2p={"peers": dialled})

    def copy_data(self, other: Node) -> None:
        """Copy another node's store as sparse files. Lock files are left out, because they belong to a process."""
        shutil.rmtree(self.data_dir, ignore_errors=True)
        subprocess.run(["cp", "--archive", "--sparse=auto", other.data_dir, self.data_dir], check=True, timeout=60)
        for lock in self.data_dir.rglob("LOCK"):
            lock.unlink()

    # -- process -----------------------------------------------------------------------------------------------------

    @property
    def alive(self) -> bool:
        return self.process is not None and self.process.poll() is None

    @property
    def exit_code(self) -> int | None:
        return None if self.process is None else self.process.poll()

    def start_args(self, *flags: str, passphrase: bool | None = None) -> list[str]:
        """Return the arguments of ``start``, with the passphrase file if the node needs a signer."""
        needs = self.config.get("node", {}).get("aggregator", False) if passphrase is None else passphrase
        named = ["--evnode.signer.passphrase_file", str(self.bench.passphrase_file)] if needs else []
        return ["start", "--home", str(self.home), *named, *self.bench.start_args, *flags]

    def start(
        self, *flags: str, passphrase: bool | None = None, cwd: Path | None = None, user: int | None = None
    ) -> None:
        """Start the process without waiting for it."""
        if self.alive:
            raise ConformanceError(f"{self.name} is running already")
        log = self.bench.directory / f"{self.home.name}.{len(self.logs)}.log"
        self.logs.append(log)
        with log.open("wb") as out:
            self.process = subprocess.Popen(
                [str(self.bench.binary), *self.start_args(*flags, passphrase=passphrase)],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
                cwd=cwd or self.bench.directory,
                user=user,
                group=user,
                extra_groups=None if user is None else [],
                env={**os.environ, "HOME": str(self.home)},
                preexec_fn=die_with_parent,
            )
        self.started_at = time.monotonic()

    def signal(self, number: int) -> None:
        if self.process is not None:
            self.process.send_signal(number)  # does nothing if the process has exited

    def wait_exit(self, timeout: float = 20.0) -> int:
        """Wait for the process to exit, and return its exit code."""
        self.wait("it ends", lambda: not self.alive, timeout, running=False)
        assert self.exit_code is not None, f"{self.name} was never started"
        return self.exit_code

    def stop(self) -> int:
        """Send SIGTERM, and return the exit code."""
        self.signal(signal.SIGTERM)
        return self.wait_exit()

    def kill(self) -> None:
        """Send SIGKILL, and wait until the process is gone."""
        if self.process is not None:
            self.process.kill()
            self.process.wait(10)

    # -- log ---------------------------------------------------------------------------------------------------------

    def log(self) -> str:
        """Return the output of the latest process."""
        return self.logs[-1].read_text(errors="replace") if self.logs else ""

    def log_has(self, text: str) -> bool:
        return text in self.log()

    def describe(self, lines: int = 25) -> str:
        state = "running" if self.alive else f"ended with {self.exit_code}"
        # The usage text after `Error:` would crowd out the log.
        seen = self.log().split("\nUsage:\n")[0].splitlines()
        tail = "\n    ".join(line[:400] for line in seen[-lines:])
        return f"{self.name} ({self.home}): {state}; end of its log:\n    {tail}"

    def wait[T](self, what: str, probe: Callable[[], T | None], timeout: float = 20.0, *, running: bool = True) -> T:
        """:func:`wait_for`, with this node's log in the error. If ``running``, fail as soon as the process exits."""

        def ended() -> str | None:
            return f"{self.name} has ended with {self.exit_code}" if running and not self.alive else None

        return wait_for(f"{self.name}: {what}", probe, timeout, describe=self.describe, give_up=ended)

    def wait_log(self, text: str, timeout: float = 20.0, *, running: bool = True) -> float:
        """Wait for a text in the log, and return the seconds since the start of the process."""
        self.wait(f"log has {text!r}", lambda: self.log_has(text), timeout, running=running)
        return time.monotonic() - self.started_at

    # -- RPC ---------------------------------------------------------------------------------------------------------

    def request(self, method: str, path: str, body: str | None = None, *, port: int | None = None) -> tuple[int, bytes]:
        """Send one HTTP request, by default to the node's RPC port. Return the status and the body."""
        connection = http.client.HTTPConnection("127.0.0.1", port or self.ports.rpc, timeout=3.0)
        try:
            connection.request(method, path, body, {"Content-Type": "application/json"})
            response = connection.getresponse()
            return response.status, response.read()
        except ConnectionRefusedError as refused:
            raise RpcError("refused", str(refused)) from refused
        except TimeoutError as late:
            raise RpcError("timeout", "no answer within 3 s") from late
        except (http.client.BadStatusLine, ConnectionError) as gone:
            raise RpcError("empty", str(gone)) from gone
        finally:
            connection.close()

    def call(self, method: str, body: Json | None = None) -> Json:
        """Make one unary call, for example ``StoreService/GetState``."""
        status, raw = self.request("POST", f"/evnode.v1.{method}", json.dumps(body or {}))
        try:
            response: Json = json.loads(raw)
        except ValueError as error:
            raise RpcError("bad_answer", f"{method}: {raw[:200]!r}", status) from error
        if status != 200:
            raise RpcError("http", f"{method}: {status} {response}", status, response)
        return response

    def state(self) -> Json:
        state: Json = self.call("StoreService/GetState")["state"]
        return state

    def height(self) -> int:
        """Return the height from GetState, or 0 if the field is absent."""
        return int(self.state().get("lastBlockHeight", "0"))

    def height_or_none(self) -> int | None:
        """Return the height, or None if the node does not respond or has no state yet."""
        try:
            return self.height()
        except RpcError:
            return None

    def header(self, height: int) -> Json:
        """Return the signed header of a block. Equal headers mean equal blocks."""
        header: Json = self.call("StoreService/GetBlock", {"height": str(height)})["block"]["header"]
        return header

    def parent_hash(self, height: int) -> str:
        """Return the parent hash in block ``height``, in Base64."""
        parent: str = self.header(height)["header"]["lastHeaderHash"]
        return parent

    def header_store_head(self) -> tuple[int, str]:
        """Return the height and Base64 hash of the head of the header store, or (0, "") if it is empty."""
        stores = {store["label"]: store for store in self.call("StoreService/GetP2PStoreInfo")["stores"]}
        head = stores["Header Store"].get("head", {})
        return int(head.get("height", "0")), head.get("hash", "")

    def namespaces(self) -> Json:
        return self.call("ConfigService/GetNamespace")

    def wait_rpc(self) -> None:
        """Wait until GetState returns a state or ``not_found``."""

        def answers() -> bool:
            try:
                self.state()
            except RpcError as error:
                return error.status == 404
            return True

        self.wait("RPC answers", answers)

    def wait_height(self, height: int) -> int:
        """Wait until the node has reached ``height``, and return its actual height."""

        def reached() -> int | None:
            seen = self.height_or_none() or 0
            return seen if seen >= height else None

        return self.wait(f"height >= {height}", reached, 30.0)


class Bench:
    """A directory, the binary, and every node started in it."""

    def __init__(self, binary: Path, directory: Path, da_address: str, start_args: Sequence[str] = ()) -> None:
        self.binary = binary
        self.directory = directory
        self.da_address = da_address
        self.start_args = start_args
        # All chains of a session share one DA node, so each has its own namespace.
        self.namespace = f"conformance-{random.getrandbits(48):012x}"
        self.nodes: list[Node] = []
        directory.mkdir()
        directory.chmod(0o755)
        self.passphrase_file = directory / "passphrase"
        self.passphrase_file.write_text(PASSPHRASE + "\n")

    def close(self) -> None:
        """Kill every process and remove the homes. The logs stay until their directory is removed."""
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            shutil.rmtree(node.home, ignore_errors=True)

    def run(self, *args: str) -> Completed:
        """Run the binary and wait for it to exit."""
        argv = [str(self.binary), *args]
        done = subprocess.run(
            argv, capture_output=True, text=True, errors="replace", timeout=30, stdin=subprocess.DEVNULL, umask=0o022
        )
        return Completed(argv, done.returncode, done.stdout, done.stderr)

    def add(self, name: str) -> Node:
        """Add a node with an empty home."""
        node = Node(self, self.directory / f"{name}-{len(self.nodes)}", name)
        self.nodes.append(node)
        return node

    def init(self, node: Node, *, aggregator: bool = False) -> Completed:
        """Run ``init`` on the node's home."""
        signer = ["--evnode.node.aggregator", "--evnode.signer.passphrase_file", str(self.passphrase_file)]
        return self.run("init", "--home", str(node.home), "--chain_id", CHAIN_ID, *(signer if aggregator else []))

    def base_config(self, node: Node, block_time: str) -> Json:
        """Return the configuration that all nodes of a test chain share, with this node's ports."""
        return {
            "node": {"block_time": block_time, "aggregator": False},
            "da": {"address": self.da_address, "namespace": self.namespace, "block_time": "1s"},
            "p2p": {"listen_address": f"/ip4/127.0.0.1/tcp/{node.ports.p2p}", "peers": ""},
            "rpc": {"address": node.rpc_addr},
            "signer": {"signer_type": "file", "signer_path": str(node.config_dir)},
            "log": {"format": "json"},
        }

    def sequencer(self, name: str = "node-1", block_time: str = "100ms") -> Node:
        """Create the single sequencer of a new chain, without starting it."""
        node = self.add(name)
        done = self.init(node, aggregator=True)
        assert done.rc == 0, done.describe()
        node.config = self.base_config(node, block_time)
        node.as_single()
        return node

    def joiner(self, name: str, of: Node, *, data: bool = False) -> Node:
        """Create a node for the chain of ``of``: its own node key, the same genesis and signer, and optionally its
        data.
        """
        node = self.add(name)
        done = self.init(node)
        assert done.rc == 0, done.describe()
        base_config = self.base_config(node, of.config["node"]["block_time"])
        node.config = {
            **copy.deepcopy(of.config),
            **{section: base_config[section] for section in ("p2p", "rpc", "signer")},
        }
        for file in ("genesis.json", "signer.json"):
            shutil.copy(of.config_dir / file, node.config_dir)
        if data:
            node.copy_data(of)
        node.as_full_node(of)
        return node

    def describe(self) -> str:
        return "\n".join(node.describe(8) for node in self.nodes if node.logs)

    def wait[T](self, what: str, probe: Callable[[], T | None], timeout: float) -> T:
        """:func:`wait_for`, with the logs of all nodes in the error."""
        return wait_for(what, probe, timeout, describe=self.describe)
