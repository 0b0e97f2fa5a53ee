# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The event loop of the handover process: connections, timers and host actions. The state machine decides.

The event loop owns the state machine. Host actions (stop a unit, wait for a height) run sequentially on a separate
thread and deliver their results as events, so that messages and timeouts are handled in the meantime.
"""

from __future__ import annotations

import asyncio
import collections
import concurrent.futures
import contextlib
import ipaddress
import os
import secrets
import socket
import threading
import typing as t
from collections.abc import Callable, Collection

from .._system import root_port
from .._system.wait import boot_clock
from . import messages
from . import protocol as p
from .messages import MessageError

if t.TYPE_CHECKING:
    from .host import Machine

HEARTBEAT_INTERVAL_S = 0.5
PEER_TIMEOUT_S = 3.0
POLL_INTERVAL_S = 0.2
RETRY_INTERVAL_S = 0.1
HANDSHAKE_TIMEOUT_S = 5.0
LINGER_TIMEOUT_S = 300.0
"""How long a finished participant keeps trying to report to a lost coordinator, whose host may be rebooting."""
MAX_REFUSALS = 900
"""Refused connections, one per ``RETRY_INTERVAL_S``, until the coordinator counts as finished. Allows for a reboot."""
GRACE_PERIOD_S = 10.0
"""How long the coordinator waits for participants that can continue without the outcome."""
MAX_UNAUTHENTICATED = 32
"""Maximum number of unauthenticated connections from one address."""


def notify_watchdog() -> None:
    """Notify systemd's watchdog, if there is one, that the event loop is running."""
    address = os.environ.get("NOTIFY_SOCKET")
    if address:
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sock:
            sock.sendto(b"WATCHDOG=1", "\0" + address[1:] if address.startswith("@") else address)


class _Runtime:
    """Base class of the coordinator's and the participant's runtime."""

    def __init__(
        self,
        driver: p.Driver[t.Any],
        *,
        host: Machine,
        run: str,
        key: bytes,
        address: tuple[str, int],
        journal: Callable[[str, dict[str, t.Any]], None],
        clock: Callable[[], float] = boot_clock,
    ) -> None:
        self.driver = driver
        self.plan: p.Plan = driver.plan
        self.marks: dict[str, float] = {}
        self._host = host
        self._run, self._key, self._address = run, key, address
        self._journal, self._clock = journal, clock
        self._work = concurrent.futures.ThreadPoolExecutor(1, "work")
        self._watch = concurrent.futures.ThreadPoolExecutor(2, "watch")
        self._notes = concurrent.futures.ThreadPoolExecutor(1, "notes")
        self._token = threading.Event()
        # Journal entries are held back here while the node is starting, so that writing them does not delay it.
        self._held_notes: list[p.Note] | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._tasks: set[asyncio.Task[t.Any]] = set()

    async def _open(self) -> None:
        """Start listening or connecting."""
        raise NotImplementedError

    async def _linger(self) -> None:
        """Keep running after the end, while another member may still need the outcome or the confirmation."""
        raise NotImplementedError

    def _send(self, action: p.Send) -> None:
        """Send a message, if its recipient is connected."""
        raise NotImplementedError

    def _perform(self, action: p.Action) -> None:
        host = self._host
        if isinstance(action, p.Send):
            self._send(action)
        elif isinstance(action, p.CloseIntake):
            token = self._new_token()
            self._submit(lambda: host.intake.close(token), "intake_closed")
        elif isinstance(action, p.Freeze):
            self.mark("freeze")
            token = self._new_token()
            self._submit(lambda: host.freezer.freeze(token), "frozen")
        elif isinstance(action, p.Pause):
            n = action.n
            self.mark("freeze")
            token = self._new_token()
            self._submit(lambda: host.pause(n, token), "paused")
        elif isinstance(action, p.Reach):
            n, digest = action
            self.mark("asked")
            token = self._new_token()
            self._submit(lambda: host.reach(n, digest, token), "reached")
        elif isinstance(action, p.Commit):
            n, digest = action
            self.mark("agreed")
            self._submit(lambda: host.commit(n, digest), "committed")
        elif isinstance(action, p.Start):
            n, digest = action
            self.mark("told")
            self._submit(lambda: host.start(n, digest), "started", failed=p.Started)
        elif isinstance(action, p.Return):
            self._submit(host.back, "returned", failed=p.Returned)

    async def serve(self, begin: p.Begin, problem: str, done: Callable[[p.Finish], None]) -> None:
        """Run the state machine until it has finished and no other member is waiting for this one.

        ``problem`` is why this host cannot take part, if any. ``done`` is called on a thread once the handover has
        ended here.
        """
        self._loop = asyncio.get_running_loop()
        self._finished: asyncio.Future[p.Finish] = self._loop.create_future()
        try:
            try:
                await self._open()
            except OSError as exc:
                if begin.before:
                    raise  # others are waiting for the outcome, so systemd must restart the process
                port = f"the handover port {self._address[1]} of {self.plan.me}"
                problem = problem or f"{port} cannot be opened: {exc.strerror}; stop the process that listens on it"
            self.deliver(begin)
            if problem:
                self.deliver(p.Failed(problem))
            after = self._loop.run_in_executor(None, done, await self._finished)
            await self._linger()
            await after
        finally:
            while self._tasks:
                # Repeated, because wait_for may lose a cancellation before Python 3.12.
                for task in self._tasks:
                    task.cancel()
                await asyncio.wait(self._tasks, timeout=RETRY_INTERVAL_S)
            self._close()
            self._notes.shutdown(wait=True)

    def _close(self) -> None:
        """Close what ``_open`` opened."""

    def _note(self, event: str, facts: dict[str, t.Any]) -> None:
        with contextlib.suppress(RuntimeError):  # the process is about to exit
            self._notes.submit(self._journal, event, facts)

    def mark(self, name: str) -> None:
        self.marks.setdefault(name, self._clock())

    def deliver(self, event: p.Event | None) -> None:
        """Pass an event to the state machine, or None to run only its timers, and perform the resulting actions."""
        if isinstance(event, p.Started):
            held_notes, self._held_notes = self._held_notes or [], None
            for note in held_notes:
                self._note(note.event, dict(note.facts))
        for action in self.driver.handle(event, self._clock()):
            if isinstance(action, p.Start):
                self._held_notes = []
            if isinstance(action, p.Note) and self._held_notes is not None:
                self._held_notes.append(action)
            elif isinstance(action, p.Note):
                self._note(action.event, dict(action.facts))
            elif isinstance(action, p.Cancel):
                self._token.set()
            elif isinstance(action, p.Finish):
                if not self._finished.done():
                    self._finished.set_result(action)
            else:
                self._perform(action)
        if self._timer:
            self._timer.cancel()
            self._timer = None
        due = self.driver.next_due()
        if due is not None:
            self._timer = self._loop.call_later(max(0.0, due - self._clock()), self.deliver, None)

    def _submit(
        self,
        work: Callable[[], p.Event],
        mark: str,
        *,
        failed: Callable[[str], p.Event] = p.Failed,
    ) -> None:
        """Queue an action for the worker thread, and deliver the event that it returns."""

        def guarded() -> p.Event:
            try:
                return work()
            except Exception as exc:  # the state machine needs a result even after a bug
                return failed(f"{type(exc).__name__}: {exc}")

        def finished(future: concurrent.futures.Future[p.Event]) -> None:
            now = self._clock()
            with contextlib.suppress(RuntimeError):  # the loop may be closed, and then no result is needed
                self._loop.call_soon_threadsafe(arrived, future.result(), now)

        def arrived(event: p.Event, now: float) -> None:
            self.marks.setdefault(mark, now)
            self.deliver(event)

        self._work.submit(guarded).add_done_callback(finished)

    def _spawn(self, work: t.Coroutine[t.Any, t.Any, None]) -> None:
        task = self._loop.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def _new_token(self) -> threading.Event:
        """Return a new cancellation token, which ``Cancel`` sets to stop the action that holds it."""
        self._token = threading.Event()
        return self._token


class _Connection:
    def __init__(self, member: str, channel: messages.Channel, writer: asyncio.StreamWriter) -> None:
        self.member, self.channel, self.writer = member, channel, writer

    def send(self, message: dict[str, t.Any]) -> None:
        """Send a message. Errors are ignored, because the connection's reader notices its loss."""
        with contextlib.suppress(OSError, RuntimeError):
            self.writer.write(self.channel.pack(message))

    def close(self) -> None:
        with contextlib.suppress(OSError, RuntimeError):
            self.writer.close()


class CoordinatorRuntime(_Runtime):
    """Listens until all participants know the outcome, even after this host's node has been started."""

    def __init__(self, driver: p.Driver[t.Any], participants: Collection[str], **options: t.Any) -> None:
        """``participants`` are the IP addresses that may connect, and only from privileged source ports."""
        super().__init__(driver, **options)
        self._unauthenticated = collections.Counter({ipaddress.ip_address(address): 0 for address in participants})
        self._rejections = 0
        self._peers: dict[str, _Connection] = {}
        self._heard: set[str] = set()
        """The participants that know the outcome, as recorded on disk."""
        self._server: asyncio.AbstractServer | None = None

    async def _open(self) -> None:
        self._server = await asyncio.start_server(
            self._accept, self._address[0], self._address[1], reuse_address=True, backlog=64
        )
        self._spawn(self._poll_height())
        self._spawn(self._send_heartbeats())

    def _close(self) -> None:
        if self._server:
            self._server.close()
        for peer in list(self._peers.values()):
            peer.close()

    async def _linger(self) -> None:
        """Serve the outcome until all participants that may be stopped know it, and to the others for a grace period.

        If one of them never returns, a later run stops this process.
        """
        deadline = self._clock() + GRACE_PERIOD_S
        self._heard = await self._loop.run_in_executor(None, self._host.heard, set())
        while True:
            peers = self.driver.state.peers
            ended = {peer.id for peer in peers if peer.ended}
            if ended - self._heard:
                self._heard = await self._loop.run_in_executor(None, self._host.heard, ended)
            if not any(peer.id not in self._heard and (peer.waits or self._clock() < deadline) for peer in peers):
                self._broadcast_alive()
                return
            await asyncio.sleep(RETRY_INTERVAL_S)

    async def _poll_height(self) -> None:
        # Heights are no longer needed once the last block is known.
        while not self._finished.done() and not self.marks.keys() & {"frozen", "asked"}:
            height = await self._loop.run_in_executor(self._watch, self._host.head)
            if height is not None:
                self.deliver(p.Head(height))
            await asyncio.sleep(POLL_INTERVAL_S / 4 if self.marks.get("freeze") else POLL_INTERVAL_S)

    async def _send_heartbeats(self) -> None:
        while True:
            notify_watchdog()
            self._broadcast_alive()
            await asyncio.sleep(HEARTBEAT_INTERVAL_S)

    def _broadcast_alive(self) -> None:
        for peer in list(self._peers.values()):
            peer.send({"type": "alive", "heard": peer.member in self._heard})

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        peer: _Connection | None = None
        address, port = (writer.get_extra_info("peername") or ("::", 0))[:2]
        source = ipaddress.ip_address(address)
        is_member = source in self._unauthenticated
        if not is_member or port >= root_port.PORTS.stop or self._unauthenticated[source] >= MAX_UNAUTHENTICATED:
            if is_member:
                limit = f"a source port below {root_port.PORTS.stop} and at most {MAX_UNAUTHENTICATED} connections"
                self._note_rejection(f"rejected a connection from {address}, port {port}: a member needs {limit}")
            writer.close()
            return
        self._unauthenticated[source] += 1
        try:
            try:
                connection, received = await asyncio.wait_for(self._authenticate(reader, writer), HANDSHAKE_TIMEOUT_S)
            finally:
                self._unauthenticated[source] -= 1
            peer = connection
            await self._listen(connection, reader, received)
        except (MessageError, OSError, asyncio.TimeoutError, asyncio.IncompleteReadError) as exc:
            if peer is None:
                self._note_rejection(str(exc) or type(exc).__name__)
        finally:
            if peer and self._peers.get(peer.member) is peer:
                del self._peers[peer.member]
                self.deliver(p.Lost(peer.member))
            with contextlib.suppress(OSError, RuntimeError):
                writer.close()

    def _note_rejection(self, reason: str) -> None:
        # Capped, because any account on a member's host can cause these entries.
        if self._rejections < MAX_UNAUTHENTICATED:
            self._rejections += 1
            self._note("stranger", {"reason": reason})

    async def _authenticate(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> tuple[_Connection, bytes]:
        data = b""
        while True:
            chunk = await reader.read(4096)
            if not chunk:
                raise MessageError("the peer closed the connection before it identified itself")
            data += chunk
            handshake = messages.read_hello(self._key, self._run, data)
            if handshake:
                break
        member, participant_nonce, hello_size = handshake
        if member not in self.plan.participants:
            raise MessageError(f"{member} is not a participant in this handover")
        coordinator_nonce = secrets.token_bytes(messages.NONCE)
        writer.write(messages.welcome(self._key, self._run, member, participant_nonce, coordinator_nonce))
        channel = messages.channel(
            self._key, self._run, member, (participant_nonce, coordinator_nonce), coordinator=True
        )
        return _Connection(member, channel, writer), data[hello_size:]

    async def _listen(self, peer: _Connection, reader: asyncio.StreamReader, data: bytes) -> None:
        is_live = False
        while True:
            for raw in peer.channel.feed(data):
                if not is_live:
                    # The first authentic frame proves a live peer: a handshake alone could be a replay.
                    is_live = True
                    self._replace(peer)
                event = messages.decode(raw, member=peer.member)
                if event is not None and self._peers.get(peer.member) is peer:
                    self.deliver(event)
            data = await asyncio.wait_for(reader.read(65536), PEER_TIMEOUT_S)
            if not data:
                return

    def _replace(self, peer: _Connection) -> None:
        previous = self._peers.pop(peer.member, None)
        if previous:
            previous.close()
            self.deliver(p.Lost(peer.member))
        self._peers[peer.member] = peer

    def _send(self, action: p.Send) -> None:
        peer = self._peers.get(action.member)
        if peer:
            peer.send(messages.encode(action.message))


class ParticipantRuntime(_Runtime):
    """Connects to the coordinator, and reconnects whenever the connection is lost."""

    def __init__(self, driver: p.Driver[t.Any], source_address: str, **options: t.Any) -> None:
        """``source_address`` is the address by which the coordinator knows this host, which may have others."""
        super().__init__(driver, **options)
        self._source_address = source_address
        self._connection: _Connection | None = None
        self._is_acknowledged = False
        """Whether the coordinator has recorded on disk that this participant has finished."""
        self._refused = 0

    async def _open(self) -> None:
        self._spawn(self._connect())
        self._spawn(self._send_reports())
        self._spawn(self._send_heartbeats())

    def _close(self) -> None:
        if self._connection:
            self._connection.close()

    async def _linger(self) -> None:
        deadline, self._refused = self._clock() + LINGER_TIMEOUT_S, 0
        while not self._is_acknowledged and self._refused < MAX_REFUSALS and self._clock() < deadline:
            await asyncio.sleep(RETRY_INTERVAL_S)

    async def _connect(self) -> None:
        while True:
            try:
                await self._run_connection()
            except (MessageError, OSError, asyncio.TimeoutError) as exc:
                self._refused += isinstance(exc, ConnectionRefusedError)
            if self._connection:
                self._connection.close()
                self._connection = None
                self.deliver(p.Lost(self.plan.me))
            await asyncio.sleep(RETRY_INTERVAL_S)

    async def _run_connection(self) -> None:
        reader, writer = await asyncio.wait_for(self._dial(), PEER_TIMEOUT_S)
        try:
            sock = writer.get_extra_info("socket")
            if sock is not None:
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            participant_nonce = secrets.token_bytes(messages.NONCE)
            writer.write(messages.hello(self._key, self._run, self.plan.me, participant_nonce))
            data = b""
            while True:
                chunk = await asyncio.wait_for(reader.read(65536), PEER_TIMEOUT_S)
                if not chunk:
                    raise MessageError(f"{self.plan.coordinator} closed the connection")
                data += chunk
                welcome = messages.read_welcome(self._key, self._run, self.plan.me, participant_nonce, data)
                if welcome:
                    break
            coordinator_nonce, welcome_size = welcome
            channel = messages.channel(
                self._key, self._run, self.plan.me, (participant_nonce, coordinator_nonce), coordinator=False
            )
            self._connection = connection = _Connection(self.plan.coordinator, channel, writer)
            self.deliver(p.Connected())
            data = data[welcome_size:]
            while True:
                for raw in connection.channel.feed(data):
                    self._is_acknowledged = self._is_acknowledged or raw.get("heard") is True
                    event = messages.decode(raw, member=self.plan.coordinator)
                    if event is not None:
                        self.deliver(event)
                data = await asyncio.wait_for(reader.read(65536), PEER_TIMEOUT_S)
                if not data:
                    return
        finally:
            writer.close()

    async def _dial(self) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        sock = root_port.bind(self._source_address)
        try:
            sock.setblocking(False)
            await self._loop.sock_connect(sock, self._address)
            return await asyncio.open_connection(sock=sock)
        except BaseException:
            sock.close()
            raise

    async def _send_reports(self) -> None:
        while not self._finished.done():
            await asyncio.sleep(POLL_INTERVAL_S / 4 if self.marks.get("paused") else POLL_INTERVAL_S)
            if self._connection and self.driver.state.phase in ("ready", "out"):
                await self._report()

    async def _report(self) -> None:
        connection = self._connection
        height, follows, problem = await self._loop.run_in_executor(self._watch, self._host.describe)
        if connection and connection is self._connection:
            report = p.Report(self.plan.me, height, follows, self.plan.fingerprints, problem)
            connection.send(messages.encode(report))

    async def _send_heartbeats(self) -> None:
        while True:
            notify_watchdog()
            if self._connection:
                self._connection.send({"type": "alive"})
            await asyncio.sleep(HEARTBEAT_INTERVAL_S)

    def _send(self, action: p.Send) -> None:
        if self._connection:
            self._connection.send(messages.encode(action.message))

    def _perform(self, action: p.Action) -> None:
        if isinstance(action, p.SendReport):
            self._spawn(self._report())
        else:
            super()._perform(action)
