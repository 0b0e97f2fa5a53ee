# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The path from clients to the leader: what the hosts report, and what the controller asks of them."""

from __future__ import annotations

import typing as t

from .host_facts import Firewall


class ClientPort(t.TypedDict):
    """A port of the node's application or of its execution client. ``problem``: why it must not be intercepted."""

    port: int
    addresses: t.Sequence[str]
    is_loopback: bool
    problem: str | None


class _KeyReplacement(t.TypedDict, total=False):
    """A record may lack these. ``has_old_key``: whether the proxy may send a disclosed key.

    ``replacement_digests``: those of the old and the new key, while one replaces the other.
    """

    has_old_key: bool
    replacement_digests: t.Sequence[str]


class Relay(_KeyReplacement):
    """The port at which a member's proxy admits the others for its loopback ports, and the SHA-256 of its own key."""

    port: int
    key_digest: str | None


class RpcPort(t.TypedDict):
    """The port at which every proxy serves other hosts. ``is_private``: only at its member's address."""

    port: int
    is_private: bool


class _WithRpcPort(t.TypedDict, total=False):
    """``rpc`` is missing while there is no such port."""

    rpc: RpcPort


class AdminApi(t.TypedDict):
    """The ports at which an execution client serves ``admin``: now, and after its next start.

    ``unanswered``: those at which the running client could not be asked. ``is_removable``: whether a run can end it.
    """

    unit: str
    served: t.Sequence[int]
    unanswered: t.Sequence[int]
    configured: t.Sequence[int]
    is_removable: bool


class RpcHost(t.TypedDict):
    """What decides whether a host can open the RPC port. ``admin`` is None without a readable execution client."""

    is_taken: bool
    firewall: Firewall | None
    admin: AdminApi | None


class ProxySpec(_WithRpcPort):
    """See ``Proxy``. ``relays`` is empty unless a port listens on loopback only.

    ``has_local_filters``: whether each member's own execution client serves filters and WebSockets.
    """

    ports: t.Sequence[int]
    watch_port: int
    members: t.Mapping[str, str]
    is_peered: bool
    has_local_filters: bool
    relays: t.Mapping[str, Relay]


class LocalPrograms(t.TypedDict):
    """Whether the proxy can intercept programs on a host. ``exempt``: those that it cannot, as a sentence's subject."""

    can_route: bool
    node_uid: int | None
    exempt: str | None


class RecordedProxy(t.TypedDict):
    """What outlasts a node or a member that is down. See ``Proxy``. All are empty on a host without a proxy."""

    listeners: t.Sequence[tuple[str, int]]
    members: t.Mapping[str, str]
    relays: t.Mapping[str, Relay]


class ProxyFiles(t.TypedDict):
    """The texts that the controller has rendered for a host's HAProxy."""

    config: str
    config_for_old_haproxy: str
    server_state: str
    socket: str
    service: str


class ProxyHost(_WithRpcPort):
    """``ports`` is None if the process that serves clients is not running. ``intercepted``: by the installed proxy.

    ``relayed``: the loopback ports among those. ``problem``: why the proxy cannot run on this host.
    ``is_closed``: whether it refuses clients, because it is new and has no proxy yet.
    ``missing_nftables_line``: what the operator's rules need, so that a reload keeps those of the proxy.
    ``websocket_port``: that of the execution client, None if it is unknown.
    """

    ports: t.Sequence[ClientPort] | None
    intercepted: t.Sequence[int]
    is_closed: bool
    relayed: t.Sequence[int]
    websocket_port: int | None
    relay: Relay
    local: LocalPrograms
    problem: str | None
    recorded: RecordedProxy
    has_ipv6: bool
    has_haproxy: bool
    has_old_haproxy: bool
    missing_nftables_line: str | None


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
    rpc: RpcHost
    peer: PeerHost
    peer_error: str
    is_watch_port_taken: bool
    enodes: t.Mapping[str, str]


class _RpcStatus(t.TypedDict, total=False):
    """``admin_ports``: the ports behind the RPC port at which this host's execution client serves ``admin``."""

    rpc_port: int
    admin_ports: t.Sequence[int]


class ProxyStatus(_RpcStatus):
    """``error``: why this host's proxy serves no clients. ``leaders``: the members to which it sends requests.

    ``unreached``: the ports of each member to which it cannot connect. ``moved``: the ports at which the service
    listens on other addresses than the proxy intercepts. ``is_outdated``: whether it is too old to be queried.
    ``has_open_cli``: whether every local account can use HAProxy's CLI.
    ``admits_old_key``: whether it admits a key that could be read in that way.
    """

    ports: t.Sequence[int]
    watch_port: int
    error: str | None
    leaders: t.Sequence[str]
    unreached: t.Mapping[str, t.Sequence[int]]
    moved: t.Sequence[int]
    is_outdated: bool
    has_open_cli: bool
    admits_old_key: bool


class PeerStatus(t.TypedDict):
    """``connected``: the members to whose execution clients this host has opened a connection."""

    enodes: t.Mapping[str, str]
    connected: t.Sequence[str]
    needs_restart: bool
    advice: str | None


class P2pPeer(t.TypedDict):
    """A container on this host, by its name, or a remote peer of this host, by its address.

    ``addresses``: those to which the container is connected.
    """

    name: str
    is_container: bool
    addresses: t.Sequence[str]


class P2pPeers(t.TypedDict):
    """The P2P connections of a host's node and execution client. ``addresses``: the host's own."""

    addresses: t.Sequence[str]
    node: t.Sequence[P2pPeer]
    execution: t.Sequence[P2pPeer]


class ClientPathStatus(t.TypedDict):
    """A part is None if it is not set up on the host.

    ``loopback_ports``: those of the node, or for the execution client's JSON-RPC, that no other host can reach.
    """

    proxy: ProxyStatus | None
    peers: PeerStatus | None
    loopback_ports: t.Sequence[int]
