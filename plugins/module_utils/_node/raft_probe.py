# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query a member over its Raft port, or make it start an election.

A hashicorp/raft request is one byte for the message type, then a msgpack map. The response is an error string and a
map. The protocol has no authentication: a response shows that some process is listening, but not which one.

One loop responds to all these requests, and also writes the Raft log. So a response waits for the member's flushes, and
only ``check_running`` tells a slow member from a dead one.
"""

from __future__ import annotations

import contextlib
import socket
import struct
import time
import typing as t
from collections.abc import Callable, Iterator

from .._system.errors import HaError, printable
from .._system.host_port import host_of, port_number

_APPEND_ENTRIES, _REQUEST_VOTE, _TIMEOUT_NOW, _PRE_VOTE = 0, 1, 3, 4
_HUGE_TERM = 1 << 62
"""A term that no Raft log ever reaches."""
_NUMBERS = {0xCC: ">B", 0xCD: ">H", 0xCE: ">I", 0xCF: ">Q"}
_MAX_TEXT_BYTES = 4096


class RaftProbeError(HaError):
    """No Raft member answered; the message gives the reason."""


class RaftPortClosedError(RaftProbeError):
    """Nothing listens on the port."""


class RaftTimeoutError(RaftProbeError):
    """The member has not responded in time. It may only be waiting for its disk."""


class RaftMember(t.NamedTuple):
    """A member that responded: its node ID, advertised address, term, and last Raft log index."""

    node_id: str
    address: str
    term: int
    last_index: int = 0


def query_member(address: str, *, asker: str = "", asker_address: str = "", timeout: float = 1.0) -> RaftMember:
    """Query the Raft member at ``address`` (host:port) without changing its state.

    The request is an AppendEntries with term 0, which a member rejects before it reads the entries. A member that has
    no term yet rejects it as well, because it lacks the previous entry that the request names.
    """
    request: dict[str, str | int] = {"ID": asker, "Addr": asker_address, "Term": 0, "PrevLogEntry": 1}
    response = _call(address, _APPEND_ENTRIES, request, timeout)
    field_types = {"ID": str, "Addr": str, "Term": int, "LastLog": int}
    values = [(response.get(name), kind) for name, kind in field_types.items()]
    if not response.get("ID") or any(isinstance(value, bool) or not isinstance(value, kind) for value, kind in values):
        raise RaftProbeError(
            f"The response from {address} has no id, term or last index. Check that a Raft member listens there"
        )
    return RaftMember(*(response[name] for name in field_types))


def find_member(address: str, timeout: float = 1.0) -> RaftMember | None:
    try:
        return query_member(address, timeout=timeout)
    except RaftProbeError:
        return None


def check_running(address: str, *, timeout: float = 1.0) -> None:
    """Raise RaftProbeError unless the process at ``address`` is running, however slow its disk is.

    Raft closes a connection that ends without a request, and logs nothing. The kernel accepts connections for a frozen
    process too, but does not close them.
    """
    deadline = time.monotonic() + timeout
    with _connect(address, timeout) as sock:
        sock.shutdown(socket.SHUT_WR)
        _receive_until(sock, 1, deadline)


def trigger_election(address: str, *, timeout: float = 1.0, has_log: bool = False) -> None:
    """Make the member at ``address`` start an election now, instead of after its heartbeat timeout.

    Use it on a follower whose Raft log is in sync with the others; otherwise another member wins. A leader steps down
    on this request, and its process exits. A member without a membership would never recover, so the request is not
    sent to one. Pass ``has_log`` if the caller has just seen entries in the member's log.
    """
    if not has_log and query_member(address, timeout=timeout).last_index == 0:
        raise RaftProbeError(f"The Raft log at {address} is empty and has no membership yet; try again later")
    _call(address, _TIMEOUT_NOW, {}, timeout)


def retrigger_election(address: str, term: int, *, timeout: float = 1.0) -> None:
    """Make a candidate start another election, after its first vote requests were lost.

    hashicorp/raft sends each request once, even over a connection that the peer has closed, and a candidate does not
    retry before its election timeout. A vote request with a newer ``term`` turns it back into a follower. It denies
    that vote, because the request names an empty log. A leader, or a member in contact with one, keeps its term because
    the request has no sender ID, and is not asked to start an election.
    """
    response = _call(address, _REQUEST_VOTE, {"ID": "", "Addr": "", "Term": term}, timeout)
    if response.get("Term") == term:
        _call(address, _TIMEOUT_NOW, {}, timeout)


def has_leader(address: str, leader_id: str, leader_address: str, *, timeout: float = 1.0) -> bool:
    """Return whether the member at ``address`` follows this leader, or no leader. Its state does not change.

    This sends a pre-vote for that leader. A member that has a leader would vote for no other candidate.
    """
    request: dict[str, str | int] = {
        "ID": leader_id,
        "Addr": leader_address,
        "Term": _HUGE_TERM,
        "LastLogTerm": _HUGE_TERM,
    }
    return _call(address, _PRE_VOTE, request, timeout).get("Granted") is True


def has_no_leader(address: str, node_id: str, *, timeout: float = 1.0) -> bool:
    """Return whether the member at ``address`` neither is nor follows a leader. Its state does not change.

    ``node_id`` is the ID of any member, because a non-member would never get a vote.
    """
    return has_leader(address, node_id, "", timeout=timeout)


def _call(address: str, kind: int, fields: dict[str, str | int], timeout: float) -> dict[str, t.Any]:
    deadline = time.monotonic() + timeout

    def receive(count: int) -> bytes:
        received = b""
        while len(received) < count:
            chunk = _receive_until(sock, count - len(received), deadline)
            if not chunk:
                raise RaftProbeError(f"{address} closed the connection without a Raft answer")
            received += chunk
        return received

    try:
        with _connect(address, timeout) as sock:
            sock.sendall(encode_message(kind, fields))
            error = _read_value(receive)
            if error:
                raise RaftProbeError(f"The Raft member at {address} refused the request: {printable(str(error))}")
            (count,) = receive(1)
            if count & 0xF0 != 0x80:
                raise ValueError
            return {str(_read_value(receive)): _read_value(receive) for _field in range(count & 0x0F)}
    except ValueError:
        raise RaftProbeError(f"{address} answered with something that is not Raft") from None


def _receive_until(sock: socket.socket, max_bytes: int, deadline: float) -> bytes:
    remaining = deadline - time.monotonic()
    if remaining <= 0:
        raise socket.timeout
    sock.settimeout(remaining)
    return sock.recv(max_bytes)


@contextlib.contextmanager
def _connect(address: str, timeout: float) -> Iterator[socket.socket]:
    """Open a connection, and raise its errors as RaftProbeError."""
    try:
        with socket.create_connection((host_of(address), port_number(address)), timeout=timeout) as sock:
            yield sock
    except socket.timeout as exc:
        raise RaftTimeoutError(f"{address} gave no Raft answer within {timeout:g} s") from exc
    except OSError as exc:
        error_type = RaftPortClosedError if isinstance(exc, ConnectionRefusedError) else RaftProbeError
        raise error_type(f"{address} cannot be reached: {exc.strerror or exc}") from exc


def encode_message(kind: int, fields: dict[str, str | int]) -> bytes:
    """Encode a message with up to fourteen fields."""
    out = bytes([kind, 0x81 + len(fields)]) + _encode_text("ProtocolVersion") + b"\x03"
    for name, value in fields.items():
        out += _encode_text(name) + (_encode_number(value) if isinstance(value, int) else _encode_text(value))
    return out


def _encode_number(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else struct.pack(">BQ", 0xCF, value)


def _encode_text(value: str) -> bytes:
    raw = value.encode()
    return (bytes([0xA0 | len(raw)]) if len(raw) < 32 else struct.pack(">BH", 0xDA, len(raw))) + raw


def _read_value(receive: Callable[[int], bytes]) -> str | int | None:
    """Read one msgpack string, integer, boolean or nil. Raise ValueError for types that no response contains."""
    (kind,) = receive(1)
    if kind <= 0x7F:
        return int(kind)
    if kind in _NUMBERS:
        return int(struct.unpack(_NUMBERS[kind], receive(struct.calcsize(_NUMBERS[kind])))[0])
    if kind in (0xC0, 0xC2, 0xC3):
        return None if kind == 0xC0 else kind == 0xC3
    if kind & 0xE0 != 0xA0 and kind != 0xDA:
        raise ValueError
    length = struct.unpack(">H", receive(2))[0] if kind == 0xDA else kind & 0x1F
    if length > _MAX_TEXT_BYTES:
        raise ValueError
    return receive(length).decode(errors="replace")
