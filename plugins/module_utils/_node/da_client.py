# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test whether a DA node would accept a member's submissions, with calls that publish nothing and cost nothing.

The calls are those of Celestia's JSON-RPC API. Results never contain the token, or the path or credentials of the
address: hosted nodes carry their key there.
"""

from __future__ import annotations

import contextlib
import json
import re
import typing as t
import urllib.parse
from collections.abc import Mapping, Sequence

from .._system.errors import HaError, printable
from .._system.host_port import join_address
from .._system.json_text import parse_json
from . import http_client
from .da_polling import is_polling, without_polling
from .egress_proxy import select_proxy
from .flags import HIDDEN

OK = "ok"
UNCHECKED = "unchecked"
UNREACHABLE = "unreachable"
TOKEN_REJECTED = "token rejected"
READ_ONLY = "read-only"
UNFUNDED = "unfunded"
CANNOT_SUBMIT = "cannot submit"

MIN_BALANCE_UTIA = 1000
"""Roughly the fee of a small submission. An account that has run dry keeps a remainder below its last fee."""

LARGE_REQUEST_MB = 10
"""ev-node submits up to 5 MiB at once, which nearly doubles as JSON if the blobs are small. Celestia accepts 16 MiB."""
LARGE_REQUEST_TIMEOUT_S = 30.0

# Celestia serves JSON-RPC by POST on the same URL as its WebSocket.
_HTTP_SCHEMES = {"http": "http", "https": "https", "ws": "http", "wss": "https"}
_REQUEST_TIMEOUT_S = 5.0
_TOTAL_TIMEOUT_S = 20.0
_WEBSOCKET_HANDSHAKE = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "ZXZub2RlLWRhLXByb2JlIQ==",
}
_NO_PERMISSION = "missing permission"
_NO_CONSENSUS_NODE = "without state access"
_UNSERVED_HEIGHT = re.compile(r"below Tail|height is equal to 0|from the future")
_MIN_SECRET_LENGTH = 4


class DaSettings(t.NamedTuple):
    """A member's DA settings. ``signers`` is empty if the DA node's default account signs."""

    address: str
    token: str = ""
    signers: Sequence[str] = ()
    fee_granter: str = ""
    key_name: str = ""
    proxy: str | None = None

    def with_proxy(self, variables: Mapping[str, str | None]) -> DaSettings:
        """Add the proxy that a node with this environment uses."""
        return self._replace(proxy=select_proxy(self.address, variables))

    @classmethod
    def from_node_settings(cls, settings: Mapping[str, object]) -> DaSettings:
        """Select them from ev-node's settings, which have dotted keys."""
        options: t.Any = None
        with contextlib.suppress(ValueError):
            options = json.loads(str(settings.get("da.submit_options")))
        options = options if isinstance(options, dict) else {}
        signers = settings.get("da.signing_addresses") or options.get("signer_address") or []
        return cls(
            address=str(settings.get("da.address") or "").strip(),
            token=str(settings.get("da.auth_token") or ""),
            signers=[str(name).strip() for name in (signers if isinstance(signers, list) else str(signers).split(","))],
            fee_granter=str(options.get("fee_granter_address") or ""),
            key_name=str(options.get("key_name") or ""),
        )


class DaError(HaError):
    """A call to a DA node failed. The message contains no secrets."""


class _ProbeError(Exception):
    """A call failed. ``result`` is what that means for the member, as far as the call alone shows."""

    def __init__(self, result: str, reason: str) -> None:
        super().__init__(reason)
        self.result, self.reason = result, reason


def _parse_proxy(url: str) -> urllib.parse.SplitResult | None:
    """Return None for a SOCKS or TLS proxy. These are not supported, so the DA node is tried directly."""
    with contextlib.suppress(ValueError):  # its message may quote the password
        parts = urllib.parse.urlsplit(url)
        if parts.scheme == "http" and parts.hostname and parts.port != 0:
            return parts
    return None


class _Client:
    def __init__(self, settings: DaSettings, timeout: float | None = None) -> None:
        try:
            url = urllib.parse.urlsplit(settings.address)
            port = url.port or (443 if url.scheme in ("https", "wss") else 80)
        except ValueError:
            raise _ProbeError(CANNOT_SUBMIT, "da.address is not a valid URL") from None
        if url.scheme not in _HTTP_SCHEMES or not url.hostname:
            raise _ProbeError(CANNOT_SUBMIT, "da.address is not an http://, https://, ws:// or wss:// URL with a host")
        self.node = printable(join_address(url.hostname, port))
        self.has_responded = False
        self._token = settings.token
        secrets = [settings.token.strip(), url.username, url.password, url.query, *url.path.split("/")]
        proxy = None
        if settings.proxy and (via := _parse_proxy(settings.proxy)):
            proxy = http_client.Proxy(settings.proxy, tunnels=url.scheme != "http")
            self.node += f" (through the proxy {printable(join_address(via.hostname or '', via.port or 80))})"
            secrets += [via.username, via.password]
        self._secrets = sorted((text for text in secrets if text and len(text) >= _MIN_SECRET_LENGTH), key=len)
        self.is_proxied = proxy is not None
        http_url = url._replace(scheme=_HTTP_SCHEMES[url.scheme]).geturl()
        self._server = http_client.Server(
            http_url, timeout=timeout or _REQUEST_TIMEOUT_S, total=timeout or _TOTAL_TIMEOUT_S, proxy=proxy
        )

    def call(self, method: str, *params: object) -> t.Any:
        """Return the result of a JSON-RPC call, or raise _ProbeError."""
        status, body = self._request({"jsonrpc": "2.0", "id": 1, "method": method, "params": list(params)}, {})
        if status in (401, 403):
            raise _ProbeError(TOKEN_REJECTED, f"HTTP {status}")
        if status in (407, 502, 503, 504):
            raise _ProbeError(UNREACHABLE, f"HTTP {status} from a proxy")
        try:
            reply = parse_json(body)
            if reply.get("error") is None:
                return reply["result"]
            message = self.mask(str(reply["error"]["message"]))
        except (ValueError, AttributeError, KeyError, TypeError):
            raise _ProbeError(UNCHECKED, f"its response to {method} is not JSON-RPC (HTTP {status})") from None
        if _NO_PERMISSION in message:
            raise _ProbeError(TOKEN_REJECTED, message)
        raise _ProbeError(CANNOT_SUBMIT if _NO_CONSENSUS_NODE in message else UNCHECKED, message)

    def accepts_websocket(self) -> bool:
        return self._request(None, _WEBSOCKET_HANDSHAKE).status == 101

    def send_large_request(self) -> int:
        """Return the HTTP status of a read call that is as large as the largest submission."""
        body = {"jsonrpc": "2.0", "id": 1, "method": "header.NetworkHead", "params": []}
        return self._request({**body, "padding": "0" * (LARGE_REQUEST_MB * 10**6)}, {}).status

    def mask(self, text: str) -> str:
        """Return a text from the DA node as one line without secrets, which a server may echo."""
        for secret in reversed(self._secrets):
            text = text.replace(secret, HIDDEN)
        return printable(text)

    def _request(self, body: object, headers: Mapping[str, str]) -> http_client.Reply:
        # http.client would quote such a header in its error. ev-node cannot send it either.
        if not (self._token.isascii() and self._token.isprintable()):
            raise _ProbeError(TOKEN_REJECTED, "the token contains a line break or another invalid character")
        authorization = {"Authorization": f"Bearer {self._token}"} if self._token else {}
        try:
            reply = self._server.request(json_body=body, headers={**headers, **authorization})
        except http_client.HttpError as exc:
            # A server that closes the connection, or speaks another protocol, is reachable.
            is_reachable = exc.kind == "empty" or (exc.kind == "bad_answer" and not isinstance(exc.__cause__, OSError))
            if is_reachable:
                raise _ProbeError(UNCHECKED, "it did not return a valid HTTP response") from None
            raise _ProbeError(UNREACHABLE, self.mask(exc.reason)) from None
        self.has_responded = True
        return reply


def describe_node(settings: DaSettings) -> str:
    """Return the host and port that get the token, or why the address has none."""
    try:
        return _Client(settings).node
    except _ProbeError as exc:
        return exc.reason


def call(settings: DaSettings, method: str, *params: object, timeout: float | None = None) -> t.Any:
    """Return the result of one JSON-RPC call. Raises DaError."""
    try:
        return _Client(settings, timeout).call(method, *params)
    except _ProbeError as exc:
        raise DaError(f"{method} failed: {exc.reason}") from None


def probe(settings: DaSettings, *, start_height: int | None = None, tests_size: bool = False) -> dict[str, t.Any]:
    """Return whether a member with these settings could publish, as ``result`` and ``reason``. Never raises.

    With ``start_height``, also test whether a follower could read the DA layer from that height on.
    With ``tests_size``, also send a large request: a node that polls submits over HTTP, where proxies limit the size.
    """
    access: dict[str, t.Any] = {"node": "", "result": OK, "reason": "", "has_token": bool(settings.token)}
    if not settings.token and without_polling(settings.address) != settings.address:
        access["sends_polling_user"] = True
    client = None
    try:
        client = _Client(settings)
        access["node"] = client.node
        if client.is_proxied:
            access["is_proxied"] = True
        _identify(client, access)
        if start_height is not None:
            if not is_polling(settings.address):
                with contextlib.suppress(_ProbeError):
                    access["websocket"] = client.accepts_websocket()
            _test_reading(client, start_height, access)
        _test_write_permission(client)
        _test_funds(client, settings, access)
    except _ProbeError as exc:
        access.update(result=exc.result, reason=exc.reason)
    except (AttributeError, KeyError, TypeError, ValueError):
        access.update(result=UNCHECKED, reason="its responses are not in Celestia's format")
    if tests_size and client and client.has_responded:
        with contextlib.suppress(_ProbeError):
            access["large_request_status"] = _Client(settings, LARGE_REQUEST_TIMEOUT_S).send_large_request()
    return access


def unchecked(reason: str) -> dict[str, t.Any]:
    """Return the result of a probe that could not be started."""
    return {"node": "", "result": UNCHECKED, "reason": reason}


def _identify(client: _Client, access: dict[str, t.Any]) -> None:
    """Read the DA network and the node's account. Only Celestia nodes have one, and only they get further calls."""
    try:
        head = client.call("header.NetworkHead")
        access["network"] = client.mask(str(head.get("header", {}).get("chain_id") or ""))
    except _ProbeError as exc:
        if exc.result != UNCHECKED:
            raise
    try:
        access["account"] = client.mask(str(client.call("state.AccountAddress")))
    except _ProbeError as exc:
        # ev-node never makes this call, so a provider that forbids it may still accept submissions.
        if exc.result == TOKEN_REJECTED and "network" in access:
            raise _ProbeError(UNCHECKED, f"it does not allow state.AccountAddress ({exc.reason})") from None
        raise


def _test_reading(client: _Client, start_height: int, access: dict[str, t.Any]) -> None:
    access["start_height"] = start_height
    try:
        client.call("header.GetByHeight", start_height)
    except _ProbeError as exc:
        access["start_error"] = exc.reason
        if _UNSERVED_HEIGHT.search(exc.reason):
            access["start_served"] = False
            with contextlib.suppress(_ProbeError):  # older nodes lack this call
                access["tail"] = int(client.call("header.Tail")["header"]["height"])
    else:
        access["start_served"] = True


def _test_write_permission(client: _Client) -> None:
    """Submit an empty list of blobs. The node checks the permission first, and then refuses the list."""
    try:
        client.call("blob.Submit", [], {})
    except _ProbeError as exc:
        if exc.result == TOKEN_REJECTED:
            raise _ProbeError(READ_ONLY, exc.reason) from None
        if "no blobs provided" not in exc.reason:
            raise


def _test_funds(client: _Client, settings: DaSettings, access: dict[str, t.Any]) -> None:
    """Read the lowest balance of the accounts that pay. ev-node uses the signers in turn."""
    access["signers"] = [client.mask(signer) for signer in settings.signers]
    payers = [settings.fee_granter] if settings.fee_granter else list(settings.signers)
    if payers:
        balances = {payer: client.call("state.BalanceForAddress", payer) for payer in payers}
    elif settings.key_name:
        raise _ProbeError(UNCHECKED, "da.submit_options selects a key by name, so the paying account is unknown")
    else:
        balances = {access["account"]: client.call("state.Balance")}
    access["balance"], payer = min((int(balance["amount"]), payer) for payer, balance in balances.items())
    access["payer"] = client.mask(payer)
    if access["balance"] < MIN_BALANCE_UTIA:
        raise _ProbeError(UNFUNDED, f"{access['payer']} has {access['balance']} utia")
