# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ask a running execution client whether it serves the ``admin`` API. Its flags only tell about its next start."""

from __future__ import annotations

import contextlib

from .._system.host_port import join_address
from .._system.json_text import parse_json
from .._system.socket_priority import LOCAL_SERVICE
from .http_client import HttpError, request
from .websocket_call import call_over_websocket

_CALL = {"jsonrpc": "2.0", "id": 1, "method": "admin_nodeInfo", "params": []}
_METHOD_NOT_FOUND = -32601
_REFUSED = (400, 403, 404, 405, 426)
"""A client that is only busy responds with another status, which proves nothing."""
_TIMEOUT_S = 5.0


def serves_admin(address: str, port: int) -> bool | None:
    """Return None unless the port says so. One port can have different APIs for HTTP and for WebSockets."""
    try:
        body = _post(address, port)
        message = call_over_websocket(address, port, _CALL, timeout=_TIMEOUT_S, priority=LOCAL_SERVICE)
    except (HttpError, OSError):
        return None
    answers = {_has_method(each) for each in (body, message) if each is not None}
    if True in answers:
        return True
    return False if answers == {False} else None


def _post(address: str, port: int) -> bytes | None:
    """Return None if the port refuses plain HTTP."""
    url = f"http://{join_address(address, port)}/"
    try:
        reply = request(url, json_body=_CALL, timeout=_TIMEOUT_S, max_bytes=1 << 20, priority=LOCAL_SERVICE)
    except HttpError as exc:
        if exc.kind == "empty":
            return None
        raise
    return None if reply.status in _REFUSED else reply.body


def _has_method(body: bytes) -> bool | None:
    with contextlib.suppress(ValueError, TypeError, KeyError):
        response = parse_json(body)
        if "result" in response:
            return True
        if response["error"]["code"] == _METHOD_NOT_FOUND:
            return False
    return None
