# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""HTTP client with limits on time and size. ``json_text`` parses the replies.

Replies are untrusted: the service account can run its own server on the port of the node or of its execution client. So
every request ends by a single deadline, with a reply of limited size or an ``HttpError``.
"""

from __future__ import annotations

import base64
import contextlib
import http.client
import io
import json
import queue
import socket
import ssl
import threading
import time
import typing as t
import urllib.parse
from collections.abc import Callable, Iterator, Mapping

from .._system.errors import HaError, printable
from .._system.host_port import join_address
from .flags import mask_setting as without_secrets

MAX_BYTES = 32 << 20
"""Maximum size of a reply, including headers. A block of 20 MB is 27 MB of JSON."""
_CHUNK_BYTES = 1 << 16
_UPLOAD_SHARE = 0.8


class HttpError(HaError):
    """A request got no usable reply.

    ``kind``: ``refused`` (nothing listens), ``timeout``, ``empty`` (connection closed without a reply), ``bad_answer``.
    ``reason`` is the message without the URL.
    """

    def __init__(self, kind: str, url: str, reason: str) -> None:
        super().__init__(f"{mask_url(url)} gave no answer: {reason}")
        self.kind, self.reason = kind, reason


class Reply(t.NamedTuple):
    """A reply of any status. Redirects are not followed."""

    status: int
    body: bytes


class Proxy(t.NamedTuple):
    """An ``http://`` proxy. With ``tunnels`` it gets a CONNECT request, which TLS and WebSockets need."""

    url: str
    tunnels: bool


class Server:
    """Sends requests to one server. ``timeout`` limits each request, and ``total`` all of them together."""

    def __init__(
        self, url: str, *, timeout: float, total: float, proxy: Proxy | None = None, priority: int = 0
    ) -> None:
        self._url, self._timeout, self._total, self._proxy, self._priority = url, timeout, total, proxy, priority
        self._deadline = time.monotonic() + total

    def request(
        self, path: str = "", *, json_body: t.Any = None, times: float = 1, headers: Mapping[str, str] | None = None
    ) -> Reply:
        """Send a request. Also raises HttpError if earlier requests have used up ``total``.

        ``times`` multiplies the timeout, for a large reply.
        """
        url, seconds = f"{self._url}{path}", self._deadline - time.monotonic()
        if seconds <= 0:
            raise HttpError("timeout", url, f"earlier requests used up the timeout of {self._total:g} s")
        timeout = min(times * self._timeout, seconds)
        return request(
            url, json_body=json_body, timeout=timeout, headers=headers, proxy=self._proxy, priority=self._priority
        )


def request(
    url: str,
    *,
    json_body: t.Any = None,
    timeout: float,
    max_bytes: int = MAX_BYTES,
    headers: Mapping[str, str] | None = None,
    keep: Callable[[socket.socket], None] | None = None,
    proxy: Proxy | None = None,
    priority: int = 0,
) -> Reply:
    """Send a GET, or a POST if there is a body, and return the reply. ``timeout`` limits the whole request.

    Credentials in the URL are sent as HTTP Basic authentication. Proxy environment variables are ignored.
    ``keep`` gets the open connection after the reply, and has to close it. It is for plain HTTP only.
    ``priority``: one of ``socket_priority``.
    """
    deadline = time.monotonic() + timeout
    try:
        parts = urllib.parse.urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError("expected an http or https URL with a host")
        port = parts.port or (443 if parts.scheme == "https" else 80)
        with _connection(parts.hostname, port, deadline, proxy, priority, encrypted=parts.scheme == "https") as sock:
            connection = http.client.HTTPConnection(parts.hostname, port)
            connection.sock = t.cast("socket.socket", _Stream(sock, deadline, max_bytes))
            target = urllib.parse.urlunsplit(("", "", parts.path or "/", parts.query, ""))
            all_headers = {"Connection": "keep-alive" if keep else "close", **_authorization(parts), **(headers or {})}
            if proxy and not proxy.tunnels:
                target = f"http://{join_address(parts.hostname, port)}{target}"
                all_headers.update(_proxy_authorization(proxy))
            if json_body is None:
                connection.request("GET", target, headers=all_headers)
            else:
                all_headers["Content-Type"] = "application/json"
                connection.request("POST", target, body=json.dumps(json_body).encode(), headers=all_headers)
            reply = _read_reply(connection.getresponse())
            if keep:
                keep(sock.dup())
            return reply
    except (socket.timeout, TimeoutError) as exc:
        raise HttpError("timeout", url, f"no answer within {timeout:g} s") from exc
    except ConnectionRefusedError as exc:
        raise HttpError("refused", url, "connection refused") from exc
    except (http.client.RemoteDisconnected, ConnectionResetError, BrokenPipeError) as exc:
        raise HttpError("empty", url, "connection closed without an answer") from exc
    except _TooLongError:
        raise HttpError("bad_answer", url, f"the response is larger than {max_bytes} bytes") from None
    except (OSError, ValueError, http.client.HTTPException) as exc:
        raise HttpError("bad_answer", url, printable(str(exc) or repr(exc))) from exc


def exchange(
    host: str,
    port: int,
    message: bytes,
    *,
    timeout: float,
    max_bytes: int,
    priority: int = 0,
    is_enough: Callable[[bytes], bool] = lambda _reply: False,
) -> bytes:
    """Send a raw request, and return the unparsed start of its reply. Raise OSError."""
    deadline, reply = time.monotonic() + timeout, b""
    with _connect(host, port, deadline, priority) as sock:
        sock.sendall(message)
        while len(reply) < max_bytes and not is_enough(reply):
            sock.settimeout(_remaining_s(deadline))
            chunk = sock.recv(max_bytes - len(reply))
            if not chunk:
                break
            reply += chunk
    return reply


def request_unix_socket(path: str, target: str, *, timeout: float, max_bytes: int) -> Reply | None:
    """Send a GET to a Unix socket. Return None if its server sends no valid HTTP reply. Raise OSError."""
    deadline = time.monotonic() + timeout
    with socket.socket(socket.AF_UNIX) as sock:
        sock.settimeout(timeout)
        sock.connect(path)
        connection = http.client.HTTPConnection("localhost")
        connection.sock = t.cast("socket.socket", _Stream(sock, deadline, max_bytes))
        try:
            connection.request("GET", target, headers={"Connection": "close"})
            return _read_reply(connection.getresponse())
        except (ConnectionError, ValueError, http.client.HTTPException, _TooLongError):
            return None


def mask_url(url: str) -> str:
    """Return a URL with its credentials masked, for use in messages."""
    return printable(str(without_secrets("", url)))


class _TooLongError(Exception):
    """The reply is larger than the limit."""


class _Stream(io.RawIOBase):
    """A socket wrapper for ``http.client`` that enforces the deadline on all I/O, and the size limit on reads."""

    def __init__(self, sock: socket.socket, deadline: float, max_bytes: int) -> None:
        self._sock, self._deadline, self._remaining_bytes = sock, deadline, max_bytes

    def sendall(self, data: bytes) -> None:
        if len(data) <= _CHUNK_BYTES:
            self._sock.settimeout(_remaining_s(self._deadline))
            self._sock.sendall(data)
            return
        # A server may refuse a large body, and then close the connection or stop reading. Leave time to read that
        # reply. If there is none, the read fails.
        self._sock.settimeout(_UPLOAD_SHARE * _remaining_s(self._deadline))
        with contextlib.suppress(OSError):
            self._sock.sendall(data)

    def makefile(self, *_mode: t.Any) -> io.BufferedReader:
        return io.BufferedReader(self, _CHUNK_BYTES)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: t.Any) -> int:
        self._sock.settimeout(_remaining_s(self._deadline))
        count = self._sock.recv_into(buffer)
        self._remaining_bytes -= count
        if self._remaining_bytes < 0:
            raise _TooLongError
        return count

    def close(self) -> None:
        """Leave the socket open: ``http.client`` closes it before the body is read."""


def _remaining_s(deadline: float) -> float:
    seconds = deadline - time.monotonic()
    if seconds <= 0:
        raise socket.timeout
    return seconds


@contextlib.contextmanager
def _connection(
    host: str, port: int, deadline: float, proxy: Proxy | None, priority: int, *, encrypted: bool
) -> Iterator[socket.socket]:
    via = urllib.parse.urlsplit(proxy.url) if proxy else None
    first_hop = (via.hostname or "", via.port or 80) if via else (host, port)
    with _connect(*first_hop, deadline, priority) as sock:
        if proxy and proxy.tunnels:
            _open_tunnel(sock, host, port, proxy, deadline)
        if not encrypted:
            yield sock
            return
        sock.settimeout(_remaining_s(deadline))
        with ssl.create_default_context().wrap_socket(sock, server_hostname=host) as wrapped:
            yield wrapped


def _open_tunnel(sock: socket.socket, host: str, port: int, proxy: Proxy, deadline: float) -> None:
    connection = http.client.HTTPConnection(host, port)
    connection.sock = t.cast("socket.socket", _Stream(sock, deadline, _CHUNK_BYTES))
    connection.request("CONNECT", join_address(host, port), headers=_proxy_authorization(proxy))
    status = connection.getresponse().status
    if status != 200:
        raise OSError(f"the proxy refused the connection with HTTP {status}")


def _proxy_authorization(proxy: Proxy) -> dict[str, str]:
    return {f"Proxy-{name}": value for name, value in _authorization(urllib.parse.urlsplit(proxy.url)).items()}


def _connect(host: str, port: int, deadline: float, priority: int = 0) -> socket.socket:
    failure = OSError(f"{host} has no address")
    for family, kind, protocol, _name, address in resolve_host(host, port, deadline):
        sock = socket.socket(family, kind, protocol)
        try:
            if priority:
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_PRIORITY, priority)
            sock.settimeout(_remaining_s(deadline))
            sock.connect(address)
            return sock
        except OSError as exc:
            sock.close()
            failure = exc
    raise failure


def resolve_host(host: str, port: int, deadline: float) -> list[t.Any]:
    """Call ``getaddrinfo`` for TCP, with a deadline on the monotonic clock."""
    try:
        return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
    except socket.gaierror:
        pass
    # getaddrinfo has no timeout, so it runs in a thread.
    replies: queue.SimpleQueue[t.Any] = queue.SimpleQueue()

    def resolve() -> None:
        try:
            replies.put(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
        except (OSError, ValueError) as exc:
            replies.put(exc)

    threading.Thread(target=resolve, daemon=True).start()
    try:
        reply = replies.get(timeout=_remaining_s(deadline))
    except queue.Empty:
        raise socket.timeout from None
    if isinstance(reply, Exception):
        raise reply
    return t.cast("list[t.Any]", reply)


def _authorization(parts: urllib.parse.SplitResult) -> dict[str, str]:
    if parts.username is None:
        return {}
    credentials = f"{urllib.parse.unquote(parts.username)}:{urllib.parse.unquote(parts.password or '')}"
    return {"Authorization": f"Basic {base64.b64encode(credentials.encode()).decode()}"}


def _read_reply(response: http.client.HTTPResponse) -> Reply:
    chunks = []
    # Read in chunks: http.client would otherwise allocate as much memory as the reply announces.
    while chunk := response.read(_CHUNK_BYTES):
        chunks.append(chunk)
    if response.length:
        raise http.client.IncompleteRead(b"", response.length)
    return Reply(response.status, b"".join(chunks))
