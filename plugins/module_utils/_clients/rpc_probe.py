# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send a JSON-RPC request and a WebSocket handshake through the proxy's own port, as a front end does."""

from __future__ import annotations

import typing as t

from .._node.http_client import HttpError, request
from .._proxy.client_proxy import Proxy, Routes
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.socket_priority import LOCAL_SERVICE

_TIMEOUT_S = 2.0
_WRONG_PORT = range(400, 406)
"""A client that is only busy responds with a higher status."""
_CALL: dict[str, t.Any] = {"json_body": {"jsonrpc": "2.0", "id": 1, "method": "eth_chainId", "params": []}}
_HANDSHAKE: dict[str, t.Any] = {
    "headers": {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==",
    }
}


def require_served(name: str, proxy: Proxy, routes: Routes) -> None:
    """Raise HaError if the proxy gets a refusal for a request that an intercepted port of this host's client accepts.

    No response proves nothing: the proxy holds requests during a failover.
    """
    kinds = {"a JSON-RPC request": _CALL}
    if routes.websocket_port in proxy.ports:
        kinds["a WebSocket"] = _HANDSHAKE
    for kind, options in kinds.items():
        status = _send("127.0.0.1", proxy.port, options)
        if status not in _WRONG_PORT:
            continue
        for port in proxy.ports:
            if (_send(proxy.service_address(port), port, options) or 400) < 400:
                raise HaError(
                    f"Through the client proxy on {name}, {kind} gets status {status}, although the execution client "
                    f"there accepts it at port {port}. Give all members' execution clients the same --http and --ws "
                    "flags, run restart if you have changed them, and run the same command again."
                )


def _send(address: str, port: int, options: t.Mapping[str, t.Any]) -> int | None:
    url = f"http://{join_address(address, port)}/"
    try:
        return request(url, timeout=_TIMEOUT_S, max_bytes=1 << 16, priority=LOCAL_SERVICE, **options).status
    except HttpError:
        return None
