# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that each host can run the client proxy, and warn of the ways in that it cannot route."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ...module_utils._types.clients import ProxyHost
from .._findings.finding import BLOCK, WARN, Finding, declare_rule
from .._findings.typed_command import typed_command
from .hosts import MANUAL

HOST_UNFIT = declare_rule(
    "proxy-host-unfit",
    BLOCK,
    why="The client proxy needs TPROXY in nftables, HAProxy 2.2, the watch service, and two free ports.",
    evidence="`nft --check`, `haproxy -v`, the watch service's unit, and the host's listening sockets.",
    message="The client proxy cannot run on this host: {found}",
    remedy="fix this, or set evnode_client_proxy: false",
)
OLD_HAPROXY = declare_rule(
    "proxy-old-haproxy",
    WARN,
    why="HAProxy before 2.4.12 can deliver a held request after its client has given up, and a reload can close a "
    "connection that a client is about to use. On a chain without nonces, a resubmitted transaction can run twice.",
    evidence="`haproxy -v`. If the run installs HAProxy, the next run reports it.",
    message="Its HAProxy can deliver a request after the client has given up on it",
    remedy=f"install HAProxy 2.4.12 or later, and run {typed_command('clients')}",
)
BYPASSED = declare_rule(
    "proxy-bypassed",
    WARN,
    why="The node must reach its own execution client, and the rules can recognize it only by its account. Unless the "
    "clients are peers, a transaction that takes the same way to a follower is not included.",
    evidence="the node's account, and the ports in its URLs for the execution client.",
    remedy=f"peer the execution clients; see {MANUAL}#programs-and-containers-on-a-member",
)
RELOAD_GAP = declare_rule(
    "proxy-reload-gap",
    WARN,
    why="A reload of nftables.service removes the proxy's rules for up to 6 s, and a follower then accepts "
    "transactions. The run prevents that with a drop-in, but only if the unit has its distribution's commands.",
    evidence="the unit and its drop-ins, `/etc/nftables.conf` and `/etc/sysconfig/nftables.conf`.",
    message="A reload of its nftables.service would let clients reach a follower for up to 6 s",
    remedy=f"include the proxy's rules in yours; see {MANUAL}#firewall",
)


def check_hosts(hosts: Mapping[str, ProxyHost], *, is_peered: bool) -> Iterator[Finding]:
    """With ``is_peered``, a transaction that reaches a follower is not lost."""
    for name, host in hosts.items():
        if host["problem"]:
            yield HOST_UNFIT(name, "a host that can run the proxy", host["problem"])
            continue
        if host["has_old_haproxy"]:
            yield OLD_HAPROXY(name, "HAProxy 2.4.12", "an older one")
        if is_peered:
            continue
        if exempt := host["local"]["exempt"]:
            found = f"{exempt} bypass the proxy and reach this host's own execution client"
            remedy = (
                f"peer the execution clients, or send those programs' transactions to 127.0.0.1:{host['relay']['port']}"
            )
            yield BYPASSED(name, "that all programs reach the leader", found, remedy)
        if line := host["missing_nftables_line"]:
            remedy = f"add this as the last line of the file that it loads: {line}"
            yield RELOAD_GAP(name, "the distribution's commands in nftables.service", "others", remedy)
