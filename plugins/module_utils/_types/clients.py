# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The path from clients to the leader: what the hosts report, and what the controller asks of them."""

from __future__ import annotations

import typing as t


class ClientPort(t.TypedDict):
    """A port of the node's application or of its execution client. ``problem``: why it must not be intercepted."""

    port: int
    problem: str | None


class ProxySpec(t.TypedDict):
    """``members``: the address of each host that may lead, by its name. ``is_peered``: see ``Proxy``."""

    ports: t.Sequence[int]
    watch_port: int
    members: t.Mapping[str, str]
    is_peered: bool


class ProxyHost(t.TypedDict):
    """``ports`` is None if the process that serves clients is not running. ``intercepted``: by the installed proxy.

    ``problem``: why the proxy cannot run on this host.
    """

    ports: t.Sequence[ClientPort] | None
    intercepted: t.Sequence[int]
    problem: str | None
    has_haproxy: bool


class PeerHost(t.TypedDict):
    """An execution client as a devp2p peer.

    ``is_managed``: whether the collection has installed or adopted it. ``enode`` is None while its port is unknown.
    ``advice``: what the operator has to change before it admits the other members, if anything.
    """

    kind: str
    unit: str
    is_managed: bool
    enode: str | None
    is_trusted_only: bool
    advice: str | None


class PeerSpec(t.TypedDict):
    """``enodes``: by member. ``is_trusted_only``: whether the sequencer's client admits only its trusted peers."""

    enodes: t.Mapping[str, str]
    is_trusted_only: bool


class ClientHost(t.TypedDict, total=False):
    """The result of the module client_path. ``peer_error``: why ``peer`` is missing. ``enodes``: the recorded ones."""

    proxy: ProxyHost
    peer: PeerHost
    peer_error: str
    enodes: t.Mapping[str, str]


class ProxyStatus(t.TypedDict):
    """``error``: why this host's proxy serves no clients. ``leaders``: the members to which it sends requests.

    ``unreached``: the ports of each member to which it cannot connect.
    """

    ports: t.Sequence[int]
    watch_port: int
    error: str | None
    leaders: t.Sequence[str]
    unreached: t.Mapping[str, t.Sequence[int]]


class PeerStatus(t.TypedDict):
    """``connected``: the members to whose execution clients this host has opened a connection."""

    enodes: t.Mapping[str, str]
    connected: t.Sequence[str]
    needs_restart: bool
    advice: str | None


class ClientPathStatus(t.TypedDict):
    """A part is None if it is not set up on the host."""

    proxy: ProxyStatus | None
    peers: PeerStatus | None
