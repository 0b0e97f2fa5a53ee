# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A fake cluster: each member has real files, and a fake systemd, log and RPC that behave like a node's.

As with real nodes, the mode in which each was started decides which one produces blocks. The chain records the
violations that must never happen: a split brain, and a height that was signed twice.
"""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import functools
import json
import os
import random
import socket
import threading
import time

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import launch, runtime
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.host import Machine
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.program import Handover, remove_handover
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import Limits
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.settings import Settings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import seal as _seal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files as _files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import root_port
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.conftest import journal

if os.geteuid() != 0:
    root_port.PORTS = range(30000, 65536)  # source ports that need no privileges
# Packing takes longer than a handover, and always has the same result.
launch.pack = functools.lru_cache(None)(launch.pack)

UNIT = "ev-node.service"
HALTED = "full node halted successfully"
KEY = "k" * 64
# Far longer than any step takes, even on a busy machine.
TIMEOUT_S = 180.0
LIMITS = Limits(arm=TIMEOUT_S, freeze=TIMEOUT_S, agree=TIMEOUT_S, grace=30, silence=30)
# All members share one event loop, which a busy machine delays for longer than these timeouts of a real host.
runtime.PEER_TIMEOUT_S = runtime.HANDSHAKE_TIMEOUT_S = 30.0


class Chain:
    """The combined behaviour of all nodes. The chain advances whenever a node is queried."""

    def __init__(self, *, block_time=0.05, height=20):
        self.block_time, self.first = block_time, height
        self.nodes = []
        self.violations = []
        self.lock = threading.RLock()
        self._signed = height
        self._since = time.monotonic()

    def writers(self):
        """Return the nodes that would produce the next block."""
        single = [node for node in self.nodes if node.runs_as == "single"]
        cluster = [node for node in self.nodes if node.runs_as == "raft"]
        if len(cluster) > len(self.nodes) // 2:
            single.append(max(cluster, key=lambda node: node.height))
        return single

    def advance(self):
        """Produce the blocks that have become due since the last call, and let the other nodes follow."""
        slots = int((time.monotonic() - self._since) / self.block_time)
        self._since += slots * self.block_time
        writers = self.writers()
        if len(writers) > 1:
            self.violations.append(f"{' and '.join(node.name for node in writers)} write at the same time")
        for _slot in range(slots):
            for node in writers:
                node.height += 1
                node.log.append(f"produced block height={node.height}")
                if node.height <= self._signed:
                    self.violations.append(f"{node.name} signed block {node.height} again")
                self._signed = max(self._signed, node.height)
        running = [node for node in self.nodes if node.runs_as]
        for node in running:
            if node.follows:
                node.height = max(other.height for other in running)


class Node:
    """One member's node: its unit (callable like ``process.run``), its log, and the RPC that ``Machine`` queries."""

    def __init__(self, chain, settings, height=None):
        self.chain, self.settings, self.name = chain, settings, settings.member
        self.height = chain.first if height is None else height
        self.follows = True
        self.hashes = {}
        self.runs_as, self.enabled = "", False
        self.starts = []
        self.log, self.shutdown_log = [], [HALTED]
        self.result, self.status, self.pid = "success", "0", os.getpid()
        self.loaded = {"LoadState": "loaded", "NeedDaemonReload": "no"}
        self.text = f"ConditionPathExists=!{settings.fence}\n"
        self.commands, self.fails = [], {}
        chain.nodes.append(self)
        self.start()

    # -- systemd

    def start(self):
        with self.chain.lock:
            self.chain.advance()
            if not self.runs_as and not os.path.exists(self.settings.fence):
                self.runs_as, self.log = os.readlink(self.settings.current), []
                self.starts.append((self.runs_as, self.height))

    def stop(self):
        with self.chain.lock:
            self.chain.advance()
            if self.runs_as:
                self.runs_as = ""
                self.log += self.shutdown_log

    def __call__(self, argv, *, timeout=60, stdin=None):
        self.commands.append(" ".join(argv) + (f" < {stdin}" if stdin else ""))
        for start, reason in self.fails.items():
            if self.commands[-1].startswith(start):
                return Result(1, "", reason)
        is_node_unit = argv[-1] == UNIT
        if argv[1] in ("enable", "disable", "daemon-reload"):
            # As in systemd 255 and later: enabling any unit marks all units as changed until the next reload.
            self.loaded["NeedDaemonReload"] = "yes" if "--no-reload" in argv else "no"
        if argv[0] == "journalctl":
            return Result(0, "\n".join(self.log), "")
        if argv[:2] == ["systemctl", "show"]:
            return Result(0, "\n".join(f"{name}={value}" for name, value in self._properties(is_node_unit).items()), "")
        if argv[:2] == ["systemctl", "cat"]:
            return Result(0, self.text, "")
        if is_node_unit and argv[1] == "enable":
            self.enabled = True
        elif is_node_unit and argv[1] in ("start", "stop", "restart"):
            if argv[1] == "restart":
                self.stop()
            getattr(self, argv[1].replace("restart", "start"))()
        return Result(0, "", "")

    def _properties(self, is_node_unit):
        up = bool(self.runs_as) and is_node_unit
        return {
            **self.loaded,
            "ActiveState": "active" if up else "inactive",
            "SubState": "running" if up else "dead",
            "Result": self.result,
            "ExecMainStatus": self.status,
            "MainPID": str(self.pid) if up else "0",
            "InvocationID": "abc",
            "NRestarts": "0",
            "EnvironmentFiles": f"{self.settings.current}/args.env (ignore_errors=no)",
            "ExecMainStartTimestampMonotonic": "1000000",
        }

    # -- its RPC

    def _rpc_height(self):
        with self.chain.lock:
            self.chain.advance()
            if not self.runs_as:
                raise RpcError("refused", f"{self.name} refused the connection")
            return self.height

    def hash(self, height):
        return self.hashes.get(height, f"h{height}")

    def state(self):
        return {"height": self._rpc_height()}

    def p2p_head(self):
        height = self._rpc_height()
        return {"height": height, "hash": self.hash(height)}

    def hash_of(self, height):
        return self.hash(height) if height <= self._rpc_height() else None

    def block(self, height):
        if height > self._rpc_height():
            raise RpcError("not_found", f"{self.name} has no block {height}")
        return {"parent": self.hash(height - 1), "time_ns": height * 10**9}

    def raft_node(self):
        self._rpc_height()
        return {"is_leader": self in self.chain.writers()} if self.runs_as == "raft" else None


def member(directory, name="node-1", *, to="cluster", of=3, **changes):
    """Return the settings of a prepared member whose files are below ``directory``."""
    names = [f"node-{number + 1}" for number in range(of)]
    options = {
        "run": f"run-{to}", "to": to, "member": name, "coordinator": "node-1",
        "members": {other: f"127.0.0.{number + 1}" for number, other in enumerate(names)}, "port": 0,
        "unit": "ev-node", "rpc_address": "127.0.0.1:1", "raft_address": "127.0.0.1:1",
        "raft_dir": str(directory / "raft"), "cluster": 1, "store_paths": (str(directory / "data"),),
        "scrape_interval": 0.01, "block_time": 0.05, "limits": LIMITS, "stop_limit": 10, "health": 10,
        "config_dir": str(directory / "etc"),
        "state_dir": str(directory / "state"), "run_dir": str(directory / "run"), "units": str(directory / "units"),
    }  # fmt: skip
    settings = Settings(**{**options, **changes})
    settings = dataclasses.replace(settings, was=settings.was or settings.before)
    for subdirectory in ("raft", "data", "units"):
        (directory / subdirectory).mkdir(parents=True, exist_ok=True)
    for mode in ("single", "follower", "raft"):
        (directory / "etc" / "ev-node" / mode).mkdir(parents=True, exist_ok=True)
        for file in ("args.env", "evnode.yaml"):
            (directory / "etc" / "ev-node" / mode / file).write_text("x")
    if not os.path.lexists(settings.current):
        os.symlink(settings.before, settings.current)
    (directory / "raft" / "raft-log.db").write_text("the membership")
    os.makedirs(settings.state, exist_ok=True)
    files = {"raft-log.db": _files.sha256_file(str(directory / "raft" / "raft-log.db"))}
    seal = {"raft_dir": settings.raft_dir, "owner": [os.geteuid(), os.getegid()], "files": files}
    with open(_seal.record_path(settings.state_dir, settings.unit), "w", encoding="utf-8") as record:
        json.dump(seal, record)
    return settings


def machine(settings, node):
    """Return the host of a member, with its journal entries in ``notes``."""
    notes = []
    built = Machine(settings, journal=lambda event, facts: notes.append((event, facts)), run=node, client=node)
    built.notes = notes
    return built


def mode_of(settings):
    """Return the mode that a member's symlink points to."""
    return os.readlink(settings.current)


def free_port():
    """Return a free port outside the ephemeral range, because the handover kills whatever holds a node's port."""
    while True:
        port = random.randrange(12000, 20000)  # the conformance suite runs meanwhile, and uses 20000 to 32000
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("0.0.0.0", port))
            except OSError:
                continue
            return port


class Fleet:
    """All members of a handover, each running the real handover service on its own loopback address."""

    def __init__(self, directory, *, to="cluster", of=3, **changes):
        self.chain = Chain(block_time=0.2)
        self.place, self.names = directory, [f"node-{number + 1}" for number in range(of)]
        self.keys, self.tasks, self.held = {}, {}, {}
        self.settings = {name: member(directory / name, name, to=to, of=of, **changes) for name in self.names}
        self.nodes = {name: Node(self.chain, self.settings[name]) for name in self.names}
        self.programs = {}

    def prepare_next(self, to, **changes):
        """Prepare the next handover of the same members."""
        for name, node in self.nodes.items():
            self.settings[name] = node.settings = member(self.place / name, name, to=to, of=len(self.names), **changes)

    def hold(self, name, work):
        """Block a member's host before some work, until the returned event is set or its service is killed."""
        return self.held.setdefault(name, {}).setdefault(work, threading.Event())

    def begin(self, name):
        """Start or restart the handover service on a member, as systemd does."""
        self.tasks[name] = asyncio.ensure_future(self._main(name))

    async def _main(self, name):
        settings, node = self.settings[name], self.nodes[name]
        while os.path.exists(settings.folder):
            program = self.programs[name] = Handover(settings)
            program.machine = Machine(settings, journal=program.journal, run=node, client=node)
            for work, release in self.held.get(name, {}).items():
                owner = program.machine.freezer if work == "freeze" else program.machine
                setattr(owner, work, _held(getattr(owner, work), release))
            try:
                await program.serve(_files.read_bytes(os.path.join(settings.folder, "key")))
                remove_handover(settings, run=node)
            except (HaError, OSError):
                await asyncio.sleep(0.1)

    async def kill(self, name):
        """Kill the handover service on a member once its current work is done, and clean up as systemd does."""
        program = self.programs[name]
        program.runtime.driver.handle = lambda _event, _now: []
        for release in self.held.pop(name, {}).values():
            release.killed = not release.is_set()
            release.set()
        self.tasks[name].cancel()
        await asyncio.wait([self.tasks[name]])
        await asyncio.get_running_loop().run_in_executor(None, _finish, program)
        _files.remove_files([self.settings[name].fence])
        self.nodes[name].start()

    def run(self, meanwhile=None, *, names=None, first=None, wire=None, port=None):
        """Run the handover, and return each member's receipt. With ``first``, the test starts the other members."""

        port = port or free_port()

        async def run_all():
            if wire:
                await wire.listen(port)
            for name in names or self.names:
                coordinator_port = wire.port if wire and name != "node-1" else port
                self.settings[name] = dataclasses.replace(self.settings[name], port=coordinator_port)
                launch.start(self.settings[name], self.keys.get(name, KEY), run=self.nodes[name])
                if name == (first or name):
                    self.begin(name)
            if meanwhile:
                await meanwhile()
            await asyncio.wait_for(asyncio.gather(*self.tasks.values()), TIMEOUT_S)

        asyncio.run(run_all())
        return {name: launch.receipt(settings) for name, settings in self.settings.items()}

    def state(self, name):
        """Return the state of a member's state machine, once it has one."""
        return self.programs[name].runtime.driver.state

    def modes(self):
        """Return the mode of every member, in order."""
        return [mode_of(self.settings[name]) for name in self.names]

    def events(self, name):
        """Return a member's journal entries, by event."""
        return {entry["event"]: entry for entry in journal(self.settings[name].journal)}


def _finish(program):
    """Wait for the work of a killed service. Its threads continue here, whereas those of a real process would die."""
    program.runtime._work.shutdown(cancel_futures=True)
    if program.machine.freezer.stopping:
        program.machine.freezer.stopping.result()


def _held(work, release):
    def held_work(*options):
        assert release.wait(TIMEOUT_S) and not getattr(release, "killed", False)
        return work(*options)

    return held_work


async def until(condition):
    """Wait until a condition holds."""
    deadline = time.monotonic() + TIMEOUT_S
    await asyncio.sleep(0)  # let services that have just started take their first step
    while not condition():
        assert time.monotonic() < deadline, "timed out waiting for the condition"
        await asyncio.sleep(0.005)


class Proxy:
    """A TCP proxy between the participants and the coordinator. By default it forwards everything."""

    def __init__(self):
        self.port, self.cut, self.links = 0, False, []

    async def listen(self, real):
        """Listen on a separate port in place of the coordinator, which is reached at ``real``."""
        self.port, self.real = free_port(), real
        self.server = await asyncio.start_server(self._accept, "127.0.0.1", self.port)

    def hang_up(self, *, cut):
        """Close all connections. With ``cut``, also refuse new ones."""
        self.cut = cut
        for writer in self.links:
            writer.close()
        self.links.clear()

    def forward(self, data, *, up):
        """Return the data to forward."""
        return data

    async def _accept(self, reader, writer):
        if self.cut:
            writer.close()
            return
        source = writer.get_extra_info("peername")[0]
        try:
            link = root_port.bind(source)
            link.connect(("127.0.0.1", self.real))
            upstream = await asyncio.open_connection(sock=link)
        except OSError:
            writer.close()
            return
        self.links += [writer, upstream[1]]
        await asyncio.gather(self._pump(reader, upstream[1], up=True), self._pump(upstream[0], writer, up=False))

    async def _pump(self, reader, writer, *, up):
        with contextlib.suppress(OSError, RuntimeError):
            while data := await reader.read(65536):
                writer.write(self.forward(data, up=up))
        writer.close()
