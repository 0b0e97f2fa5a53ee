# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A chain whose nodes are made up: each member has real files, and a systemd, a log and an RPC that behave like theirs.

Who makes blocks follows from how the nodes were started, as it does with real ones. The chain remembers what must never
happen: two writers, and a height that was signed twice.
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

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import launch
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
    root_port.PORTS = range(30000, 65536)  # those that a developer's account may use
# Packing takes longer than a handover, and gives the same each time.
launch.pack = functools.lru_cache(None)(launch.pack)

UNIT = "ev-node.service"
HALTED = "full node halted successfully"
KEY = "k" * 64
# Far more than anything takes, also on a busy machine.
PATIENCE_S = 180.0
LIMITS = Limits(arm=PATIENCE_S, freeze=PATIENCE_S, agree=PATIENCE_S, grace=5, silence=5)


class Chain:
    """What all nodes together do. Time passes whenever somebody looks."""

    def __init__(self, *, block_time=0.05, height=20):
        self.block_time, self.first = block_time, height
        self.nodes = []
        self.wrong = []
        self.lock = threading.RLock()
        self._signed = height
        self._since = time.monotonic()

    def writers(self):
        """Return the nodes that would make the next block."""
        single = [node for node in self.nodes if node.runs_as == "single"]
        cluster = [node for node in self.nodes if node.runs_as == "raft"]
        if len(cluster) > len(self.nodes) // 2:
            single.append(max(cluster, key=lambda node: node.height))
        return single

    def go_on(self):
        """Make the blocks that were due since the last look, and let the others follow."""
        slots = int((time.monotonic() - self._since) / self.block_time)
        self._since += slots * self.block_time
        writers = self.writers()
        if len(writers) > 1:
            self.wrong.append(f"{' and '.join(node.name for node in writers)} write at the same time")
        for _slot in range(slots):
            for node in writers:
                node.height += 1
                node.log.append(f"produced block height={node.height}")
                if node.height <= self._signed:
                    self.wrong.append(f"{node.name} signed block {node.height} again")
                self._signed = max(self._signed, node.height)
        running = [node for node in self.nodes if node.runs_as]
        for node in running:
            if node.follows:
                node.height = max(other.height for other in running)


class Node:
    """One member's node: its unit (call it like ``process.run``), its log, and the RPC that ``Machine`` asks."""

    def __init__(self, chain, settings, height=None):
        self.chain, self.settings, self.name = chain, settings, settings.member
        self.height = chain.first if height is None else height
        self.follows = True
        self.hashes = {}
        self.runs_as, self.enabled = "", False
        self.starts = []
        self.log, self.last_words = [], [HALTED]
        self.result, self.status, self.pid = "success", "0", os.getpid()
        self.loaded = {"LoadState": "loaded", "NeedDaemonReload": "no"}
        self.text = f"ConditionPathExists=!{settings.fence}\n"
        self.commands, self.fails = [], {}
        chain.nodes.append(self)
        self.start()

    # -- systemd

    def start(self):
        with self.chain.lock:
            self.chain.go_on()
            if not self.runs_as and not os.path.exists(self.settings.fence):
                self.runs_as, self.log = os.readlink(self.settings.current), []
                self.starts.append((self.runs_as, self.height))

    def stop(self):
        with self.chain.lock:
            self.chain.go_on()
            if self.runs_as:
                self.runs_as = ""
                self.log += self.last_words

    def __call__(self, argv, *, timeout=60, stdin=None):
        self.commands.append(" ".join(argv) + (f" < {stdin}" if stdin else ""))
        for start, reason in self.fails.items():
            if self.commands[-1].startswith(start):
                return Result(1, "", reason)
        about_the_node = argv[-1] == UNIT
        if argv[1] in ("enable", "disable", "daemon-reload"):
            # As in systemd 255 and later: enabling any unit marks all units as changed until the next reload.
            self.loaded["NeedDaemonReload"] = "yes" if "--no-reload" in argv else "no"
        if argv[0] == "journalctl":
            return Result(0, "\n".join(self.log), "")
        if argv[:2] == ["systemctl", "show"]:
            return Result(0, "\n".join(f"{name}={value}" for name, value in self._shown(about_the_node).items()), "")
        if argv[:2] == ["systemctl", "cat"]:
            return Result(0, self.text, "")
        if about_the_node and argv[1] == "enable":
            self.enabled = True
        elif about_the_node and argv[1] in ("start", "stop", "restart"):
            if argv[1] == "restart":
                self.stop()
            getattr(self, argv[1].replace("restart", "start"))()
        return Result(0, "", "")

    def _shown(self, about_the_node):
        up = bool(self.runs_as) and about_the_node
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

    def _asked(self):
        with self.chain.lock:
            self.chain.go_on()
            if not self.runs_as:
                raise RpcError("refused", f"{self.name} refused the connection")
            return self.height

    def hash(self, height):
        return self.hashes.get(height, f"h{height}")

    def state(self):
        return {"height": self._asked()}

    def p2p_head(self):
        height = self._asked()
        return {"height": height, "hash": self.hash(height)}

    def hash_of(self, height):
        return self.hash(height) if height <= self._asked() else None

    def block(self, height):
        if height > self._asked():
            raise RpcError("not_found", f"{self.name} has no block {height}")
        return {"parent": self.hash(height - 1), "time_ns": height * 10**9}

    def raft_node(self):
        self._asked()
        return {"is_leader": self in self.chain.writers()} if self.runs_as == "raft" else None


def member(place, name="node-1", *, to="cluster", of=3, **changes):
    """Return the settings of a member whose files are below ``place``, as preparing it has left them."""
    names = [f"node-{number + 1}" for number in range(of)]
    given = {
        "run": f"run-{to}", "to": to, "member": name, "coordinator": "node-1",
        "members": {other: f"127.0.0.{number + 1}" for number, other in enumerate(names)}, "port": 0,
        "unit": "ev-node", "rpc_address": "127.0.0.1:1", "raft_address": "127.0.0.1:1",
        "raft_dir": str(place / "raft"), "cluster": 1, "store_paths": (str(place / "data"),), "scrape_interval": 0.01,
        "block_time": 0.05, "limits": LIMITS, "stop_limit": 10, "health": 10, "config_dir": str(place / "etc"),
        "state_dir": str(place / "state"), "run_dir": str(place / "run"), "units": str(place / "units"),
    }  # fmt: skip
    settings = Settings(**{**given, **changes})
    settings = dataclasses.replace(settings, was=settings.was or settings.before)
    for folder in ("raft", "data", "units"):
        (place / folder).mkdir(parents=True, exist_ok=True)
    for mode in ("single", "follower", "raft"):
        (place / "etc" / "ev-node" / mode).mkdir(parents=True, exist_ok=True)
        for file in ("args.env", "evnode.yaml"):
            (place / "etc" / "ev-node" / mode / file).write_text("x")
    if not os.path.lexists(settings.current):
        os.symlink(settings.before, settings.current)
    (place / "raft" / "raft-log.db").write_text("the membership")
    os.makedirs(settings.state, exist_ok=True)
    files = {"raft-log.db": _files.sha256_file(str(place / "raft" / "raft-log.db"))}
    seal = {"raft_dir": settings.raft_dir, "owner": [os.geteuid(), os.getegid()], "files": files}
    with open(_seal.record_path(settings.state_dir, settings.unit), "w", encoding="utf-8") as record:
        json.dump(seal, record)
    return settings


def machine(settings, node):
    """Return the host of a member, with what it wrote into its journal in ``notes``."""
    notes = []
    built = Machine(settings, journal=lambda event, facts: notes.append((event, facts)), run=node, client=node)
    built.notes = notes
    return built


def mode_of(settings):
    """Return the mode that a member's link names."""
    return os.readlink(settings.current)


def free_port():
    """Return a port that is free, and that no program gets by chance: what holds a node's port is ended."""
    while True:
        port = random.randrange(20000, 30000)
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("0.0.0.0", port))
            except OSError:
                continue
            return port


class Fleet:
    """All members of a handover, each with the real program, on addresses of loopback."""

    def __init__(self, place, *, to="cluster", of=3, **changes):
        self.chain = Chain(block_time=0.2)
        self.place, self.names = place, [f"node-{number + 1}" for number in range(of)]
        self.keys, self.tasks, self.held = {}, {}, {}
        self.settings = {name: member(place / name, name, to=to, of=of, **changes) for name in self.names}
        self.nodes = {name: Node(self.chain, self.settings[name]) for name in self.names}
        self.programs = {}

    def turn(self, to, **changes):
        """Prepare the next handover of the same members."""
        for name, node in self.nodes.items():
            self.settings[name] = node.settings = member(self.place / name, name, to=to, of=len(self.names), **changes)

    def hold(self, name, work):
        """Have a member's host stop before some work until the event that is returned is set, or its program killed."""
        return self.held.setdefault(name, {}).setdefault(work, threading.Event())

    def begin(self, name):
        """Start the program on a member, or start it again, as systemd does."""
        self.tasks[name] = asyncio.ensure_future(self._main(name))

    async def _main(self, name):
        settings, node = self.settings[name], self.nodes[name]
        while os.path.exists(settings.folder):
            program = self.programs[name] = Handover(settings)
            program.machine = Machine(settings, journal=program.journal, run=node, client=node)
            for work, go_on in self.held.get(name, {}).items():
                setattr(program.machine, work, _held(getattr(program.machine, work), go_on))
            try:
                await program.serve(_files.read_bytes(os.path.join(settings.folder, "key")))
                remove_handover(settings, run=node)
            except (HaError, OSError):
                await asyncio.sleep(0.1)

    async def kill(self, name):
        """End the program on a member, after what its host is just doing, and do what systemd does then."""
        program = self.programs[name]
        program.runtime.driver.handle = lambda _event, _now: []
        for go_on in self.held.pop(name, {}).values():
            go_on.killed = not go_on.is_set()
            go_on.set()
        self.tasks[name].cancel()
        await asyncio.wait([self.tasks[name]])
        await asyncio.get_running_loop().run_in_executor(None, _finish, program)
        _files.remove_files([self.settings[name].fence])
        self.nodes[name].start()

    def run(self, meanwhile=None, *, names=None, first=None, wire=None, port=None):
        """Hand over, and return each member's receipt; with ``first`` the test begins the others."""

        port = port or free_port()

        async def all_of_them():
            if wire:
                await wire.listen(port)
            for name in names or self.names:
                heard_at = wire.port if wire and name != "node-1" else port
                self.settings[name] = dataclasses.replace(self.settings[name], port=heard_at)
                launch.start(self.settings[name], self.keys.get(name, KEY), run=self.nodes[name])
                if name == (first or name):
                    self.begin(name)
            if meanwhile:
                await meanwhile()
            await asyncio.wait_for(asyncio.gather(*self.tasks.values()), PATIENCE_S)

        asyncio.run(all_of_them())
        return {name: launch.receipt(settings) for name, settings in self.settings.items()}

    def state(self, name):
        """Return where a member's machine is, once it has one."""
        return self.programs[name].runtime.driver.state

    def modes(self):
        """Return the mode of every member, in order."""
        return [mode_of(self.settings[name]) for name in self.names]

    def events(self, name):
        """Return what a member's journal tells, by event."""
        return {entry["event"]: entry for entry in journal(self.settings[name].journal)}


def _finish(program):
    """Wait for work of a program that has ended: a thread goes on where a real one's are gone."""
    program.runtime._work.shutdown(cancel_futures=True)
    if program.machine._stopping:
        program.machine._stopping.result()


def _held(work, go_on):
    def later(*given):
        assert go_on.wait(PATIENCE_S) and not getattr(go_on, "killed", False)
        return work(*given)

    return later


async def until(condition):
    """Wait until something is so."""
    deadline = time.monotonic() + PATIENCE_S
    await asyncio.sleep(0)  # programs that were only just started take their first step
    while not condition():
        assert time.monotonic() < deadline, "it did not come true in time"
        await asyncio.sleep(0.005)


class Wire:
    """What lies between the participants and the coordinator; it passes everything on until it is told otherwise."""

    def __init__(self):
        self.port, self.cut, self.links = 0, False, []

    async def listen(self, real):
        """Take the coordinator's place on a port of its own, and reach it at ``real``."""
        self.port, self.real = free_port(), real
        self.server = await asyncio.start_server(self._accept, "127.0.0.1", self.port)

    def hang_up(self, *, cut):
        """End all connections; ``cut``: and let no new one through."""
        self.cut = cut
        for writer in self.links:
            writer.close()
        self.links.clear()

    def pass_on(self, data, *, up):
        """Return what is to arrive of what was sent."""
        return data

    async def _accept(self, reader, writer):
        if self.cut:
            writer.close()
            return
        source = writer.get_extra_info("peername")[0]
        try:
            link = root_port.bind(source)
            link.connect(("127.0.0.1", self.real))
            there = await asyncio.open_connection(sock=link)
        except OSError:
            writer.close()
            return
        self.links += [writer, there[1]]
        await asyncio.gather(self._pump(reader, there[1], up=True), self._pump(there[0], writer, up=False))

    async def _pump(self, reader, writer, *, up):
        with contextlib.suppress(OSError, RuntimeError):
            while data := await reader.read(65536):
                writer.write(self.pass_on(data, up=up))
        writer.close()
