# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The routes at which the proxies check a member's execution client. ARCHITECTURE.md explains their use.

For HAProxy, status 404 means: open no new connection, and keep the open ones.
"""

from __future__ import annotations

import typing as t

from .._proxy.client_proxy import (
    ALIVE_ROUTE,
    COMMITTED_ROUTE,
    CURRENT_ROUTE,
    HEAD_ROUTE,
    LAST_LEADER_ROUTE,
    OWN_CLIENT_ROUTE,
    SUPERSEDED_HEADER,
)
from .client_head import ClientHead

Response = tuple[int, str]
_BEHIND, _UNUSABLE = (404, "behind or slow\n"), (503, "unusable\n")


def _check_last_leader(client: ClientHead, is_leader: bool) -> Response:
    if is_leader:
        return 200, "leader\n"
    # Not for longer, because each 404 postpones the end of the open WebSockets.
    if client.is_recovering():
        return _BEHIND
    return 503, "not the leader\n"


def _check_alive(client: ClientHead, is_leader: bool) -> Response:
    """A leader keeps its requests, as the single sequencer did: no other member could take new ones."""
    return _UNUSABLE if client.is_unusable() and not is_leader else (200, "alive\n")


def _report_head(client: ClientHead, is_leader: bool) -> Response:
    return (200, f"{client.height or 0}\n") if is_leader else (503, "not the leader\n")


def _check_own_client(client: ClientHead) -> Response:
    if client.is_unusable() or not client.was_current():
        return _UNUSABLE
    return _BEHIND if client.is_behind else (200, "usable\n")


def _check_current(client: ClientHead) -> Response:
    return (200, "current\n") if client.is_current() else (503, "not current\n")


def _check_committed(client: ClientHead) -> Response:
    return (503, "its head may be replaced\n") if client.may_be_replaced() else (200, "committed\n")


BY_ROLE: dict[str, t.Callable[[ClientHead, bool], Response]] = {
    LAST_LEADER_ROUTE: _check_last_leader,
    ALIVE_ROUTE: _check_alive,
    HEAD_ROUTE: _report_head,
}
"""These depend on whether ``/leader`` answers 200."""
OF_CLIENT: dict[str, t.Callable[[ClientHead], Response]] = {
    OWN_CLIENT_ROUTE: _check_own_client,
    CURRENT_ROUTE: _check_current,
    COMMITTED_ROUTE: _check_committed,
}


def check_by_role(path: str, headers: str, client: ClientHead, *, is_leader: bool) -> Response:
    """A proxy ignores 503 from a former leader for 30 s, but acts on 404 at once."""
    if not is_leader and f"{SUPERSEDED_HEADER}: 1".lower() in headers.lower().splitlines():
        return 404, "another member has led since\n"
    return BY_ROLE[path](client, is_leader)
